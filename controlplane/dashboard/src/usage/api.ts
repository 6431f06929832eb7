// Sums of usage.
import { keepPreviousData, useQuery } from "@tanstack/react-query";

import { get, type Answer, type ApiError } from "../api/client";
import type { Refresh } from "../api/hooks";
import { boundsOf, type Range } from "../api/range";
import type { GetUsageSummaryResponse, UsageGroup } from "../api/responses.gen";
import { queryOf } from "../traffic/api";
import type { Sheet } from "../traffic/csv";

// Parameters of usage/summary. Empty values are left out.
export type UsageQuery = Record<string, string>;

const kGroupsMax = 200_000;

// With a page_size one page, otherwise all of them.
async function getUsage(query: UsageQuery, range: Range, signal?: AbortSignal): Promise<Answer<GetUsageSummaryResponse>> {
  const first = await get<GetUsageSummaryResponse>(`usage/summary?${queryOf({ ...query, ...boundsOf(range) })}`, signal);
  const all = first.data;
  while (query.page_size === undefined && all.next_page_token !== "" && all.groups.length < kGroupsMax) {
    const { data } = await get<GetUsageSummaryResponse>(`usage/summary?${queryOf({ ...query, since: all.since, until: all.until, page_token: all.next_page_token })}`, signal);
    all.groups.push(...data.groups);
    all.next_page_token = data.next_page_token;
  }
  return first;
}

export const useUsage = (query: UsageQuery, range: Range, refresh: Refresh, enabled = true) =>
  useQuery<Answer<GetUsageSummaryResponse>, ApiError>({
    queryKey: ["usage", query, range],
    queryFn: ({ signal }) => getUsage(query, range, signal),
    refetchInterval: refresh.paused ? false : refresh.seconds * 1000,
    placeholderData: keepPreviousData,
    enabled,
  });

// Those of `aurora-ctl usage summary -o csv`: one column for each of several groupings.
export const sheetColumns = (groupBy: string) => [
  ...(groupBy.includes(",") ? groupBy.split(",") : ["group"]),
  ...["name", "requests", "errors", "input_tokens", "output_tokens", "total_tokens", "cost_usd", "unpriced", "cached_input_tokens"],
  ...["cache_creation_input_tokens", "reasoning_tokens", "rejected", "provider_errors", "latency_p50_ms", "latency_p95_ms", "cost_nano_usd"],
  ...["prompt_cache_hit_rate", "prompt_cache_savings_usd", "estimated", "estimated_cost_nano_usd"],
];

// `pick` chooses the groups that become rows.
export async function readSheet(groupBy: string, range: Range, filter: UsageQuery, pick = (groups: UsageGroup[]) => groups): Promise<Sheet> {
  // New requests do not change this order between two pages.
  const { groups, nodes, next_page_token } = (await getUsage({ ...filter, group_by: groupBy, sort: "group" }, range)).data;
  const names = groupBy.split(",");
  // Without toFixed a small cost would get an exponent.
  const rows = pick(groups).map((group) => ({
    ...group,
    ...Object.fromEntries(names.map((name, i) => [name, group.values[i]])),
    cost_usd: group.cost_usd.toFixed(9),
    prompt_cache_savings_usd: group.prompt_cache_savings_usd?.toFixed(9),
    // An unknown cost is an empty cell, because 0 would look free.
    ...(group.unpriced > 0 && group.cost_nano_usd === 0 && { cost_usd: "", cost_nano_usd: "", prompt_cache_savings_usd: "" }),
  }));
  return { rows, nodes, cut: next_page_token === "" ? "" : "It is truncated: choose a shorter time or a filter." };
}
