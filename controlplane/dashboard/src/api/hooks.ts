// The queries of the pages, and how often they run. Every hook also returns which node answered, and when.
import { keepPreviousData, useQuery } from "@tanstack/react-query";

import { ApiError, get, type Answer } from "./client";
import type { GetEffectiveConfigResponse, GetNodeStatusResponse, ListEventsResponse, ListNodesResponse } from "./responses.gen";
import type { FailoverStatus } from "./types";

export interface Refresh {
  seconds: number;
  paused: boolean;
}

// Asks once, and not again by itself.
export const kOnce: Refresh = { seconds: 0, paused: true };

export function usePolled<T>(key: readonly unknown[], path: string, refresh: Refresh | null, enabled = true) {
  return useQuery<Answer<T>, ApiError>({
    queryKey: key,
    queryFn: ({ signal }) => get<T>(path, signal),
    // Do not retry: a node that does not know the path now will not know it half a minute later.
    refetchInterval: ({ state }) =>
      refresh === null || refresh.paused || state.error?.notInThisVersion === true ? false : refresh.seconds * 1000,
    placeholderData: keepPreviousData,
    enabled,
  });
}

// The verdict and the faults of the responding node and of its cluster.
export const useHealth = (refresh: Refresh) => usePolled<GetNodeStatusResponse>(["cluster", "health"], "node/status?with_cluster=true", refresh);

export const useClusterNodes = (refresh: Refresh, enabled: boolean) =>
  usePolled<ListNodesResponse>(["cluster", "nodes"], "cluster/nodes", refresh, enabled);

// 404: this version of the node has no switchover.
export const useFailoverStatus = (refresh: Refresh, enabled: boolean) =>
  usePolled<FailoverStatus>(["cluster", "failover"], "failover/status", refresh, enabled);

export const useNodeStatus = (refresh: Refresh | null, enabled = true) =>
  usePolled<GetNodeStatusResponse>(["node", "status"], "node/status", refresh, enabled);

export const useConfig = (on: string, enabled: boolean) =>
  useQuery<Answer<GetEffectiveConfigResponse>, ApiError>({ queryKey: ["config", on], queryFn: ({ signal }) => get("config", signal, on), enabled });

async function readAll(path: string, signal: AbortSignal): Promise<Answer<Record<string, unknown>>> {
  const read = (token: string) => get<Record<string, unknown>>(`${path}?page_size=1000${token === "" ? "" : `&page_token=${encodeURIComponent(token)}`}`, signal);
  const all = await read("");
  for (let page = all; page.data.next_page_token; ) {
    page = await read(String(page.data.next_page_token));
    (all.data[path] as unknown[]).push(...(page.data[path] as unknown[]));
  }
  return all;
}

// All entities of one kind of policy.
export const usePolicy = (path: "aliases" | "providers" | "capacities") =>
  useQuery<Answer<Record<string, unknown>>, ApiError>({ queryKey: ["policy", path], queryFn: ({ signal }) => readAll(path, signal) });

// The last events about a node that the responding one has, oldest first.
export const useEvents = (node: string, last: number, refresh: Refresh) =>
  usePolled<ListEventsResponse>(["events", node], `events?last=${last}&about_node=${encodeURIComponent(node)}`, refresh);
