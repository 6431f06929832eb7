// Charts of the last hour's usage against each rate of a Capacity, with a series for each provider and model.
import { usePolled } from "../api/hooks";
import type { GetQuotaUsageResponse, QuotaUsage } from "../api/responses.gen";
import { Trouble } from "../components/basics";
import { Chart, kColours, type Series } from "../components/chart";
import { useRefresh } from "../components/refresh";
import { compact, percent } from "../format";
import { Missing } from "../traffic/missing";

const kCapacitiesMax = 8;
const kLabel = new Intl.DateTimeFormat("en-GB", { timeStyle: "short" });
const kTitle = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "short" });

function QuotaChart({ of: { capacity, rate, quota, credentials, peak, series }, minutes }: { of: QuotaUsage; minutes: Date[] }) {
  const models = series.map(({ model }, i): Series => ({ label: model, colour: kColours[i] ?? "rest" }));
  const limit: Series[] = quota === 0 ? [] : [{ label: credentials > 1 ? `Quota of ${credentials} credentials` : "Quota", colour: "bad", limit: true }];
  const points = minutes.map((at, i) => ({ label: kLabel.format(at), title: kTitle.format(at), values: [...series.map(({ used }) => used[i] ?? 0), ...limit.map(() => quota)] }));
  const note = quota === 0 ? "No rate is stated" : `Peak: ${percent(peak, quota)} of ${compact(quota)}`;
  return <Chart title={`${capacity}: ${rate.replaceAll("_", " ")}`} series={[...models, ...limit]} points={points} show={compact} note={note} least={Math.max(2, quota * 1.05)} />;
}

// `names`: the capacities that the page lists.
export function QuotaCharts({ names }: { names: string[] }) {
  const usage = usePolled<GetQuotaUsageResponse>(["usage", "quotas"], "quota-usage", useRefresh());
  if (usage.data === undefined) return usage.error === null ? null : <Trouble error={usage.error} retry={() => void usage.refetch()} />;
  const { quotas, minutes, nodes } = usage.data.data;
  const listed = [...new Set(quotas.map(({ capacity }) => capacity))].filter((name) => names.includes(name));
  const charted = quotas.filter(({ capacity }) => listed.slice(0, kCapacitiesMax).includes(capacity));
  const times = minutes.map((minute) => new Date(minute));
  return (
    <>
      <Missing nodes={nodes} what="Their usage is not shown." />
      <section className="two" aria-label="Quota usage">
        {charted.map((each) => (
          <QuotaChart key={`${each.capacity} ${each.rate}`} of={each} minutes={times} />
        ))}
      </section>
      {listed.length > kCapacitiesMax && <p className="muted">The charts show the first {kCapacitiesMax} capacities. Search to see others.</p>}
    </>
  );
}
