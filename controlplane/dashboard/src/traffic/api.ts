// What the nodes have served, and what would become of a request.
import { keepPreviousData, useInfiniteQuery, useQuery } from "@tanstack/react-query";

import { ApiError, get, post, type Answer } from "../api/client";
import type { Refresh } from "../api/hooks";
import { boundsOf, type Range } from "../api/range";
import type { ExplainResponse, GetProviderStatusResponse, ListAuditResponse, ListUsageResponse } from "../api/responses.gen";

// Parameters without a value are left out.
export function queryOf(parameters: Record<string, string>): string {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== ""));
  return query.toString();
}

function usePolled<T>(key: readonly unknown[], path: () => string, refresh: Refresh, enabled = true) {
  return useQuery<Answer<T>, ApiError>({
    queryKey: key,
    queryFn: ({ signal }) => get<T>(path(), signal),
    refetchInterval: refresh.paused ? false : refresh.seconds * 1000,
    placeholderData: keepPreviousData,
    enabled,
  });
}

export const useRequests = (query: Record<string, string>, range: Range, refresh: Refresh) =>
  usePolled<ListUsageResponse>(["requests", query, range], () => `usage/log?${queryOf({ ...query, ...boundsOf(range) })}`, refresh);

// All pages that were asked for, as one. A refresh reads them anew from the top, so no entry falls between two of them.
export const useChanges = (filter: Record<string, string>, range: Range, refresh: Refresh) =>
  useInfiniteQuery<Answer<ListAuditResponse>, ApiError, Answer<ListAuditResponse>, readonly unknown[], string>({
    queryKey: ["audit", "log", filter, range],
    queryFn: ({ pageParam, signal }) => get(`audit/log?${queryOf({ ...filter, ...boundsOf(range), page_token: pageParam })}`, signal),
    initialPageParam: "",
    getNextPageParam: (last) => last.data.next_page_token || undefined,
    select: ({ pages }) => {
      const last = pages[pages.length - 1]!;
      const lacking = pages.find(({ data }) => data.nodes.some((node) => node.trouble !== "")) ?? last;
      return { ...last, data: { ...last.data, entries: pages.flatMap(({ data }) => data.entries), nodes: lacking.data.nodes } };
    },
    refetchInterval: refresh.paused ? false : refresh.seconds * 1000,
    placeholderData: keepPreviousData,
  });

export const useProviderHealth = (refresh: Refresh, enabled = true) =>
  usePolled<GetProviderStatusResponse>(["providers", "health"], () => "providers/status?cluster=true", refresh, enabled);

// During an upgrade, the call may reach a node that rejects the field.
const readServed = (request_id: string) =>
  explain({ request_id, without_texts: true }).catch((error: ApiError) => (error.message.includes("without_texts") ? explain({ request_id }) : Promise.reject(error)));

export const useServed = (id: string) =>
  useQuery<Answer<ExplainResponse>, ApiError>({ queryKey: ["served", id], queryFn: () => readServed(id), enabled: id !== "" });

export const explain = (body: Record<string, string | boolean>) => post<ExplainResponse>("explain", body);
