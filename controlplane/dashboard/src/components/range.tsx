// Chooses a span of time: the last hours or days, or one's own.
import { useState, type FormEvent } from "react";

import { lastHours, monthRange, type Range } from "../api/range";
import { pushParams, useParam } from "../router";

const kSpans = [
  { id: "all", label: "Any time", range: () => lastHours(0) },
  { id: "1h", label: "Last hour", range: () => lastHours(1) },
  { id: "24h", label: "Last 24 hours", range: () => lastHours(24) },
  { id: "7d", label: "Last 7 days", range: () => lastHours(7 * 24) },
  { id: "30d", label: "Last 30 days", range: () => lastHours(30 * 24) },
  { id: "this_month", label: "This month", range: () => monthRange(0) },
  { id: "last_month", label: "Last month", range: () => monthRange(1) },
];
const kOwn = "own";
const kEarliest = "1970-01-02T00:00";
const kLatest = "9999-12-30T00:00";

// The address has times in UTC, so that a link means the same in every zone. The fields show the browser's zone.
const inUtc = (time: string) => (Number.isNaN(Date.parse(time)) ? "" : new Date(time).toISOString());
const inZone = (time: string) => (time === "" ? "" : new Date(Date.parse(time) - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16));

// A page whose `fallback` is not "all" needs a beginning, so it does not offer "Any time".
export function useRange(fallback: "all" | "24h" | "30d") {
  const [wanted] = useParam("range", fallback);
  const since = inUtc(useParam("since", "")[0]);
  const until = inUtc(useParam("until", "")[0]);
  const spans = kSpans.filter((span) => span.id !== "all" || fallback === "all");
  const span = spans.find(({ id }) => id === wanted) ?? spans.find(({ id }) => id === fallback)!;
  const own = since !== "" || until !== "";
  const range: Range = own ? { hours: 0, since, until } : span.range();
  return { range, spans, fallback, chosen: own || wanted === kOwn ? kOwn : span.id };
}

// Nothing is asked while one types: a year that is half typed is a valid one, too.
function OwnTimes({ range, needsSince }: { range: Range; needsSince: boolean }) {
  const [since, setSince] = useState(inZone(range.since));
  const [until, setUntil] = useState(inZone(range.until));
  const submit = (event: FormEvent) => {
    event.preventDefault();
    pushParams({ range: kOwn, since: inUtc(since), until: inUtc(until) });
  };
  return (
    <form className="toolbar times" onSubmit={submit}>
      <label>
        <span>From</span>
        <input type="datetime-local" name="since" required={needsSince} min={kEarliest} max={kLatest} value={since} onChange={(event) => setSince(event.target.value)} />
      </label>
      <label>
        <span>To</span>
        <input type="datetime-local" name="until" min={since || kEarliest} max={kLatest} value={until} onChange={(event) => setUntil(event.target.value)} />
      </label>
      <button type="submit">Show</button>
    </form>
  );
}

export function RangeChoice({ of: { range, spans, fallback, chosen } }: { of: ReturnType<typeof useRange> }) {
  return (
    <>
      <select aria-label="Range" value={chosen} onChange={({ target }) => pushParams({ range: target.value === fallback ? "" : target.value, since: "", until: "" })}>
        {spans.map(({ id, label }) => (
          <option key={id} value={id}>
            {label}
          </option>
        ))}
        <option value={kOwn}>From … to …</option>
      </select>
      {chosen === kOwn && <OwnTimes key={`${range.since} ${range.until}`} range={range} needsSince={fallback !== "all"} />}
    </>
  );
}
