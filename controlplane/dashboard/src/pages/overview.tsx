import { useState } from "react";

import { kOnce, type Refresh } from "../api/hooks";
import { lastHours, type Range } from "../api/range";
import type { GetUsageSummaryResponse, UsageGroup } from "../api/responses.gen";
import { Skeleton, Tile, Trouble, type Tone } from "../components/basics";
import { onDemand } from "../components/ondemand";
import { RangeChoice, useRange } from "../components/range";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link, PageHead } from "../components/shell";
import { compact, count, millis, percent, spent, usd } from "../format";
import { useHistory } from "../history/api";
import { useParam } from "../router";
import { useTeam } from "../session";
import { useRequests } from "../traffic/api";
import { CsvButton, scopeOf } from "../traffic/csv";
import { Missing } from "../traffic/missing";
import { readSheet, sheetColumns, useUsage, type UsageQuery } from "../usage/api";
import { Attention } from "../usage/attention";
import { causesOf, requestsOf } from "../usage/behind";
import { FilterButtons, useUsageFilter } from "../usage/filter";
import { PromptCacheTile } from "../usage/promptcache";
import { partlyPriced, stepOf, Timeline, useSplit, withoutUnpriced } from "../usage/timeline";
import { kPromptCache, Top } from "../usage/top";

const FirstRun = onDemand(() => import("../usage/firstrun"));

const kHistoryHours = 90 * 24;
const kKeys = [["usage"], ["limits"], ["providers"], ["cluster"], ["requests"], ["node"], ["history"]];
const kChangesMarked = 200;
const kErrorsTolerated = 0.05;
const kSplits: Record<string, string> = { "": "All together", model: "By model", subteam: "By team", provider: "By provider", alias: "By alias" };

function costNote(total: UsageGroup): string {
  const estimated = total.estimated ?? 0;
  if (total.unpriced === 0) return estimated > 0 ? `${usd((total.estimated_cost_nano_usd ?? 0) / 1e9)} of it is estimated` : "At the prices in effect";
  return partlyPriced(total) ? withoutUnpriced(total) : `No price for ${compact(total.unpriced)} of the requests`;
}

// A request for the list of models succeeds without any provider.
const hasServed = ({ total }: GetUsageSummaryResponse) => total.requests > total.errors && total.attempts > total.failed_attempts;

// `recent` is the usage that the page shows. The steps stay after the first response, so that it can be read.
function useFirstRun(recent: GetUsageSummaryResponse | undefined) {
  const [shown, setShown] = useState(false);
  const quiet = useTeam() === "" && recent !== undefined && !hasServed(recent);
  const history = useUsage({ group_by: "month" }, lastHours(kHistoryHours), kOnce, quiet);
  if (!shown && quiet && history.isSuccess && !history.isFetching && !hasServed(history.data.data)) setShown(true);
  return { shown, unused: shown || history.isLoading };
}

function RescuedTile({ of, to }: { of: UsageGroup; to: string }) {
  const parts = Object.entries({ "a retry": of.rescued_by_retry ?? 0, "a fallback": of.rescued_by_fallback ?? 0, "another node": of.rescued_by_node ?? 0 }).filter(([, n]) => n > 0);
  const note = parts.map(([how, n]) => `${compact(n)} by ${how}`).join(", ");
  return (
    <Tile to={to} label="Rescued requests" tone={parts.length > 0 ? "ok" : undefined} note={note || "By a retry, a fallback or another node"}>
      {compact(parts.reduce((sum, [, n]) => sum + n, 0))}
    </Tile>
  );
}

function toneOfErrors(total: UsageGroup): Tone | undefined {
  if (total.provider_errors > kErrorsTolerated * total.requests) return "bad";
  return total.failed_attempts > kErrorsTolerated * total.attempts ? "warn" : undefined;
}

// The median time to the first token, of the latest requests that have one.
function useFirstToken(filter: UsageQuery, range: Range, refresh: Refresh): number | undefined {
  const entries = useRequests({ ...filter, page_size: "100" }, range, refresh).data?.data.entries ?? [];
  const sorted = entries.map((entry) => entry.time_to_first_token_us / 1000).filter((ms) => ms > 0);
  return sorted.sort((a, b) => a - b)[Math.floor(sorted.length / 2)];
}

