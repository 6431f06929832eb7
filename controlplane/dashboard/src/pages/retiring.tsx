// The models in use that retire soon, with the aliases that name them and their callers.
// Source: docs/reference/retirements.md.
import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";

import { get, type Answer, type ApiError } from "../api/client";
import { useList } from "../api/list";
import { lastHours } from "../api/range";
import type { ListRetiringModelsResponse, ModelCaller, ModelUse, RehearseOutageResponse, RetiringModel } from "../api/responses.gen";
import { Badge, Dialog, Skeleton, Time, Trouble } from "../components/basics";
import { Link } from "../components/shell";
import { Cut, ListTable, Search, Table, type Column } from "../components/table";
import { count } from "../format";
import { OutageView, Unknown } from "../plans/outage";
import { sectionOf } from "../policy/kinds";
import { SectionHead } from "../policy/section";
import { useParam } from "../router";
import { queryOf } from "../traffic/api";
import { CsvButton, readList } from "../traffic/csv";
import { Missing } from "../traffic/missing";
import { requestsOf } from "../usage/behind";

const kCallersShown = 100;
const kCsvColumns = ["model", "retires_at", "successor", "uses", "auth_key_name", "owner", "team", "requests", "last_used_at", "auth_key_id"];

const usesText = (uses: ModelUse[]): string => uses.map(({ name, role, unused }) => `${name} (${unused ? "unused " : ""}${role})`).join(", ");

// A model without callers keeps its row.
function rowsOf({ id, retires_at, successor, uses, callers }: RetiringModel): object[] {
  const model = { model: id, retires_at: retires_at.slice(0, 10), successor, uses: usesText(uses) };
  return callers.length === 0 ? [model] : callers.map((caller) => ({ ...model, ...caller }));
}

function Retires({ of: { retires_at, days_left } }: { of: RetiringModel }): ReactNode {
  const when = days_left < 0 ? "retired" : days_left === 0 ? "today" : `in ${days_left} ${days_left === 1 ? "day" : "days"}`;
  return (
    <Badge tone={days_left <= 7 ? "bad" : days_left <= 30 ? "warn" : "info"}>
      {retires_at.slice(0, 10)}, {when}
    </Badge>
  );
}

function TheDay({ model }: { model: string }): ReactNode {
  const query = useQuery<Answer<RehearseOutageResponse>, ApiError>({ queryKey: ["rehearsal", model], queryFn: ({ signal }) => get(`rehearsal?${queryOf({ model })}`, signal), refetchOnWindowFocus: false });
  if (query.error !== null) return <Trouble error={query.error} retry={() => void query.refetch()} />;
  if (query.data === undefined) return <Skeleton label="Rehearsing" />;
  const { outages, unknown } = query.data.data;
  return (
    <>
      {outages[0] !== undefined && <OutageView of={outages[0]} />}
      <Unknown texts={unknown} />
    </>
  );
}

function Details({ of, onClose }: { of: RetiringModel; onClose: () => void }): ReactNode {
  const [provider = "", ...rest] = of.id.split("/");
  const requests = (caller: ModelCaller): string => requestsOf({ provider, model: rest.join("/"), auth_key_id: caller.auth_key_id }, lastHours(30 * 24));
  const columns: Column<ModelCaller>[] = [
    { title: "Key", cell: (caller) => <Cut text={caller.auth_key_name || caller.auth_key_id} /> },
    { title: "Owner", cell: (caller) => <Cut text={caller.owner} /> },
    { title: "Team", roomy: true, cell: (caller) => <Cut text={caller.team} /> },
    { title: "Requests", number: true, cell: (caller) => <Link to={requests(caller)}>{count(caller.requests)}</Link> },
    { title: "Last call", roomy: true, cell: (caller) => <Time at={caller.last_used_at} /> },
  ];
  const callers = of.callers.slice(0, kCallersShown);
  return (
    <Dialog drawer title={of.id} onClose={onClose}>
      <p className="wrap-any">
        <Retires of={of} /> The date is from the {of.source}. {of.successor !== "" && `Its successor is ${of.successor}.`}
      </p>
      {of.uses.length > 0 && <p className="wrap-any">It is named by {usesText(of.uses)}.</p>}
      <h3>Callers of the last 30 days</h3>
      {callers.length === 0 ? <p className="muted">None</p> : <Table label="Callers" columns={columns} rows={callers} id={(caller) => String(callers.indexOf(caller))} sort="" setSort={() => {}} />}
      {of.total_callers > callers.length && <p className="muted">These are the latest of {count(of.total_callers)}.</p>}
      <h3>The day itself</h3>
      <TheDay model={of.id} />
    </Dialog>
  );
}

export default function Retiring(): ReactNode {
  const [opened, setOpened] = useParam("model", "");
  const list = useList<ListRetiringModelsResponse>("retiring-models", { key: ["policy", "retiring"], sort: "retires_at" });
  const { models = [], nodes = [] } = list.query.data?.data ?? {};
  const columns: Column<RetiringModel>[] = [
    {
      title: "Model",
      sort: "id",
      cell: ({ id }) => (
        <button type="button" className="link cell-cut wide" onClick={() => setOpened(id, true)}>
          {id}
        </button>
      ),
    },
    { title: "Retires", sort: "retires_at", cell: (model) => <Retires of={model} /> },
    { title: "Successor", sort: "successor", roomy: true, cell: (model) => <Cut text={model.successor} /> },
    { title: "Named by", roomy: true, cell: (model) => <Cut wide text={usesText(model.uses)} /> },
    { title: "Requests, 30 days", sort: "requests", number: true, roomy: true, cell: (model) => count(model.requests) },
    { title: "Callers", sort: "total_callers", number: true, cell: (model) => count(model.total_callers) },
  ];
  const shown = models.find(({ id }) => id === opened);
  const read = () => readList<ListRetiringModelsResponse>("retiring-models", { search: list.search }, (page) => page.models.flatMap(rowsOf));
  return (
    <>
      <SectionHead section={sectionOf("aliases")} current="/retiring" />
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search retiring models" of={list} />
        </div>
        <CsvButton name="retiring-models" scope={list.search} columns={kCsvColumns} read={read} />
      </div>
      <Missing nodes={nodes} />
      <ListTable
        list={list}
        label="Retiring models"
        columns={columns}
        rows={models}
        id={(model) => model.id}
        mark={(model) => ({ "data-model": model.id })}
        empty={{ title: "No model in use retires within 90 days", text: "The dates come from the providers' lists of models and from the catalog." }}
      />
      {shown !== undefined && <Details of={shown} onClose={() => setOpened("")} />}
    </>
  );
}
