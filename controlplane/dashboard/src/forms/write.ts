// The way of every write of policy: its plan, the write itself, and the refresh of what the pages show.
import { useMutation, useQueryClient, type UseMutationResult } from "@tanstack/react-query";
import { useRef } from "react";

import { ApiError, type Answer } from "../api/client";
import { writeReviewed, type ReviewedRequest } from "../plans/review";

// The next form begins with the rows of these lists, so a write ends only when they are current.
const kEditedLists = ["policy", "providers", "keys", "teams", "people", "limits", "admin-tokens", "objects"];

let writtenAt = 0;
export const lastWrittenAt = (): number => writtenAt;

export const isLost = ({ status }: ApiError): boolean => status === 0 || status === 502 || status === 504;

// Adds what to do next. `earlier`: what to say if an earlier submission, whose response was lost, may be the cause.
function withAdvice(error: ApiError, earlier: string | undefined): ApiError {
  const saying = (text: string, status = error.status): ApiError => new ApiError(status, error.code, text, error.node, error.param);
  const message = error.message.replace(/^(edits\[\d+\](\.after\.|: )|replaces: )/, "");
  if (isLost(error)) return saying("No response has arrived, so the change may or may not be saved. Send it again; that creates nothing twice.");
  if (error.notInThisVersion) return saying("The responding node runs an older version, so nothing was saved. Send it again, or finish the upgrade.", 409);
  if (earlier !== undefined && (error.status === 412 || error.code === "already_exists")) return saying(`${message}. ${earlier}`, 409);
  if (error.status === 412) return saying(`${message}. Close this dialog and open it again to see the other change.`);
  return saying(message);
}

export interface WriteOptions<T, Input> {
  request: (input: Input) => ReviewedRequest | Promise<ReviewedRequest>; // It may throw an ApiError.
  onWritten?: (written: Answer<T>, input: Input) => void;
  onError?: (error: ApiError) => void;
  ifRepeated?: string; // how to go on if only the response of an earlier submission was lost
}

export function useWrite<T, Input = void>({ request, onWritten, onError, ifRepeated = "Close this dialog to see it." }: WriteOptions<T, Input>): UseMutationResult<Answer<T>, ApiError, Input> {
  const queries = useQueryClient();
  const wasLost = useRef(false);
  const refresh = async (): Promise<void> => {
    void queries.invalidateQueries({ predicate: ({ queryKey }) => !kEditedLists.includes(String(queryKey[0])) && queryKey[0] !== "dependents" });
    await queries.invalidateQueries({ predicate: ({ queryKey }) => kEditedLists.includes(String(queryKey[0])) });
  };
  const write = async (input: Input): Promise<Answer<T>> => {
    const asked = await request(input);
    try {
      const written = await writeReviewed<T>(asked);
      writtenAt = Date.now();
      await refresh();
      return written;
    } catch (thrown) {
      const error = thrown as ApiError;
      wasLost.current ||= isLost(error);
      if (error.status === 412 || error.code === "already_exists") await refresh();
      throw withAdvice(error, wasLost.current ? `Your earlier submission has probably done that. ${ifRepeated}` : undefined);
    }
  };
  // A response may hold a secret, so it is not cached. Without a network the write fails, instead of being sent later.
  return useMutation<Answer<T>, ApiError, Input>({ mutationFn: write, onSuccess: onWritten, onError, gcTime: 0, networkMode: "always" });
}
