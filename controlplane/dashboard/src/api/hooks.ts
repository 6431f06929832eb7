// The queries of the pages, and how often they run. Every hook also returns which node answered, and when.
import { keepPreviousData, useQuery } from "@tanstack/react-query";

import { ApiError, get, type Answer } from "./client";
import { boundsOf, type Range } from "./range";
import type { AuthKey, ClusterNode, ClusterStatus, ConfigValue, FailoverStatus, NodeEvent, NodeStatus, UsageEntry, UsageSummary } from "./types";

export interface Refresh {
  seconds: number;
  paused: boolean;
}

// Asks once, and not again by itself.
export const kOnce: Refresh = { seconds: 0, paused: true };

function usePolled<T>(key: readonly unknown[], path: string, refresh: Refresh | null, enabled = true) {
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

export const useClusterStatus = (refresh: Refresh) => usePolled<ClusterStatus>(["cluster", "status"], "cluster/status", refresh);

export const useClusterNodes = (refresh: Refresh, enabled: boolean) =>
  usePolled<{ nodes: ClusterNode[] }>(["cluster", "nodes"], "cluster/nodes", refresh, enabled);

// 404: this version of the node has no switchover.
export const useFailoverStatus = (refresh: Refresh, enabled: boolean) =>
  usePolled<FailoverStatus>(["cluster", "failover"], "failover/status", refresh, enabled);

export const useNodeStatus = (refresh: Refresh | null, enabled = true) =>
  usePolled<NodeStatus>(["node", "status"], "node/status", refresh, enabled);

export const useConfig = (on: string, enabled: boolean) =>
  useQuery<Answer<{ values: ConfigValue[] }>, ApiError>({ queryKey: ["config", on], queryFn: ({ signal }) => get("config", signal, on), enabled });

// What counts of the usage. Empty values count all.
export interface UsageFilter {
  provider: string;
  model: string;
  auth_key_id: string;
  user_path: string;
}

// A summary has at most so many groups: those with the most requests.
export const kGroupsMax = 1000;

function usageQuery(first: Record<string, string>, range: Range, filter?: UsageFilter): string {
  return new URLSearchParams(Object.entries({ ...first, ...boundsOf(range), ...filter }).filter(([, value]) => value !== "")).toString();
}

export const getUsage = (groupBy: string, range: Range, filter?: UsageFilter, signal?: AbortSignal) =>
  get<UsageSummary>(`usage/summary?${usageQuery({ group_by: groupBy }, range, filter)}`, signal);

export const useUsage = (groupBy: string, range: Range, refresh: Refresh, filter?: UsageFilter) =>
  useQuery<Answer<UsageSummary>, ApiError>({
    queryKey: ["usage", groupBy, range, filter],
    queryFn: ({ signal }) => getUsage(groupBy, range, filter, signal),
    refetchInterval: refresh.paused ? false : refresh.seconds * 1000,
    placeholderData: keepPreviousData,
  });

export const useUsageLog = (range: Range, refresh: Refresh, filter: UsageFilter) =>
  useQuery<Answer<{ entries: UsageEntry[] }>, ApiError>({
    queryKey: ["usage", "log", range, filter],
    queryFn: ({ signal }) => get(`usage/log?${usageQuery({ page_size: "500" }, range, filter)}`, signal),
    refetchInterval: refresh.paused ? false : refresh.seconds * 1000,
    placeholderData: keepPreviousData,
  });

export const useKeysPage = (token: string) =>
  usePolled<{ auth_keys: AuthKey[]; next_page_token: string }>(
    ["keys", token],
    `auth-keys?page_size=200${token === "" ? "" : `&page_token=${encodeURIComponent(token)}`}`,
    null,
  );

// Entities of one kind of policy. A cluster has few enough of them for one answer.
export const usePolicy = (path: string) =>
  useQuery<Answer<Record<string, unknown>>, ApiError>({
    queryKey: ["policy", path],
    queryFn: ({ signal }) => get<Record<string, unknown>>(`${path}?page_size=1000`, signal),
  });

// The last events of the node that answers, oldest first.
export const useEvents = (refresh: Refresh) => usePolled<{ events: NodeEvent[] }>(["events"], "events?last=1000", refresh);
