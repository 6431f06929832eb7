import { useEverywhere, type Part } from "../api/everywhere";
import { useSettled } from "../api/list";
import type { Event, ListEventsResponse } from "../api/responses.gen";
import { ClusterTabs } from "../cluster/tabs";
import { Badge, Empty, Sentence, Skeleton, Time, Trouble, type Tone } from "../components/basics";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { PageHead } from "../components/shell";
import { useParam } from "../router";
import { queryOf } from "../traffic/api";
import { Missing } from "../traffic/missing";

const kKeys = [["events"]];
const kShown = 300;
const kTones: Record<string, Tone> = { info: "info", warning: "warn", critical: "bad" };

const kSameWithinMs = 10_000;

interface Seen extends Event {
  by: string[];
}

// The latest first. What several nodes say of the same thing is one event.
function joined(parts: Part<ListEventsResponse>[]): Seen[] {
  const all = parts.flatMap((part) => (part.said?.events ?? []).map((event) => ({ ...event, by: [part.node_id] })));
  all.sort((a, b) => b.at.localeCompare(a.at));
  const out: Seen[] = [];
  const last = new Map<string, Seen>();
  for (const event of all) {
    const same = last.get(event.type + event.message);
    if (same !== undefined && !same.by.includes(event.by[0]!) && Date.parse(same.at) - Date.parse(event.at) < kSameWithinMs) {
      same.by.push(event.by[0]!);
      continue;
    }
    last.set(event.type + event.message, event);
    out.push(event);
  }
  return out;
}

export default function Events() {
  const refresh = useRefresh();
  const [severity, setSeverity] = useParam("severity", "");
  const [filter, setFilter] = useParam("q", "");
  const events = useEverywhere<ListEventsResponse>(`events?${queryOf({ last: String(kShown), severity, search: useSettled(filter).trim() })}`, refresh);
  const parts = events.data?.data ?? [];
  const all = joined(parts);
  const shown = all.slice(0, kShown);
  return (
    <>
      <PageHead title="Cluster" about="What happened on all nodes, the latest first.">
        <RefreshBar refresh={refresh} query={events} keys={kKeys} />
      </PageHead>
      <ClusterTabs current="/events" />
      <StaleNotice refresh={refresh} query={events} />
      <Missing nodes={parts} what="Their events are not shown." />
      <div className="section-head">
        <div className="toolbar">
          <select aria-label="Severity" value={severity} onChange={(event) => setSeverity(event.target.value)}>
            <option value="">All events</option>
            <option value="warning">Warnings</option>
          </select>
          <input type="search" placeholder="Filter" aria-label="Filter" value={filter} onChange={(event) => setFilter(event.target.value)} />
        </div>
      </div>
      {events.data === undefined ? (
        events.error === null ? (
          <Skeleton label="Loading events" rows={8} />
        ) : (
          <Trouble error={events.error} retry={() => void events.refetch()} />
        )
      ) : (
        <div className="card">
          {shown.length === 0 ? (
            <Empty title={all.length === 0 && filter + severity === "" ? "Nothing has happened yet" : "No matches"} />
          ) : (
            <ol className="cards">
              {shown.map((event) => (
                <li key={`${event.by[0]} ${event.seq}`}>
                  <div className="card-top">
                    <span className="wrap-any">
                      <Sentence text={event.message} />
                    </span>
                    <Badge tone={kTones[event.severity] ?? "idle"}>{event.severity}</Badge>
                  </div>
                  <div className="muted small-text">
                    <Time at={event.at} /> · {event.by.join(", ")} · <span className="mono">{event.type}</span>
                  </div>
                </li>
              ))}
            </ol>
          )}
        </div>
      )}
    </>
  );
}
