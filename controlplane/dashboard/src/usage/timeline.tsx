// Charts of usage over time, in all or with a series for each model, team or provider.
import type { Refresh } from "../api/hooks";
import type { Range } from "../api/range";
import type { Change, GetUsageSummaryResponse, UsageGroup } from "../api/responses.gen";
import { Chart, kColours, type Point, type Series } from "../components/chart";
import { compact, count, millis, spent, usd } from "../format";
import { useUsage, type UsageQuery } from "./api";
import { causesOf, requestsOf } from "./behind";

export type Step = "minute" | "hour" | "day";

const kStepMs: Record<Step, number> = { minute: 60_000, hour: 3_600_000, day: 86_400_000 };
const kSlotsMax = 800;
const kOther = "(other)";

// Minutes are read from the request log, and hours are kept only as long as that.
export function stepOf({ hours, since, until }: Range): Step {
  const span = hours > 0 ? hours : ((until === "" ? Date.now() : Date.parse(until)) - Date.parse(since)) / kStepMs.hour;
  const daysAgo = hours > 0 ? 0 : (Date.now() - Date.parse(since)) / kStepMs.day;
  return span <= 3 && daysAgo < 1 ? "minute" : span <= 72 && daysAgo < 30 ? "hour" : "day";
}

export interface Slot {
  range: Range;
  whole: Range; // with the parts of its step that lie outside the report
  label: string;
  title: string;
  groups: UsageGroup[];
  changes: string[];
}

// One for each step of the range, also for those without requests.
export function slotsOf(summary: GetUsageSummaryResponse, step: Step, changes: Change[] = []): Slot[] {
  const size = kStepMs[step];
  const found = new Map<number, UsageGroup[]>();
  for (const group of summary.groups) {
    const at = Date.parse(group.values[0] ?? "");
    found.set(at, [...(found.get(at) ?? []), group]);
  }
  let [from, to] = [Math.floor(Date.parse(summary.since) / size) * size, Date.parse(summary.until)];
  // Anybody can type a range of centuries. Of a long one, only the part with requests is drawn.
  if (to - from > kSlotsMax * size) [from, to] = [Math.min(...found.keys()), Math.max(...found.keys()) + size];
  const zone = step === "day" ? { timeZone: "UTC" } : {};
  const label = new Intl.DateTimeFormat("en-GB", step === "day" ? { day: "numeric", month: "short", ...zone } : { hour: "2-digit", minute: "2-digit" });
  const title = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", ...(step === "day" ? zone : { timeStyle: "short" }) });
  const slots: Slot[] = [];
  for (let at = from; at < to && slots.length < kSlotsMax; at += size) {
    const made = changes.filter((change) => Math.floor(Date.parse(change.at) / size) * size === at).map((change) => `${change.actor} ${change.summary}`);
    // The first and the last step may lie partly outside the range.
    const range = { hours: 0, since: new Date(Math.max(at, Date.parse(summary.since))).toISOString(), until: new Date(Math.min(at + size, Date.parse(summary.until))).toISOString() };
    const whole = { hours: 0, since: new Date(at).toISOString(), until: new Date(at + size).toISOString() };
    slots.push({ range, whole, label: label.format(at), title: `${title.format(at)}${step === "day" ? " UTC" : ""}`, groups: found.get(at) ?? [], changes: made });
  }
  return slots;
}

export const partlyPriced = (group: UsageGroup) => group.cost_usd > 0 && group.unpriced > 0;
export const withoutUnpriced = ({ unpriced }: UsageGroup) => `Without ${compact(unpriced)} unpriced ${unpriced === 1 ? "request" : "requests"}`;

interface Plotted {
  series: Series[];
  points: Point[];
}

// Each series is a number of the slot's one group.
function ofNumbers(slots: Slot[], numbers: (Series & { of: (group: UsageGroup) => number | null })[], missing: 0 | null = 0): Plotted {
  return {
    series: numbers.map(({ label, colour }) => ({ label, colour })),
    points: slots.map(({ label, title, changes, groups: [group] }) => ({ label, title, changes, values: numbers.map(({ of }) => (group === undefined ? missing : of(group))) })),
  };
}

