// The calls that read or write a whole backup. They have no deadline, because a large one takes minutes.
import { ApiError, get, send } from "../api/client";
import type { Backup, DownloadBackupResponse } from "../api/responses.gen";

export const pathOf = ({ name }: Backup): string => `backups/${encodeURIComponent(name)}`;

// "": any node can do it, because it fetches the backup from the bucket.
export const nodeOf = ({ node_id = "" }: Backup): string => node_id;

export async function postToNode<T>(path: string, body: object, on: string): Promise<T> {
  const response = await send(path, body, on === "" ? {} : { "x-aurora-node": on }, new AbortController().signal);
  return (await response.json()) as T;
}

const bytesOf = (base64: string): Uint8Array<ArrayBuffer> => Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));

// `onProgress` gets the share that has arrived, from 0 to 1.
export async function download(backup: Backup, onProgress: (share: number) => void): Promise<Blob> {
  const read = (offset: number, on: string) => get<DownloadBackupResponse>(`${pathOf(backup)}/download?offset=${offset}`, undefined, on);
  // Behind a load balancer, each chunk must come from the file of the same node.
  const { data: first, node } = await read(0, nodeOf(backup));
  let file = new Blob([bytesOf(first.data)]);
  while (file.size < first.size) {
    onProgress(file.size / first.size);
    const { data: next } = await read(file.size, node);
    if (next.etag !== first.etag || next.data === "") throw new ApiError(409, "", "The backup was replaced during the download. Try again.", node);
    file = new Blob([file, bytesOf(next.data)]);
  }
  return file;
}
