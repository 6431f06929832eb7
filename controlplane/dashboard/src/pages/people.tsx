// The people of all teams, with their spend and whether they can make requests.
import { useState } from "react";

import { useList } from "../api/list";
import type { ListPeopleResponse, Person } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Time } from "../components/basics";
import { Menu } from "../components/menu";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link, PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { compact, count } from "../format";
import { useNarrow } from "../media";
import { pageOf } from "../people/api";
import { BlockDialog } from "../people/block";
import { kPersonStates, PersonState } from "../people/state";
import { useParam } from "../router";
import { Missing } from "../traffic/missing";
import { requestsOf } from "../usage/behind";
import { BudgetCell, spendCell } from "../usage/budget";
import { MonthExport, Periods, rangeOf } from "../usage/month";

const kKeys = [["people"]];

const columnsOf = (period: string, narrow: boolean): Column<Person>[] => [
  {
    title: "Person",
    sort: "name",
    cell: ({ name, state }) => (
      <>
        <Link to={pageOf(name, period)} className="cell-cut name">
          {name}
        </Link>
        {narrow && state !== "active" && <PersonState state={state} />}
      </>
    ),
  },
  { title: "Teams", roomy: true, cell: ({ teams }) => <Cut text={teams.join(", ")} /> },
  { title: "State", sort: "state", roomy: true, cell: ({ state }) => <PersonState state={state} /> },
  { title: "Spend", sort: "cost_nano_usd", number: true, cell: spendCell },
  { title: "Own budget now", sort: "budget.used", latestFirst: true, roomy: true, cell: ({ budget }) => <BudgetCell of={budget} /> },
  { title: "Requests", sort: "requests", number: true, roomy: true, cell: ({ requests }) => compact(requests) },
  { title: "Keys", sort: "keys", number: true, roomy: true, cell: ({ keys }) => count(keys) },
  { title: "Last use", sort: "last_used_at", latestFirst: true, roomy: true, cell: ({ last_used_at }) => <Time at={last_used_at} missing="–" /> },
];

export default function PeoplePage() {
  const refresh = useRefresh();
  const narrow = useNarrow();
  const [path, setPath] = useParam("path", "");
  const [state, setState] = useParam("state", "");
  const [period, setPeriod] = useParam("period", "this_month");
  const [blocking, setBlocking] = useState("");
  const list = useList<ListPeopleResponse>("people", { key: ["people"], sort: "-cost_nano_usd", parameters: { user_path: path, state, period }, refresh });
  const data = list.query.data?.data;
  const menuOf = ({ name }: Person) => (
    <Menu
      of={name}
      items={[
        { label: "Requests", to: requestsOf({ person: name, user_path: path }, rangeOf(period)) },
        { label: "Block…", needs: "write", team: true, danger: true, run: () => setBlocking(name) },
      ]}
    />
  );
  return (
    <>
      <PageHead title="People" about="Those who sign in, own a key, or are named by an application.">
        <RefreshBar refresh={refresh} query={list.query} keys={kKeys} />
      </PageHead>
      <StaleNotice refresh={refresh} query={list.query} />
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search people" of={list} />
          <select aria-label="State" value={state} onChange={(event) => setState(event.target.value)}>
            <option value="">All states</option>
            {Object.entries(kPersonStates).map(([value, { text }]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
          <Periods period={period} choose={setPeriod} />
          {path !== "" && (
            <button type="button" onClick={() => setPath("", true)} title="Show every team again">
              Team {path} ✕
            </button>
          )}
        </div>
        <MonthExport period={period} filter={{ user_path: path }} of={{ list: "people", parameters: { search: list.search.trim(), state } }} />
      </div>
      <Missing nodes={data?.nodes ?? []} />
      <ListTable
        list={list}
        label="People"
        columns={columnsOf(period, narrow)}
        rows={data?.people ?? []}
        id={({ name }) => name}
        mark={({ name }) => ({ "data-person": name })}
        menu={menuOf}
        empty={state === "" ? { title: "No people yet", text: "Give a key an owner, or let developers sign in." } : { title: "No matching people", text: "Change the filter to see the others." }}
      />
      {data?.people.length === 0 && list.search.trim() !== "" && (
        <div className="section-head below">
          <span className="muted">A person without requests in this month may still be able to sign in.</span>
          <ActionButton needs="write" team onClick={() => setBlocking(list.search.trim())}>
            Block this name…
          </ActionButton>
        </div>
      )}
      {blocking !== "" && <BlockDialog name={blocking} onClose={() => setBlocking("")} />}
    </>
  );
}
