// The single points of failure: what the loss of each provider, node, zone and region would do to recent requests.
// Source: docs/reference/rehearsals.md.
import { kOnce, usePolled } from "../api/hooks";
import type { Outage, RehearseOutageResponse } from "../api/responses.gen";
import { ClusterTabs } from "../cluster/tabs";
import { Dialog, Empty, Skeleton, Trouble } from "../components/basics";
import { PageHead } from "../components/shell";
import { Table, type Column } from "../components/table";
import { VerdictBadge } from "../components/verdict";
import { absolute, count, usd } from "../format";
import { costChange, nameOf, OutageView, Unknown } from "../plans/outage";
import { useParam } from "../router";

const idOf = ({ kind, name }: Outage): string => `${kind}:${name}`;

function Outages({ of }: { of: RehearseOutageResponse }) {
  const [opened, setOpened] = useParam("outage", "");
  const [sort, setSort] = useParam("sort", "");
  const columns: Column<Outage>[] = [
    {
      title: "Without",
      sort: "name",
      value: nameOf,
      cell: (outage) => (
        <button type="button" className="link" onClick={() => setOpened(idOf(outage), true)}>
          {nameOf(outage)}
        </button>
      ),
    },
    { title: "Requests", sort: "failed", value: (outage) => outage.failed_share ?? 0, latestFirst: true, cell: (outage) => <VerdictBadge of={outage.verdict} /> },
    { title: "Rerouted", sort: "rerouted", value: (outage) => outage.rerouted, number: true, roomy: true, cell: (outage) => count(outage.rerouted) },
    { title: "Extra cost", sort: "cost", value: (outage) => outage.extra_cost_usd, number: true, roomy: true, cell: (outage) => costChange(outage.extra_cost_usd) },
    { title: "First remedy", roomy: true, cell: (outage) => <span className="reason">{outage.verdict?.advice}</span> },
  ];
  const shown = of.outages.find((outage) => idOf(outage) === opened);
  return (
    <>
      <p className="section-head">
        {of.requests === 0
          ? "There were no requests in the last day, so only the nodes were rehearsed."
          : `The busiest hour of the last day began at ${absolute(of.since)}. It had ${count(of.requests)} requests for ${usd(of.cost_usd)}` +
            (of.failed_anyway > 0 ? `, of which ${count(of.failed_anyway)} fail anyway.` : ".")}
      </p>
      {of.outages.length === 0 ? (
        <Empty title="Nothing was rehearsed" />
      ) : (
        <div className="card">
          <Table label="Single points of failure" columns={columns} rows={of.outages} id={idOf} mark={(outage) => ({ "data-outage": idOf(outage) })} sort={sort} setSort={setSort} />
        </div>
      )}
      <Unknown texts={of.unknown} />
      {shown !== undefined && (
        <Dialog drawer title={`Without ${nameOf(shown)}`} onClose={() => setOpened("")}>
          <OutageView of={shown} />
        </Dialog>
      )}
    </>
  );
}

export default function Rehearsal() {
  const query = usePolled<RehearseOutageResponse>(["rehearsal"], "rehearsal", kOnce);
  return (
    <>
      <PageHead title="Cluster" about="What each single failure would do to recent requests, the worst first. A rehearsal changes nothing and calls no model.">
        <button type="button" disabled={query.isFetching} onClick={() => void query.refetch()}>
          Rehearse again
        </button>
      </PageHead>
      <ClusterTabs current="/rehearsal" />
      {query.error !== null && <Trouble error={query.error} retry={() => void query.refetch()} />}
      {query.isPending && <Skeleton label="Rehearsing" />}
      {query.data !== undefined && <Outages of={query.data.data} />}
    </>
  );
}
