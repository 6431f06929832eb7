// What only the nodes themselves know, such as their events: asked of one of them, or of all.
import { keepPreviousData, useQuery } from "@tanstack/react-query";

import { useParam } from "../router";
import { get, type Answer, type ApiError } from "./client";
import { kOnce, useClusterNodes, type Refresh } from "./hooks";
import type { ClusterNode, ListNodesResponse } from "./responses.gen";

const kNodeAnswersWithinMs = 5000;

// Guests are no Aurora nodes.
export const membersOf = (nodes: ClusterNode[]) =>
  nodes
    .filter((node) => node.role !== "guest" && node.status !== "left")
    .sort((a, b) => a.node_id.localeCompare(b.node_id));

// The node that a page is about: the chosen one, else always the same, whichever a balancer reaches. "": this node is no
// member of a cluster. `ready`: it is known.
export function useNode(): { node: string; nodes: string[]; choose: (node: string) => void; ready: boolean } {
  const [chosen, choose] = useParam("node", "");
  const list = useClusterNodes(kOnce, true);
  const members = membersOf(list.data?.data.nodes ?? []);
  const first = members.find((node) => node.status === "alive")?.node_id ?? "";
  return { node: chosen || first, nodes: members.map((node) => node.node_id), choose, ready: list.data !== undefined || list.error !== null };
}

export interface Part<T> {
  node_id: string;
  trouble: string; // why there is no answer
  said?: T;
}

async function ask<T>(path: string, node: ClusterNode, signal: AbortSignal): Promise<Part<T>> {
  const { node_id } = node;
  if (node.status === "failed") return { node_id, trouble: "It does not respond" };
  try {
    const within = AbortSignal.any([signal, AbortSignal.timeout(kNodeAnswersWithinMs)]);
    return { node_id, trouble: "", said: (await get<T>(path, within, node_id)).data };
  } catch (error) {
    if (signal.aborted) throw error;
    return { node_id, trouble: (error as Error).name === "TimeoutError" ? "It does not respond" : (error as Error).message };
  }
}

async function askAll<T>(path: string, signal: AbortSignal): Promise<Answer<Part<T>[]>> {
  const list = await get<ListNodesResponse>("cluster/nodes", signal);
  const members = membersOf(list.data.nodes);
  if (members.length === 0) {
    const { data, node, at } = await get<T>(path, signal);
    return { data: [{ node_id: node, trouble: "", said: data }], node, at };
  }
  return { data: await Promise.all(members.map((node) => ask<T>(path, node, signal))), node: "", at: list.at };
}

// Its key begins with the first part of the path, such as "events".
export const useEverywhere = <T>(path: string, refresh: Refresh) =>
  useQuery<Answer<Part<T>[]>, ApiError>({
    queryKey: [path.split(/[/?]/, 1)[0], "everywhere", path],
    queryFn: ({ signal }) => askAll<T>(path, signal),
    refetchInterval: refresh.paused ? false : refresh.seconds * 1000,
    placeholderData: keepPreviousData,
  });
