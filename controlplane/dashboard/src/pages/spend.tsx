// Why a period has cost more or less than the one before, and why its conversations have missed the prompt cache.
import { useQuery } from "@tanstack/react-query";

import { get, type Answer, type ApiError } from "../api/client";
import { boundsOf, type Range } from "../api/range";
import type { CacheMissGroup, CompareUsageResponse, CostCause, ListCacheMissesResponse } from "../api/responses.gen";
import { Empty, Skeleton, Tile, Trouble } from "../components/basics";
import { RangeChoice, useRange } from "../components/range";
import { Link, PageHead } from "../components/shell";
import { Cut, Table, type Column } from "../components/table";
import { count, usd } from "../format";
import { queryOf } from "../traffic/api";
import { Missing } from "../traffic/missing";
import type { UsageQuery } from "../usage/api";
import { requestsOf } from "../usage/behind";
import { FilterButtons, useUsageFilter } from "../usage/filter";

const kMissNames: Record<string, string> = {
  pause: "A pause beyond the cache's lifetime",
  model: "Another model",
  credential: "Another credential",
  tools: "Changed tools",
  system_prompt: "A changed system prompt",
  history: "A rewritten history",
  compaction: "Compaction",
  no_cache_marks: "No cache marks",
  unknown: "Unknown",
};

const kTime = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "short" });
const spanOf = (since: string, until: string) => kTime.formatRange(new Date(since), new Date(until));
const signed = (nano: number) => `${nano < 0 ? "−" : "+"}${usd(Math.abs(nano) / 1e9)}`;
const unsorted = { sort: "", setSort: () => undefined };

interface Asked {
  filter: UsageQuery;
  range: Range;
  period: string; // a month, which is compared with the same days of the one before
}

const useReport = <Response,>(path: string, { filter, range, period }: Asked) =>
  useQuery<Answer<Response>, ApiError>({
    queryKey: [path, filter, range],
    queryFn: ({ signal }) => get<Response>(`${path}?${queryOf({ ...filter, ...(period === "" ? boundsOf(range) : { period }) })}`, signal),
  });

function Causes(asked: Asked) {
  const query = useReport<CompareUsageResponse>("usage/why", asked);
  const report = query.data?.data;
  if (report === undefined) return query.error === null ? <Skeleton label="Comparing the periods" rows={6} /> : <Trouble error={query.error} retry={() => void query.refetch()} />;

  // Of the present month, only the whole days are compared.
  const range = asked.period === "" ? asked.range : { hours: 0, since: report.since, until: report.until };
  const who = ({ user_path }: CostCause) =>
    user_path === "" ? (
      "All"
    ) : (
      <Link to={requestsOf({ ...asked.filter, user_path }, range)}>
        <Cut wide text={user_path} />
      </Link>
    );
  const columns: Column<CostCause>[] = [
    { title: "Who", cell: who },
    { title: "Why", cell: ({ text }) => <span className="wrap-any">{text}</span> },
    { title: "Mostly on", roomy: true, cell: ({ model }) => <Cut text={model} /> },
    { title: "Change", number: true, cell: ({ nano_usd }) => signed(nano_usd) },
  ];
  return (
    <>
      <Missing nodes={report.nodes} />
      <dl className="tiles">
        <Tile label="Cost" to={requestsOf(asked.filter, range)} note={spanOf(report.since, report.until)}>
          {usd(report.cost_nano_usd / 1e9)}
        </Tile>
        <Tile label="Before" note={spanOf(report.earlier_since, report.earlier_until)}>
          {usd(report.earlier_cost_nano_usd / 1e9)}
        </Tile>
        <Tile label="Difference" note="The causes add up to it">
          {signed(report.cost_nano_usd - report.earlier_cost_nano_usd)}
        </Tile>
      </dl>
      <section className="card">
        <div className="section-head inset">
          <h2>Causes of the difference</h2>
        </div>
        {report.causes.length === 0 ? <Empty title="Nothing has changed" /> : <Table label="Causes of the difference" columns={columns} rows={report.causes} id={(row) => JSON.stringify([row.cause, row.user_path, row.model])} {...unsorted} />}
      </section>
    </>
  );
}

function CacheMisses({ filter: { auth_key_id = "", user_path = "" }, ...times }: Asked) {
  const query = useReport<ListCacheMissesResponse>("usage/cache-misses", { filter: { auth_key_id, user_path }, ...times });
  const report = query.data?.data;
  const cause = ({ cause: name, caused_by, remedy, vendor_diagnosis }: CacheMissGroup) => (
    <>
      {kMissNames[name] ?? name}
      {caused_by && `, by Aurora's ${caused_by}`}
      <div className="muted small-text">Remedy: {remedy}</div>
      {vendor_diagnosis && <div className="muted tiny-text">The vendor says {vendor_diagnosis}</div>}
    </>
  );
  const columns: Column<CacheMissGroup>[] = [
    { title: "Team", cell: ({ team }) => <Cut text={team || "–"} /> },
    { title: "Program", roomy: true, cell: ({ client_program }) => <Cut text={client_program || "–"} /> },
    { title: "Cause", cell: cause },
    { title: "Misses", number: true, roomy: true, cell: ({ misses }) => count(misses) },
    { title: "Lost", number: true, cell: ({ lost_nano_usd }) => usd(lost_nano_usd / 1e9) },
    { title: "Saving", number: true, roomy: true, cell: ({ saving_nano_usd }) => (saving_nano_usd > 0 ? usd(saving_nano_usd / 1e9) : "–") },
  ];
  const notes = report && [`${usd(report.lost_nano_usd / 1e9)} lost`, report.sample > 1 && `estimated from one session in ${report.sample}`, report.complete_since && `only since ${kTime.format(new Date(report.complete_since))}`];
  return (
    <section className="card">
      <div className="section-head inset">
        <h2>Missed prompt caches</h2>
        <span className="muted small-text">{notes?.filter(Boolean).join(", ")}</span>
      </div>
      {query.error !== null && <Trouble error={query.error} retry={() => void query.refetch()} />}
      {report === undefined ? (
        query.error === null && <Skeleton label="Looking for misses" rows={4} />
      ) : report.groups.length === 0 ? (
        <Empty title="No conversation has missed its cache" />
      ) : (
        <Table label="Missed prompt caches" columns={columns} rows={report.groups} id={(row) => JSON.stringify([row.team, row.client_program, row.cause, row.caused_by])} {...unsorted} />
      )}
    </section>
  );
}

export default function Spend() {
  const choice = useRange("24h");
  const { filter, narrowed } = useUsageFilter();
  const asked = { filter, range: choice.range, period: choice.chosen.endsWith("_month") ? choice.chosen : "" };
  return (
    <>
      <PageHead title="Why the cost changed" about="A period against the one before, and what missed prompt caches have cost." />
      <div className="section-head">
        <div className="toolbar">
          <RangeChoice of={choice} />
          <FilterButtons narrowed={narrowed} />
        </div>
      </div>
      <Causes {...asked} />
      {filter.provider + filter.model + filter.alias + filter.tag === "" && <CacheMisses {...asked} />}
    </>
  );
}