// `behind` returns the link to the requests with an outcome.
function Tiles({ total, firstToken, behind }: { total: UsageGroup; firstToken: number | undefined; behind: (outcome?: string) => string }) {
  const attempts = (
    <>
      {compact(total.failed_attempts)} of {compact(total.attempts)} attempts, <Link to={behind("provider_error")}>{count(total.provider_errors)} reached clients</Link>
    </>
  );
  return (
    <dl className="tiles eight">
      <Tile to={behind()} label="Cost" note={total.unpriced > 0 ? <Link to={behind("unpriced")}>{costNote(total)}</Link> : costNote(total)}>
        {spent(total)}
      </Tile>
      <Tile to={behind()} label="Requests" note={<Link to={behind("client_error")}>{compact(total.errors - total.rejected - total.provider_errors)} client errors</Link>}>
        {compact(total.requests)}
      </Tile>
      <RescuedTile of={total} to={behind("rescued")} />
      <Tile to={behind("failed_attempt")} label="Provider errors" tone={toneOfErrors(total)} note={attempts}>
        {percent(total.failed_attempts, total.attempts)}
      </Tile>
      <Tile to={behind("rejected")} label="Rejected" note={`${count(total.rejected)} by limits and rules`}>
        {percent(total.rejected, total.requests)}
      </Tile>
      <Tile to={behind()} label="Tokens" note={`${compact(total.input_tokens)} in, ${compact(total.output_tokens)} out`}>
        {compact(total.total_tokens)}
      </Tile>
      <PromptCacheTile of={total} to={behind()} />
      <Tile to={behind()} label="Median latency" note={`p95 ${millis(total.latency_p95_ms)}${firstToken === undefined ? "" : `, first token ${millis(firstToken)}`}`}>
        {total.latency_p50_ms === 0 ? "–" : millis(total.latency_p50_ms)}
      </Tile>
    </dl>
  );
}

export default function Overview() {
  const refresh = useRefresh();
  const choice = useRange("24h");
  const { range } = choice;
  const { filter, narrowed, setProvider, setModel, setAlias, setKey, setPath, setTag } = useUsageFilter();
  const [wanted, setSplit] = useParam("by", "");
  const by = wanted in kSplits ? wanted : "";
  const step = stepOf(range);
  const time = useUsage({ ...filter, group_by: step }, range, refresh);
  const split = useSplit(by, filter, range, refresh);
  const firstToken = useFirstToken(filter, range, refresh);
  const changes = useHistory(kChangesMarked, refresh).data?.data.changes ?? [];
  const summary = time.data?.data;
  const firstRun = useFirstRun(summary);
  const sheet = by === "" ? step : `${step},${by}`;
  const top = { filter, range, refresh };
  const hasNothing = firstRun.shown && summary?.total.requests === 0 && narrowed.length === 0;
  return (
    <>
      <PageHead title="Overview" about="What needs attention, and what all nodes have served.">
        <RefreshBar refresh={refresh} query={time} keys={kKeys} />
      </PageHead>
      <StaleNotice refresh={refresh} query={time} />
      <Attention refresh={refresh} unused={firstRun.unused} />
      <Missing nodes={summary?.nodes ?? []} />
      {firstRun.shown && <FirstRun />}
      <div hidden={hasNothing}>
        <div className="section-head">
          <div className="toolbar">
            <RangeChoice of={choice} />
            <select aria-label="Series" value={by} onChange={(event) => setSplit(event.target.value)}>
              {Object.entries(kSplits).map(([value, label]) => (
                <option key={value} value={value}>
                  {label}
                </option>
              ))}
            </select>
            <FilterButtons narrowed={narrowed} />
            <Link to={causesOf(filter, range)}>Why has the cost changed?</Link>
          </div>
          <CsvButton key={JSON.stringify([range, filter, by])} name={`usage-by-${sheet.replace(",", "-and-")}`} scope={scopeOf(range, filter)} columns={sheetColumns(sheet)} read={() => readSheet(sheet, range, filter)} />
        </div>
        {summary === undefined ? (
          time.error === null ? (
            <Skeleton label="Loading usage" rows={8} />
          ) : (
            <Trouble error={time.error} retry={() => void time.refetch()} />
          )
        ) : (
          <>
            <Tiles total={summary.total} firstToken={firstToken} behind={(outcome) => requestsOf(filter, range, outcome)} />
            <Timeline all={summary} split={by === "" ? undefined : split.data?.data} step={step} changes={changes} filter={filter} />
          </>
        )}
        <section className="two" aria-label="Spend" hidden={time.error !== null && summary === undefined}>
          <Top what="team" groupBy="subteam" none="no path" choose={(group) => setPath(group, true)} {...top} />
          <Top what="model" groupBy="model" none="none resolved" choose={(group) => setModel(group, true)} {...top} />
          <Top what="key" groupBy="auth_key" none="no key" choose={(group) => setKey(group, true)} {...top} />
          <Top what="provider" groupBy="provider" none="no provider" choose={(group) => setProvider(group, true)} {...top} />
          <Top view={kPromptCache} what="team" groupBy="subteam" none="no path" choose={(group) => setPath(group, true)} {...top} />
          <Top view={kPromptCache} what="model" groupBy="model" none="none resolved" choose={(group) => setModel(group, true)} {...top} />
          <Top optional what="alias" groupBy="alias" none="no alias" choose={(group) => setAlias(group, true)} {...top} />
          <Top optional what="tag" groupBy="tag" none="no tag" choose={(group) => setTag(group, true)} {...top} />
        </section>
      </div>
    </>
  );
}
