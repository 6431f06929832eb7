// A page of the request log. A long search takes several calls, and shows what it has found so far.
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useState } from "react";

import { get, type Answer, type ApiError } from "../api/client";
import type { Refresh } from "../api/hooks";
import { boundsOf, type Range } from "../api/range";
import type { ListUsageResponse } from "../api/responses.gen";
import { Time } from "../components/basics";
import { count } from "../format";
import { queryOf } from "./api";

type Page = ListUsageResponse;
type Searched = Answer<Page> & { calls: number };

const kPageSize = 50;
const kCallMs = "1000";
// A refresh repeats the whole search, so it waits this much longer for each further call.
const kPauseSeconds = 30;

// A sorted list has one page, so its search cannot go on.
export const isSearching = (page: Page) => Boolean(page.searched_back_to) && page.next_page_token !== "";

function joined(earlier: Page, later: Page): Page {
  const missing = earlier.nodes.filter((node) => node.trouble !== "");
  const others = later.nodes.filter((node) => !missing.some((known) => known.node_id === node.node_id));
  return { ...later, entries: [...earlier.entries, ...later.entries], nodes: [...missing, ...others] };
}

function getPage(query: Record<string, string>, signal: AbortSignal): Promise<Answer<Page>> {
  const call = (time_limit_ms: string) => get<Page>(`usage/log?${queryOf({ ...query, time_limit_ms })}`, signal);
  if (query.sort) return call("");
  // During an upgrade, the call may reach a node that rejects the parameter.
  return call(kCallMs).catch((error: ApiError) => (error.message.includes("time_limit_ms") ? call("") : Promise.reject(error)));
}

async function search(query: Record<string, string>, signal: AbortSignal, onProgress: (page: Page) => void): Promise<Searched> {
  let page: Page = { entries: [], nodes: [], searched_back_to: null, next_page_token: query.page_token ?? "" };
  for (let calls = 1; ; calls++) {
    const rest = { page_size: String(kPageSize - page.entries.length), page_token: page.next_page_token };
    const answer = await getPage({ ...query, ...rest }, signal);
    page = joined(page, answer.data);
    if (!isSearching(page)) return { ...answer, data: page, calls };
    onProgress(page);
  }
}

export function useRequestSearch(query: Record<string, string>, range: Range, refresh: Refresh) {
  const asked = JSON.stringify([query, range]);
  const [progress, setProgress] = useState<{ asked: string; page: Page }>();
  const log = useQuery<Searched, ApiError>({
    queryKey: ["requests", "search", query, range],
    queryFn: ({ signal }) => search({ ...query, ...boundsOf(range) }, signal, (page) => setProgress({ asked, page })),
    refetchInterval: ({ state }) => (refresh.paused ? false : (refresh.seconds + kPauseSeconds * ((state.data?.calls ?? 1) - 1)) * 1000),
    placeholderData: keepPreviousData,
  });
  const searching = log.isFetching && (log.data === undefined || log.isPlaceholderData) && progress?.asked === asked;
  return { log, page: searching ? progress.page : log.data?.data };
}

export function SearchProgress({ page }: { page: Page | undefined }) {
  if (!page?.searched_back_to) return null;
  if (!isSearching(page)) {
    return (
      <div className="notice tone-warn" role="status">
        <div>
          The log is too long, so requests before <Time at={page.searched_back_to} /> may be missing. Choose a shorter time.
        </div>
      </div>
    );
  }
  return (
    <div className="notice" role="status">
      <div>
        <strong>Searching…</strong> {count(page.entries.length)} found so far, back to <Time at={page.searched_back_to} />.
      </div>
    </div>
  );
}
