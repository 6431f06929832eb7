// What the nodes have served, and what would become of a request.
import { keepPreviousData, useInfiniteQuery, useQuery } from "@tanstack/react-query";

import { ApiError, get, post, type Answer } from "../api/client";
import type { Refresh } from "../api/hooks";
import { boundsOf, type Range } from "../api/range";

export interface NodePart {
  node_id: string;
  trouble: string;
  as_of?: string | null; // it did not answer: its part is what others had kept of it then
  gone?: boolean; // its requests have left with it or with its disk
}

export interface Finding {
  guardrail: string;
  rule: string;
  effect: string;
  monitored: boolean; // the effect is what the guardrail would have done
  position: string;
}

export interface LoggedRequest {
  id: number;
  request_id: string;
  started_at: string;
  auth_key_id: string;
  auth_key_name: string;
  user_path: string;
  endpoint: string;
  provider: string;
  model: string;
  status: number;
  outcome: string;
  error: string;
  stream: boolean;
  input_tokens: number;
  output_tokens: number;
  tokens_unread: boolean; // the answer's report of its tokens could not be read
  latency_us: number;
  queue_ms?: number;
  queue_cause?: string;
  time_to_first_token_us: number;
  node_id: string;
  attempts: number;
  cost_nano_usd: number;
  cost_source: string;
  partly_priced?: boolean; // the price lacks something that the request used
  guardrails: string;
  findings?: Finding[];
  cache_hit: boolean;
  upstream_request_id: string;
  alias: string;
  session?: string;
  tags?: string[];
  credential_id?: string;
  cached_input_tokens: number;
  cache_creation_input_tokens: number;
  prompt_cache_savings_nano_usd?: number;
  decided_by?: string;
  team?: string;
  person?: string;
  rescued_by?: string;
  client_address?: string;
  skipped_targets?: { target: string; reason: string }[];
  attempt_log: { provider: string; model: string; status: number; failure: string; duration_ms: number; credential_id?: string }[];
}

// A part of a log of all nodes, the latest first.
export interface LogPage<Entry> {
  entries: Entry[];
  next_page_token: string;
  searched_back_to?: string | null; // the search ran out of time there, and the token continues it
  nodes: NodePart[];
}

export interface LimitState {
  user_path: string;
  auth_key_id: string;
  auth_key_name: string;
  unit: string;
  window: string;
  max: number;
  left: number;
  set_aside?: number;
  model_budget?: string;
  credit?: number; // a part of max
  imported?: number; // a part of what is spent
  used: number; // from 0 to 1
  state: "ok" | "near_limit" | "rejecting" | "exhausted" | ""; // empty from a hub of version 0.6.0
  resets_at?: string | null;
  time_zone?: string | null; // absent for UTC
  forecast?: number | null; // the spend at the end of a budget's period, at the present rate
  exhausted_at?: string | null; // set if that is before the end
  // These are set for a budget that each person has, such as /eng/*.
  people_over_budget?: number;
  people_near_limit?: number;
  people?: { user_path: string; used: number; state: string }[];
}

export interface Explained {
  result: string;
  status: number;
  auth_key_name: string;
  user_path: string;
  model: string;
  alias?: string;
  alias_rule?: string;
  workflow: string;
  guardrails: string[];
  findings?: Finding[];
  targets: { provider: string; model: string; place: number; reason: string }[];
  limits: { scope: string; unit: string; window: string; max: number; left: number }[];
  cost_source: string;
  changed_body: string; // as guardrails leave the request; "" = unchanged
  served?: LoggedRequest;
  has_texts?: boolean;
  request_text?: string; // "" unless the request's workflow keeps texts
  answer_text?: string;
}

export interface ProviderState {
  name: string;
  source: string;
  enabled: boolean;
  credentials: number;
  discovered_models: number;
  discovered_at: string | null;
  discovery_error: string;
  // As the answering node's data plane sees it.
  circuit?: string;
  failing_models?: string[];
  answers_after_ms?: number;
  models?: string[];
  // Of all nodes, over the last 15 minutes.
  health?: string;
  attempts?: number;
  failed_attempts?: number;
  unreachable_from?: string[];
  cause?: string;
  problems?: string[];
}

export interface Change {
  seq: number;
  at: string;
  actor: string;
  action: string;
  kind: string;
  id: string;
  detail: string;
  node_id: string;
  address: string;
}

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
  usePolled<LogPage<LoggedRequest>>(["requests", query, range], () => `usage/log?${queryOf({ ...query, ...boundsOf(range) })}`, refresh);

// All pages that were asked for, as one. A refresh reads them anew from the top, so no entry falls between two of them.
export const useChanges = (filter: Record<string, string>, range: Range, refresh: Refresh) =>
  useInfiniteQuery<Answer<LogPage<Change>>, ApiError, Answer<LogPage<Change>>, readonly unknown[], string>({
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
  usePolled<{ providers: ProviderState[] }>(["providers", "health"], () => "providers/status?cluster=true", refresh, enabled);

// During an upgrade, the call may reach a node that rejects the field.
const readServed = (request_id: string) =>
  explain({ request_id, without_texts: true }).catch((error: ApiError) => (error.message.includes("without_texts") ? explain({ request_id }) : Promise.reject(error)));

export const useServed = (id: string) =>
  useQuery<Answer<Explained>, ApiError>({ queryKey: ["served", id], queryFn: () => readServed(id), enabled: id !== "" });

export const explain = (body: Record<string, string | boolean>) => post<Explained>("explain", body);
