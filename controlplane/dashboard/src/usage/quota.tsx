// Charts of the last hour's usage against each rate of a Capacity, with a series for each provider and model.
import { usePolicy } from "../api/hooks";
import { lastHours } from "../api/range";
import type { UsageGroup } from "../api/responses.gen";
import { Trouble } from "../components/basics";
import { Chart, kColours, type Series } from "../components/chart";
import { useRefresh } from "../components/refresh";
import { compact, percent } from "../format";
import type { CapacitySpec, Provider } from "../policy/schema.gen";
import { Missing } from "../traffic/missing";
import { useUsage } from "./api";
import { slotsOf, type Slot } from "./timeline";

const kRates = { requests_per_minute: "requests", tokens_per_minute: "tokens", input_tokens_per_minute: "input tokens", output_tokens_per_minute: "output tokens" };
const kCapacitiesMax = 8;
// These do not count cache reads against a quota.
const kFreeCacheReads = ["anthropic", "bedrock"];

type Rate = keyof typeof kRates;

const modelOf = ({ values }: UsageGroup) => `${values[1]}/${values[2]}`;
const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0);

// The rule of Catalog::FindCapacity in the data plane. `capacities` are sorted by name.
function capacityOf(model: string, capacities: CapacitySpec[]): CapacitySpec | undefined {
  const specificity = (pattern: string) => (pattern === model ? Infinity : pattern.endsWith("*") && model.startsWith(pattern.slice(0, -1)) ? pattern.length : 0);
  const scores = capacities.map(({ models }) => Math.max(...models.map(specificity)));
  return capacities[scores.indexOf(Math.max(1, ...scores))];
}

function QuotaChart({ capacity, rate, slots, providers }: { capacity: CapacitySpec; rate: Rate; slots: Slot[]; providers: Provider[] }) {
  const used = (group: UsageGroup) => {
    const free = providers.some(({ name, type }) => name === group.values[1] && kFreeCacheReads.includes(type));
    const input = group.input_tokens - (free ? group.cached_input_tokens : 0);
    const tokens = input + group.output_tokens * (capacity.output_weight ?? 1);
    return { requests_per_minute: group.attempts, tokens_per_minute: tokens, input_tokens_per_minute: input, output_tokens_per_minute: group.output_tokens }[rate];
  };
  const credentials = capacity.per_credential === false ? 1 : Math.max(1, sum(providers.map((provider) => Math.max(1, provider.credentials.length))));
  const quota = (capacity[rate] ?? 0) * credentials;
  const models = [...new Set(slots.flatMap(({ groups }) => groups.map(modelOf)))].sort();
  const series = models.map((label, i): Series => ({ label, colour: kColours[i] ?? "rest" }));
  const limit: Series[] = quota === 0 ? [] : [{ label: credentials > 1 ? `Quota of ${credentials} credentials` : "Quota", colour: "bad", limit: true }];
  const points = slots.map(({ label, title, groups }) => ({ label, title, values: [...models.map((model) => sum(groups.filter((group) => modelOf(group) === model).map(used))), ...limit.map(() => quota)] }));
  const peak = Math.max(0, ...slots.map(({ groups }) => sum(groups.map(used))));
  const note = quota === 0 ? "No rate is stated" : `Peak: ${percent(peak, quota)} of ${compact(quota)}`;
  return <Chart title={`${capacity.name}: ${kRates[rate]} per minute`} series={[...series, ...limit]} points={points} show={compact} note={note} least={Math.max(2, quota * 1.05)} />;
}

// `names`: the capacities that the page lists.
export function QuotaCharts({ names }: { names: string[] }) {
  const usage = useUsage({ group_by: "minute,provider,model", with_attempts: "true", sort: "group" }, lastHours(1), useRefresh());
  const enabled = ((usePolicy("capacities").data?.data.capacities ?? []) as CapacitySpec[]).filter((capacity) => capacity.enabled);
  const providers = (usePolicy("providers").data?.data.providers ?? []) as Provider[];
  if (usage.data === undefined) return usage.error === null ? null : <Trouble error={usage.error} retry={() => void usage.refetch()} />;
  const summary = usage.data.data;
  const owners = new Map([...new Set(summary.groups.map(modelOf))].map((model) => [model, capacityOf(model, enabled)]));
  const listed = enabled.filter(({ name }) => names.includes(name));
  const chartsOf = (capacity: CapacitySpec) => {
    const slots = slotsOf({ ...summary, groups: summary.groups.filter((group) => owners.get(modelOf(group)) === capacity) }, "minute");
    const named = providers.filter(({ name }) => capacity.models.some((pattern) => pattern.startsWith(`${name}/`)));
    const stated = (Object.keys(kRates) as Rate[]).filter((rate) => (capacity[rate] ?? 0) > 0);
    const rates: Rate[] = stated.length > 0 ? stated : ["requests_per_minute"];
    return rates.map((rate) => <QuotaChart key={`${capacity.name} ${rate}`} capacity={capacity} rate={rate} slots={slots} providers={named} />);
  };
  return (
    <>
      <Missing nodes={summary.nodes} what="Their usage is not shown." />
      <section className="two" aria-label="Quota usage">
        {listed.slice(0, kCapacitiesMax).flatMap(chartsOf)}
      </section>
      {listed.length > kCapacitiesMax && <p className="muted">The charts show the first {kCapacitiesMax} capacities. Search to see others.</p>}
    </>
  );
}
