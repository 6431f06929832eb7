import { useMemo, useState, type ReactNode } from "react";

import { getUsage, kGroupsMax, useUsage, useUsageLog, type UsageFilter } from "../api/hooks";
import type { Range } from "../api/range";
import type { UsageEntry, UsageGroup, UsageSummary } from "../api/types";
import { Empty, Skeleton, Tile, Trouble } from "../components/basics";
import { BarChart, type Point } from "../components/chart";
import { RangeChoice, useRange } from "../components/range";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link, PageHead } from "../components/shell";
import { compact, count, millis, percent, spent, usd } from "../format";
import { useParam } from "../router";
import { CsvButton, type Sheet } from "../traffic/csv";
import { Missing } from "../traffic/missing";

const kKeys = [["usage"]];
const kRowsAtFirst = 8;
const kHourlyUpTo = 72; // hours
const kSlotsMax = 400;

function stepOf({ hours, since, until }: Range): "hour" | "day" {
  const span = hours > 0 ? hours : ((until === "" ? Date.now() : Date.parse(until)) - Date.parse(since)) / 3_600_000;
  return span <= kHourlyUpTo ? "hour" : "day";
}

interface Slot {
  label: string;
  title: string;
  group: UsageGroup | undefined;
}

// One bar for each hour or day of the range, also for those without requests.
function slots(summary: UsageSummary, by: "hour" | "day"): Slot[] {
  const found = new Map(summary.groups.map((group) => [group.group, group]));
  const step = by === "hour" ? 3_600_000 : 86_400_000;
  const out: Slot[] = [];
  let [from, to] = [Math.floor(Date.parse(summary.since) / step) * step, Date.parse(summary.until)];
  // Anybody can type a range of centuries. Of a long one, only the part with requests is drawn.
  if (to - from > kSlotsMax * step) {
    const used = summary.groups.map((group) => Date.parse(group.group));
    [from, to] = [Math.min(...used), Math.max(...used) + step];
  }
  for (let at = from; at < to; at += step) {
    const iso = new Date(at).toISOString();
    const local = new Date(at);
    out.push(
      by === "hour"
        ? {
            label: local.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" }),
            title: local.toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" }),
            group: found.get(`${iso.slice(0, 13)}:00:00Z`),
          }
        : {
            label: local.toLocaleDateString("en-GB", { day: "numeric", month: "short", timeZone: "UTC" }),
            title: `${local.toLocaleDateString("en-GB", { dateStyle: "medium", timeZone: "UTC" })} UTC`,
            group: found.get(iso.slice(0, 10)),
          },
    );
  }
  return out;
}

const points = (all: Slot[], values: (group: UsageGroup) => number[], zero: number[]): Point[] =>
  all.map((slot) => ({ label: slot.label, title: slot.title, values: slot.group === undefined ? zero : values(slot.group) }));

const partlyPriced = (group: UsageGroup) => group.cost_usd > 0 && group.unpriced > 0;

const costPoints = (all: Slot[]): Point[] =>
  all.map(({ label, title, group }) => ({
    label,
    title,
    values: [group?.cost_usd ?? 0],
    said: group && `${spent(group)}${partlyPriced(group) ? ` + ${count(group.unpriced)} unpriced` : ""}`,
  }));

const withoutUnpriced = ({ unpriced }: UsageGroup) => `Without ${compact(unpriced)} unpriced ${unpriced === 1 ? "request" : "requests"}`;

function costNote(total: UsageGroup): string {
  if (total.unpriced === 0) return "At the prices in effect";
  return partlyPriced(total) ? withoutUnpriced(total) : `No price for ${compact(total.unpriced)} of the requests`;
}

function quantile(sorted: number[], q: number): number {
  return sorted.length === 0 ? 0 : (sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))] ?? 0);
}

// Time to the first token, from the latest requests that have such a time.
function firstTokens(entries: UsageEntry[]): { p50: number; p95: number; n: number } {
  const sorted = entries
    .filter((entry) => entry.time_to_first_token_us > 0)
    .map((entry) => entry.time_to_first_token_us / 1000)
    .sort((a, b) => a - b);
  return { p50: quantile(sorted, 0.5), p95: quantile(sorted, 0.95), n: sorted.length };
}

// Those of `aurora-ctl usage summary -o csv`.
const kColumns = [
  ...["group", "name", "requests", "errors", "input_tokens", "output_tokens", "total_tokens", "cost_usd", "unpriced"],
  ...["cached_input_tokens", "cache_creation_input_tokens", "reasoning_tokens"],
];