// Each series is a value of the second grouping.
function ofValues(slots: Slot[], of: (group: UsageGroup) => number): Plotted {
  const costs = new Map<string, number>();
  for (const { values, cost_usd } of slots.flatMap((slot) => slot.groups)) costs.set(values[1] ?? "", (costs.get(values[1] ?? "") ?? 0) + cost_usd);
  const rank = (name: string) => (name === kOther ? -1 : (costs.get(name) ?? 0));
  const names = [...costs.keys()].sort((a, b) => rank(b) - rank(a));
  return {
    series: names.map((name, i) => ({ label: name === kOther ? "Other" : name || "none", colour: name === kOther ? "rest" : (kColours[i] ?? "rest") })),
    points: slots.map(({ label, title, changes, groups }) => ({ label, title, changes, values: names.map((name) => groups.filter((group) => group.values[1] === name).reduce((sum, group) => sum + of(group), 0)) })),
  };
}

function costInAll(slots: Slot[]): Plotted {
  const plotted = ofNumbers(slots, [{ label: "USD", colour: "2", of: (group) => group.cost_usd }]);
  const said = (group?: UsageGroup) => group && `${spent(group)}${partlyPriced(group) ? ` + ${count(group.unpriced)} unpriced` : ""}`;
  return { ...plotted, points: plotted.points.map((point, i) => ({ ...point, said: said(slots[i]?.groups[0]) })) };
}

const requestsInAll = (slots: Slot[]) =>
  ofNumbers(slots, [
    { label: "Succeeded", colour: "1", of: (group) => group.requests - group.errors },
    { label: "Client errors", colour: "rest", of: (group) => group.errors - group.rejected - group.provider_errors },
    { label: "Rejected", colour: "warn", of: (group) => group.rejected },
    { label: "Provider errors", colour: "bad", of: (group) => group.provider_errors },
  ]);

const tokensInAll = (slots: Slot[]) =>
  ofNumbers(slots, [
    { label: "Input", colour: "1", of: (group) => group.input_tokens },
    { label: "Output", colour: "2", of: (group) => group.output_tokens },
  ]);

const latency = (slots: Slot[]) =>
  ofNumbers(
    slots,
    [
      { label: "Median", colour: "1", of: (group) => group.latency_p50_ms || null },
      { label: "p95", colour: "3", of: (group) => group.latency_p95_ms || null },
    ],
    null,
  );

// `split`: the grouping of the series, or "".
export const useSplit = (split: string, filter: UsageQuery, range: Range, refresh: Refresh) =>
  useUsage({ ...filter, group_by: `${stepOf(range)},${split}`, top: String(kColours.length), sort: "-cost_nano_usd" }, range, refresh, split !== "");

export function CostChart({ split, step, title, changes, links }: { split: GetUsageSummaryResponse; step: Step; title: string; changes?: Change[]; links?: string[] }) {
  return <Chart links={links} title={title} {...ofValues(slotsOf(split, step, changes), (group) => group.cost_usd)} show={usd} note={split.total.unpriced > 0 ? withoutUnpriced(split.total) : undefined} least={0.0002} />;
}

export function Timeline({ all, split, step, changes, filter }: { all: GetUsageSummaryResponse; split: GetUsageSummaryResponse | undefined; step: Step; changes: Change[]; filter: UsageQuery }) {
  const slots = slotsOf(all, step, changes);
  const parts = split && slotsOf(split, step, changes);
  const linksOf = (some: Slot[]) => some.map(({ range }) => requestsOf(filter, range));
  const [links, linksOfParts] = [linksOf(slots), linksOf(parts ?? slots)];
  const causes = (parts ?? slots).map(({ whole }) => causesOf(filter, whole));
  return (
    <section className="two" aria-label="Over time">
      <Chart links={linksOfParts} title="Requests" {...(parts === undefined ? requestsInAll(slots) : ofValues(parts, (group) => group.requests))} show={compact} />
      {split === undefined ? <Chart links={causes} title="Cost" {...costInAll(slots)} show={usd} note={all.total.unpriced > 0 ? withoutUnpriced(all.total) : undefined} least={0.0002} /> : <CostChart links={causes} split={split} step={step} title="Cost" changes={changes} />}
      <Chart links={links} title="Latency" lines {...latency(slots)} show={millis} note="Of successful requests" />
      <Chart links={linksOfParts} title="Tokens" {...(parts === undefined ? tokensInAll(slots) : ofValues(parts, (group) => group.total_tokens))} show={compact} />
    </section>
  );
}
