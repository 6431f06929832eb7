// Budgets and rate limits with what is left of them, over all nodes.
import { useState, type FormEvent } from "react";

import { useList } from "../api/list";
import type { LimitState, ListLimitsResponse } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Menu } from "../components/menu";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link } from "../components/shell";
import { ListTable, Search, type Column } from "../components/table";
import { VerdictBadge } from "../components/verdict";
import { pageOf, personOf } from "../people/api";
import { EditDialog } from "../policy/dialogs";
import { addOf, kKinds, sectionOf } from "../policy/kinds";
import { settingsOf } from "../policy/limitof";
import { SectionHead } from "../policy/section";
import { useParam } from "../router";
import { queryOf } from "../traffic/api";
import { chartsOf, countedBy, requestsOf } from "../usage/behind";
import { amountOf, isPerPerson, isRejecting, periodOf, resetOf, UsedBar, whoseOf } from "../usage/budget";

const kKeys = [["limits"]];
const kPeopleNamed = 3;
const kBudgets = kKinds.find((kind) => kind.path === "budgets")!;
const kUnits: Record<string, string> = { micro_usd: "", requests: " requests", tokens: " tokens", running: " concurrent requests" };

const sizeOf = (limit: LimitState) => `${amountOf(limit, limit.max)}${kUnits[limit.unit] ?? ""}`;

function State({ of }: { of: LimitState }) {
  const named = (of.people ?? []).slice(0, kPeopleNamed);
  const more = (of.people_over_budget ?? 0) + (of.people_near_limit ?? 0) - named.length;
  return (
    <>
      <VerdictBadge of={of.verdict} />
      <div className="muted tiny-text">{resetOf(of)}</div>
      {named.map(({ user_path, used }) => (
        <div key={user_path} className="linked-line">
          <Link to={pageOf(personOf(user_path))}>{personOf(user_path)}</Link> {Math.floor(100 * used)}%
        </div>
      ))}
      {more > 0 && (
        <div className="linked-line">
          <Link to={`/people?${queryOf({ path: of.user_path.slice(0, -2), sort: "-budget.used" })}`}>and {more} more</Link>
        </div>
      )}
    </>
  );
}

function Used({ of }: { of: LimitState }) {
  if (isPerPerson(of)) return <span className="muted">each</span>;
  return (
    <span className="used">
      <span className="roomy">
        <UsedBar of={of} />
      </span>
      <span className={isRejecting(of) ? "share exhausted" : "share"}>{Math.floor(100 * of.used)}%</span>
    </span>
  );
}

const kColumns: Column<LimitState>[] = [
  {
    title: "Team or key",
    sort: "user_path",
    cell: (limit) => (
      <>
        <span className="cell-cut name" title={limit.auth_key_id === "" ? "Shared by all keys at and below this path" : "This key alone"}>
          {whoseOf(limit)}
        </span>
        <div className="muted tiny-text cramped wrap-any">{[limit.model_budget, sizeOf(limit), limit.window && periodOf(limit)].filter(Boolean).join(" ")}</div>
      </>
    ),
  },
  { title: "State", sort: "verdict", cell: (limit) => <State of={limit} /> },
  { title: "Used", sort: "used", latestFirst: true, cell: (limit) => <Used of={limit} /> },
  {
    title: "Left",
    sort: "left",
    number: true,
    roomy: true,
    cell: (limit) => (
      <>
        {isPerPerson(limit) ? "–" : amountOf(limit, Math.max(0, limit.left))}
        {(limit.set_aside ?? 0) > 0 && <div className="muted tiny-text">{amountOf(limit, limit.set_aside ?? 0)} set aside for unreachable nodes</div>}
      </>
    ),
  },
  { title: "Forecast", number: true, roomy: true, cell: (limit) => (limit.forecast ? amountOf(limit, limit.forecast) : "–") },
  { title: "Limit", sort: "max", number: true, roomy: true, cell: (limit) => `${sizeOf(limit)}${limit.credit ? ` with ${amountOf(limit, limit.credit)} credit` : ""}` },
  { title: "Per", sort: "window", roomy: true, cell: (limit) => limit.window || "–" },
];

function menuOf(limit: LimitState) {
  const { auth_key_id: key, user_path: path } = limit;
  const kind = limit.model_budget ? "model-budgets" : limit.unit === "micro_usd" ? "budgets" : "rate-limits";
  const ofKey = kind === "rate-limits" ? `/keys?${queryOf({ q: key })}` : `/policy?${queryOf({ kind, q: `key:${key}` })}`;
  return (
    <Menu
      of={whoseOf(limit)}
      items={[
        { label: "Settings", to: key === "" ? settingsOf(kind, path) : ofKey },
        // No filter selects the models of a model budget.
        ...(limit.model_budget ? [] : [{ label: "Spend", to: chartsOf(...countedBy(limit)) }, { label: "Requests", to: requestsOf(...countedBy(limit)) }]),
      ]}
    />
  );
}

export default function Limits() {
  const refresh = useRefresh();
  const [key, setKey] = useParam("key", "");
  const [typed, setTyped] = useState(key);
  const [adding, setAdding] = useState(false);
  const list = useList<ListLimitsResponse>("limits", { key: ["limits"], sort: "-used", parameters: { auth_key: key, people: "true" }, refresh });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    setKey(typed.trim(), true);
  };
  return (
    <>
      <SectionHead section={sectionOf("budgets")} current="">
        <RefreshBar refresh={refresh} query={list.query} keys={kKeys} />
      </SectionHead>
      <StaleNotice refresh={refresh} query={list.query} />
      <div className="section-head">
        <form className="toolbar" onSubmit={submit}>
          <Search label="Search teams and keys" of={list} />
          <input type="search" placeholder="All limits of one key" aria-label="Limits of a key" value={typed} onChange={(event) => setTyped(event.target.value)} />
          <button type="submit">Show</button>
        </form>
        <ActionButton needs="write" team className="primary" onClick={() => setAdding(true)}>
          {addOf(kBudgets)}
        </ActionButton>
      </div>
      <ListTable
        list={list}
        label="Limits"
        columns={kColumns}
        rows={list.query.data?.data.limits ?? []}
        id={(limit) => `${limit.auth_key_id} ${limit.user_path} ${limit.unit} ${limit.window} ${limit.model_budget ?? ""}`}
        mark={(limit) => ({ "data-limit": `${whoseOf(limit)} ${limit.unit} ${limit.window}` })}
        menu={menuOf}
        empty={
          key === ""
            ? { title: "No budgets and no shared limits yet", text: "A budget stops a team or a key when its money is spent. To see the rate limits of a key, enter its name above." }
            : { title: "This key has no limits", text: "You can give it a budget on the API keys page." }
        }
      />
      {adding && <EditDialog kind={kBudgets} of={null} onClose={() => setAdding(false)} />}
    </>
  );
}
