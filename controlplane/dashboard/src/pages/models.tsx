// The models that clients can request, whether stored, configured or discovered.
import { useList } from "../api/list";
import { monthRange } from "../api/range";
import type { ListServedModelsResponse, ServedModel } from "../api/responses.gen";
import { Menu } from "../components/menu";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { VerdictBadge } from "../components/verdict";
import { compact, usd } from "../format";
import { sectionOf } from "../policy/kinds";
import { SectionHead } from "../policy/section";
import { queryOf } from "../traffic/api";
import { Missing } from "../traffic/missing";
import { chartsOf, requestsOf } from "../usage/behind";

const kKeys = [["providers"]];

function priceOf(perMillion: number | undefined, source: string) {
  if (perMillion === undefined) return <span className="muted">no price</span>;
  return source === "estimate" ? `${usd(perMillion)} (estimated)` : usd(perMillion);
}

const kColumns: Column<ServedModel>[] = [
  {
    title: "Model",
    sort: "model",
    cell: ({ id, model }) => (
      <span className="cell-cut name wide" title={id}>
        {model}
      </span>
    ),
  },
  { title: "Provider", sort: "provider", cell: (model) => <Cut text={model.provider} /> },
  { title: "Health", sort: "health", cell: (model) => <VerdictBadge of={model.verdict} /> },
  { title: "Attempts, 15 min", sort: "attempts", number: true, roomy: true, cell: ({ attempts, failed_attempts: failed }) => `${compact(attempts)}${failed > 0 ? `, ${compact(failed)} failed` : ""}` },
  { title: "Input / 1M", sort: "input_per_mtok", number: true, roomy: true, cell: (model) => priceOf(model.input_per_mtok, model.cost_source) },
  { title: "Output / 1M", sort: "output_per_mtok", number: true, roomy: true, cell: (model) => priceOf(model.output_per_mtok, model.cost_source) },
  { title: "Context", sort: "context_window", number: true, roomy: true, cell: (model) => (model.context_window === 0 ? "–" : compact(model.context_window)) },
  { title: "Aliases", roomy: true, cell: (model) => <Cut text={model.aliases.join(", ")} /> },
];

const menuOf = ({ id, provider, model }: ServedModel) => (
  <Menu
    of={id}
    items={[
      { label: "Try it", to: `/playground?${queryOf({ model: id })}` },
      { label: "Who can reach it", to: `/grants?${queryOf({ by: "model", of: id })}` },
      { label: "Spend", to: chartsOf({ provider, model }, monthRange(0)) },
      { label: "Requests", to: requestsOf({ provider, model }, monthRange(0)) },
    ]}
  />
);

export default function Models() {
  const refresh = useRefresh();
  const list = useList<ListServedModelsResponse>("served-models", { key: ["providers", "served"], sort: "provider", refresh });
  return (
    <>
      <SectionHead section={sectionOf("aliases")} current="">
        <RefreshBar refresh={refresh} query={list.query} keys={kKeys} />
      </SectionHead>
      <StaleNotice refresh={refresh} query={list.query} />
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search models" of={list} />
        </div>
      </div>
      <Missing nodes={list.query.data?.data.nodes ?? []} what="Their attempts are not counted here." />
      <ListTable
        list={list}
        label="Served models"
        columns={kColumns}
        rows={list.query.data?.data.models ?? []}
        id={(model) => model.id}
        mark={(model) => ({ "data-model": model.id })}
        menu={menuOf}
        empty={{ title: "No model is served yet", text: <Link to="/providers">Add a provider, and its models appear here.</Link> }}
      />
    </>
  );
}