async function readUsage(groupBy: string, range: Range, filter: UsageFilter): Promise<Sheet> {
  const { groups, nodes } = (await getUsage(groupBy, range, filter)).data;
  // Without toFixed a small cost would get an exponent.
  const rows = groups.map((group) => ({ ...group, cost_usd: group.cost_usd.toFixed(9) })).sort((a, b) => a.group.localeCompare(b.group));
  return { rows, nodes, cut: groups.length < kGroupsMax ? "" : "Truncated: groups with the fewest requests are omitted." };
}

interface TopProps {
  title: string;
  groups: UsageGroup[];
  name: (group: UsageGroup) => string;
  narrow: (group: string) => void;
  csv: ReactNode;
}

// A click on a name narrows the page to it.
function Top({ title, groups, name, narrow, csv }: TopProps) {
  const [whole, setWhole] = useState(false);
  const sorted = [...groups].sort((a, b) => b.cost_nano_usd - a.cost_nano_usd || b.requests - a.requests);
  const most = Math.max(1, ...groups.map((group) => group.requests));
  return (
    <div className="card">
      <div className="section-head inset">
        <h2>{title}</h2>
        {groups.length > 0 && csv}
      </div>
      {groups.length === 0 ? (
        <Empty title="Nothing yet" />
      ) : (
        <div className="table-wrap" tabIndex={0} role="region" aria-label={title}>
          <table>
            <thead>
              <tr>
                <th scope="col">Name</th>
                <th scope="col" className="number">
                  Requests
                </th>
                <th scope="col" className="number roomy">
                  Errors
                </th>
                <th scope="col" className="number roomy">
                  Tokens
                </th>
                <th scope="col" className="number">
                  Cost
                </th>
              </tr>
            </thead>
            <tbody>
              {(whole ? sorted : sorted.slice(0, kRowsAtFirst)).map((group) => (
                <tr key={group.group}>
                  <th scope="row" className="wrap-any named">
                    {group.group === "" ? (
                      name(group)
                    ) : (
                      <button type="button" className="link" onClick={() => narrow(group.group)} title="Show only this">
                        {name(group)}
                      </button>
                    )}
                    <svg className="meter" width="100%" height="4" aria-hidden="true">
                      <rect width={`${(100 * group.requests) / most}%`} height="4" rx="2" />
                    </svg>
                  </th>
                  <td className="number">{compact(group.requests)}</td>
                  <td className="number roomy">{percent(group.errors, group.requests)}</td>
                  <td className="number roomy">{compact(group.total_tokens)}</td>
                  <td className="number">
                    {spent(group)}
                    {partlyPriced(group) && <div className="muted small-text">+ {compact(group.unpriced)} unpriced</div>}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {groups.length > kRowsAtFirst && (
        <div className="section-head inset">
          <button type="button" className="link" aria-expanded={whole} onClick={() => setWhole(!whole)}>
            {whole ? `Show the first ${kRowsAtFirst}` : `Show all ${count(groups.length)}`}
          </button>
          {groups.length >= kGroupsMax && <span className="muted small-text">Only the {count(kGroupsMax)} with the most requests are listed.</span>}
        </div>
      )}
    </div>
  );
}

const kSteps = [
  { to: "/providers", text: "Add a provider", why: "where requests go, such as OpenAI" },
  { to: "/keys", text: "Create an API key", why: "what a team's clients send, with its budget" },
  { to: "/playground", text: "Send a request", why: "and see its cost here" },
] as const;

// Nothing was ever served, so the page says how to begin.
function FirstSteps() {
  return (
    <section className="card padded fields" aria-labelledby="first-steps">
      <h2 id="first-steps">First steps</h2>
      <ol className="steps">
        {kSteps.map((step) => (
          <li key={step.to}>
            <Link to={step.to}>{step.text}</Link> <span className="muted">{step.why}</span>
          </li>
        ))}
      </ol>
    </section>
  );
}

function Tiles({ total, entries }: { total: UsageGroup; entries: UsageEntry[] }) {
  const ttft = useMemo(() => firstTokens(entries), [entries]);
  return (
    <dl className="tiles">
      <Tile label="Requests" note={`${count(total.errors)} failed`}>
        {compact(total.requests)}
      </Tile>
      <Tile label="Errors" tone={total.errors > 0.05 * total.requests ? "warn" : undefined} note="of all requests">
        {percent(total.errors, total.requests)}
      </Tile>
      <Tile label="Tokens" note={`${compact(total.input_tokens)} in, ${compact(total.output_tokens)} out`}>
        {compact(total.total_tokens)}
      </Tile>
      <Tile label="Cost" note={costNote(total)}>
        {spent(total)}
      </Tile>
      <Tile label="Time to first token" note={ttft.n === 0 ? "No streamed request yet" : `p95 ${millis(ttft.p95)} · last ${ttft.n}`}>
        {ttft.n === 0 ? "–" : millis(ttft.p50)}
      </Tile>
    </dl>
  );
}

const kNarrowed = [
  { param: "provider", label: "Provider" },
  { param: "model", label: "Model" },
  { param: "key", label: "Key" },
  { param: "path", label: "Team" },
] as const;

export default function Overview() {
  const refresh = useRefresh();
  const choice = useRange("24h");
  const { range } = choice;
  const [provider, setProvider] = useParam("provider", "");
  const [model, setModel] = useParam("model", "");
  const [key, setKey] = useParam("key", "");
  const [path, setPath] = useParam("path", "");
  const filter = { provider, model, auth_key_id: key, user_path: path };
  const by = stepOf(range);
  const time = useUsage(by, range, refresh, filter);
  const providers = useUsage("provider", range, refresh, filter).data?.data.groups ?? [];
  const models = useUsage("model", range, refresh, filter).data?.data.groups ?? [];
  const keys = useUsage("auth_key", range, refresh, filter).data?.data.groups ?? [];
  const paths = useUsage("user_path", range, refresh, filter).data?.data.groups ?? [];
  const log = useUsageLog(range, refresh, filter);
  const all = useMemo(() => (time.data === undefined ? [] : slots(time.data.data, by)), [time.data, by]);
  const total = time.data?.data.total;
  const chosen = { provider, model, key: keys.find((group) => group.group === key)?.name ?? key, path };
  const clear = { provider: setProvider, model: setModel, key: setKey, path: setPath };
  const narrowed = kNarrowed.filter(({ param }) => chosen[param] !== "");
  const csv = (groupBy: string, name: string, label?: string) => (
    <CsvButton key={JSON.stringify([range, filter])} name={`usage-by-${name}`} columns={kColumns} read={() => readUsage(groupBy, range, filter)} label={label ?? "CSV"} small={label === undefined} />
  );
  return (
    <>
      <PageHead title="Overview" about="What all nodes have served.">
        <RefreshBar refresh={refresh} query={time} keys={kKeys} />
      </PageHead>
      <StaleNotice refresh={refresh} query={time} />
      <div className="section-head">
        <div className="toolbar">
          <RangeChoice of={choice} />
          {narrowed.map(({ param, label }) => (
            <button key={param} type="button" onClick={() => clear[param]("", true)} title={`Show every ${label.toLowerCase()} again`}>
              {label} {chosen[param]} ✕
            </button>
          ))}
          {narrowed.length === 0 && <span className="muted small-text">Choose a name below to see it alone.</span>}
        </div>
        {csv(by, by, "Save as CSV")}
      </div>
      <Missing nodes={time.data?.data.nodes ?? []} />
      {total === undefined ? (
        time.error === null ? (
          <Skeleton label="Loading usage" rows={8} />
        ) : (
          <Trouble error={time.error} retry={() => void time.refetch()} />
        )
      ) : (
        <>
          {total.requests === 0 && narrowed.length === 0 && range.hours >= 24 && <FirstSteps />}
          <Tiles total={total} entries={log.data?.data.entries ?? []} />
          <section className="two" aria-label="Over time">
            <BarChart
              title="Requests"
              series={[
                { label: "Succeeded", fill: "fill-1" },
                { label: "Failed", fill: "fill-bad" },
              ]}
              points={points(all, (group) => [group.requests - group.errors, group.errors], [0, 0])}
              show={compact}
            />
            <BarChart
              title="Cost"
              series={[{ label: "USD", fill: "fill-2" }]}
              points={costPoints(all)}
              show={usd}
              note={total.unpriced > 0 ? withoutUnpriced(total) : undefined}
              least={0.0002}
            />
          </section>
          <section className="two" aria-label="Spend">
            <Top title="Spend by model" groups={models} name={(group) => group.group || "none resolved"} narrow={(group) => setModel(group, true)} csv={csv("model", "model")} />
            <Top title="Spend by key" groups={keys} name={(group) => group.name || group.group || "no key"} narrow={(group) => setKey(group, true)} csv={csv("auth_key", "key")} />
            <Top title="Spend by provider" groups={providers} name={(group) => group.group || "no provider"} narrow={(group) => setProvider(group, true)} csv={csv("provider", "provider")} />
            <Top title="Spend by team or user" groups={paths} name={(group) => group.group || "no path"} narrow={(group) => setPath(group, true)} csv={csv("user_path", "team")} />
          </section>
          <section aria-label="Tokens over time">
            <BarChart
              title="Tokens"
              series={[
                { label: "Input", fill: "fill-1" },
                { label: "Output", fill: "fill-2" },
              ]}
              points={points(all, (group) => [group.input_tokens, group.output_tokens], [0, 0])}
              show={compact}
            />
          </section>
        </>
      )}
    </>
  );
}
