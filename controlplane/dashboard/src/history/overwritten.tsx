// Tells an administrator of their changes that have lost against a change on another node, however late that shows.
import { useQuery, useQueryClient } from "@tanstack/react-query";
import { useEffect, useState, type ReactNode } from "react";

import { get } from "../api/client";
import type { ListChangesResponse } from "../api/responses.gen";
import { Time } from "../components/basics";
import { lastWrittenAt } from "../forms/write";
import { writeCookie } from "../prefs";
import { useSession } from "../session";

const kCookie = "aurora_dismissed"; // the ids of changes
const kDismissedKept = 20;
const kWatchedMs = 600_000; // after a write; later the page asks when it is loaded or gets the focus
const kIntervalMs = 5000;

const readDismissed = (): string[] => new RegExp(`${kCookie}=([^;]*)`).exec(document.cookie)?.[1]?.split(".") ?? [];

export function OverwrittenChanges(): ReactNode {
  const { state } = useSession();
  const [dismissed, setDismissed] = useState(readDismissed);
  const lost = useQuery({
    queryKey: ["history", "overwritten"],
    queryFn: ({ signal }) => get<ListChangesResponse>("changes?overwritten=true&page_size=10", signal),
    enabled: state.kind === "in" && state.rights.some((right) => right === "write" || right === "team"),
    refetchInterval: () => Date.now() - lastWrittenAt() < kWatchedMs && kIntervalMs,
    retry: false,
  });

  // The page may still show the values that were lost.
  const queries = useQueryClient();
  const latest = lost.data?.data.changes[0]?.id;
  useEffect(() => {
    if (latest !== undefined) void queries.invalidateQueries();
  }, [latest, queries]);

  const dismiss = (id: string): void => {
    const ids = [id, ...readDismissed()].slice(0, kDismissedKept);
    writeCookie(kCookie, ids.join("."));
    setDismissed(ids);
  };
  return lost.data?.data.changes
    .filter(({ id }) => !dismissed.includes(id))
    .map(({ id, at, summary, overwritten }) => (
      <div key={id} className="notice tone-bad" role="alert" data-overwritten>
        <div className="wrap-any">
          <strong>Your change is not in effect.</strong> {overwritten}
          <div className="muted small-text">
            {summary} · <Time at={at} />
          </div>
        </div>
        <button type="button" onClick={() => dismiss(id)}>
          Dismiss
        </button>
      </div>
    ));
}
