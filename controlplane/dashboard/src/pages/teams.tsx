// The tree of user paths, with what each has spent of its budget.
import { useMutation, useQueries } from "@tanstack/react-query";
import { Fragment, useState } from "react";

import { get, type ApiError } from "../api/client";
import { useList } from "../api/list";
import type { ListTeamsResponse, Team } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Tile, Time, Trouble } from "../components/basics";
import { Menu, type MenuItem } from "../components/menu";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { compact, count, spentNano, usd } from "../format";
import { CreateDialog } from "../keys/dialogs";
import { SignOutDialog } from "../keys/signout";
import { pageOf, peopleOf, teamOf } from "../people/api";
import { PeopleAtLimit } from "../people/state";
import { readBudgets } from "../policy/budgets";
import { EditDialog } from "../policy/dialogs";
import { InFileMark } from "../policy/infile";
import { kKinds, sectionOf, type Entity, type Kind } from "../policy/kinds";
import { settingsOf } from "../policy/limitof";
import { SectionHead } from "../policy/section";
import { kBase, navigate, useParam } from "../router";
import { useTeam } from "../session";
import { queryOf } from "../traffic/api";
import { Missing } from "../traffic/missing";
import { causesOf, chartsOf, requestsOf } from "../usage/behind";
import { amountOf, BudgetCell, BudgetTiles, periodOf, spendCell } from "../usage/budget";
import { MonthExport, Periods, rangeOf } from "../usage/month";
import { kPromptCacheColumn, PromptCacheTile } from "../usage/promptcache";
import { CostChart, stepOf, useSplit } from "../usage/timeline";
import { Top } from "../usage/top";

interface Edited {
  kind: Kind; // with the path in its sample
  of: Entity | null;
}

type Row = Team & { depth: number; rest: number }; // `rest`: siblings that are not shown after it

const kKeys = [["teams"], ["usage"], ["people"]];
const kTeams = kKinds.find((kind) => kind.path === "teams")!;
const kBudgets = kKinds.find((kind) => kind.path === "budgets")!;
const kChildrenShown = 10;

const keysOf = (path: string) => `/keys?${queryOf({ path: path === "/" ? "" : path, show: "not_revoked" })}`;

// `root`: the highest path that the user may see.
function Crumbs({ path, root, period }: { path: string; root: string; period: string }) {
  const segments = path.split("/").filter((segment) => segment !== "");
  const paths = segments.map((_, i) => `/${segments.slice(0, i + 1).join("/")}`).filter((each) => each.length >= root.length);
  return (
    <nav className="crumbs" aria-label="Path">
      {(root === "/" ? ["/", ...paths] : paths).map((each, i) => (
        <Fragment key={each}>
          {i > 0 && <span aria-hidden="true">›</span>}
          <Link to={teamOf(each, period)} current={each === path}>
            {each === "/" ? "All teams" : i === 0 ? each : each.slice(each.lastIndexOf("/") + 1)}
          </Link>
        </Fragment>
      ))}
    </nav>
  );
}

function Tiles({ of: team, period, forecast }: { of: Team; period: string; forecast: number }) {
  const { budget, person_budget: each } = team;
  return (
    <dl className="tiles">
      <Tile label="Spend" note={team.unpriced > 0 ? `Without ${compact(team.unpriced)} unpriced` : "With all paths below"}>
        {spentNano(team)}
      </Tile>
      {budget === null && forecast > 0 && (
        <Tile label="Forecast" note={<Link to={causesOf({ user_path: team.user_path }, rangeOf(period))}>Compare with last month</Link>}>
          {usd(forecast / 1e9)}
        </Tile>
      )}
      {budget !== null && <BudgetTiles of={budget} />}
      {budget === null && team.user_path !== "/" && (
        <Tile label="Budget now" note="None on this path">
          –
        </Tile>
      )}
      <Tile label="Requests" note={`${compact(team.total_tokens)} tokens`}>
        {compact(team.requests)}
      </Tile>
      <PromptCacheTile of={team} />
      <Tile label="Keys" note={<Link to={keysOf(team.user_path)}>See the keys</Link>}>
        {count(team.keys)}
      </Tile>
      <Tile label="People" note={<Link to={peopleOf(team.user_path, period)}>{each ? `${amountOf(each, each.max)} each ${periodOf(each)}` : "See the people"}</Link>}>
        {count(team.people)}
      </Tile>
    </dl>
  );
}

const teamAt = (path: string): Kind => ({ ...kTeams, sample: { ...kTeams.sample, path } });

// The report has only a part of a declared team. Editing any other path declares it.
async function readTeam({ user_path, declared }: Team): Promise<Edited> {
  return { kind: teamAt(user_path), of: declared === true ? (await get<Entity>(`teams/${encodeURIComponent(user_path)}`)).data : null };
}

// The budget in the report may be the default of the parent, which a new one replaces.
async function readBudget({ user_path, budget }: Team): Promise<Edited> {
  const scope = `path:${user_path}`;
  const own = await readBudgets(scope);
  const shown = own.find(({ period }) => period === budget?.window) ?? own[0];
  return { kind: { ...kBudgets, sample: { ...kBudgets.sample, scope } }, of: shown === undefined ? null : { ...shown } };
}

export default function TeamsPage() {
  const refresh = useRefresh();
  const root = useTeam() || "/";
  const [path] = useParam("path", root);
  const [period, setPeriod] = useParam("period", "this_month");
  const [searched] = useParam("q", "");
  const [opened, setOpened] = useState<string[]>([]);
  const [signingOut, setSigningOut] = useState("");
  const [keyPath, setKeyPath] = useState("");
  const [edited, setEdited] = useState<Edited | null>(null);
  const edit = useMutation<Edited, ApiError, () => Promise<Edited>>({ mutationFn: (read) => read(), onSuccess: setEdited });
  const list = useList<ListTeamsResponse>("usage/teams", { key: ["teams"], sort: "-cost_nano_usd", parameters: { user_path: path, period, recursive: searched === "" ? "" : "true" }, refresh });
  const below = useQueries({
    queries: opened.map((user_path) => ({
      queryKey: ["teams", "below", user_path, period, list.sort],
      queryFn: () => get<ListTeamsResponse>(`usage/teams?${queryOf({ user_path, period, sort: list.sort, page_size: String(kChildrenShown) })}`),
    })),
  });
  const flatten = (teams: Team[], depth: number, total: number): Row[] =>
    teams.flatMap((team, i) => {
      const children = searched === "" ? below[opened.indexOf(team.user_path)]?.data?.data : undefined;
      return [{ ...team, depth, rest: i === teams.length - 1 ? total - teams.length : 0 }, ...flatten(children?.teams ?? [], depth + 1, children?.total ?? 0)];
    });
  const data = list.query.data?.data;
  const range = rangeOf(period);
  const filter = { user_path: path };
  const byModel = useSplit("model", filter, range, refresh).data?.data;
  const toggle = (each: string) => setOpened(opened.includes(each) ? opened.filter((other) => other !== each) : [...opened, each]);
  const columns: Column<Row>[] = [
    {
      title: path === "/" ? "Team" : "Team or person",
      sort: "user_path",
      cell: ({ user_path, display_name, person, children, depth, rest }) => (
        <span className="branch" style={{ paddingLeft: 18 * depth }}>
          {children > 0 && searched === "" ? (
            <button type="button" className="ghost icon" aria-label={`Paths below ${user_path}`} aria-expanded={opened.includes(user_path)} onClick={() => toggle(user_path)}>
              <svg viewBox="0 0 16 16" width="12" height="12" aria-hidden="true">
                <path d="M6 3l5 5-5 5" fill="none" stroke="currentColor" strokeWidth="2" strokeLinecap="round" strokeLinejoin="round" />
              </svg>
            </button>
          ) : (
            <span className="leaf" />
          )}
          <Link to={person ? pageOf(person, period) : teamOf(user_path, period)} className="cell-cut name">
            {display_name ? `${display_name} (${user_path})` : (searched === "" && person) || user_path}
          </Link>
          <InFileMark kind="Team" name={user_path} />
          {rest > 0 && <Link to={teamOf(user_path.slice(0, user_path.lastIndexOf("/")), period)}>and {count(rest)} more</Link>}
        </span>
      ),
    },
    { title: "Spend", sort: "cost_nano_usd", number: true, cell: spendCell },
    { title: "Budget now", sort: "budget.used", latestFirst: true, cell: (team) => <BudgetCell of={team.budget} /> },
    kPromptCacheColumn,
    { title: "Requests", sort: "requests", number: true, roomy: true, cell: (team) => compact(team.requests) },
    { title: "Keys", sort: "keys", number: true, roomy: true, cell: (team) => count(team.keys) },
    { title: "People", sort: "people", number: true, roomy: true, cell: (team) => (team.children === 0 ? "" : count(team.people)) },
    { title: "Top models", wide: true, cell: (team) => <Cut text={team.models.join(", ")} /> },
    { title: "Last use", sort: "last_used_at", latestFirst: true, wide: true, cell: (team) => <Time at={team.last_used_at} missing="–" /> },
  ];
  const menuOf = (team: Row) => {
    const { user_path, budget, person } = team;
    const items: (MenuItem | false)[] = [
      !person && { label: "Edit…", needs: "write", team: true, run: () => edit.mutate(() => readTeam(team)) },
      !person && { label: "Create a key…", needs: "write", team: true, run: () => setKeyPath(user_path) },
      { label: "Keys", to: keysOf(user_path) },
      { label: "Requests", to: requestsOf({ user_path }, range) },
      { label: "Charts", to: chartsOf({ user_path }, range) },
      { label: "Set a budget…", needs: "write", team: true, run: () => edit.mutate(() => readBudget(team)) },
      budget !== null && { label: "Budgets", to: settingsOf("budgets", user_path) },
      Boolean(person) && { label: "Sign out…", needs: "write", run: () => setSigningOut(user_path) },
    ];
    return <Menu of={user_path} items={items.filter((item) => item !== false)} />;
  };
  return (
    <>
      <SectionHead section={sectionOf("teams")} current="">
        <div className="toolbar">
          <RefreshBar refresh={refresh} query={list.query} keys={kKeys} />
          <ActionButton needs="write" team className="primary" onClick={() => setEdited({ kind: teamAt(path === "/" ? "" : `${path}/`), of: null })}>
            Add a team…
          </ActionButton>
        </div>
      </SectionHead>
      {edit.error !== null && <Trouble error={edit.error} />}
      <StaleNotice refresh={refresh} query={list.query} />
      <div className="section-head">
        <Crumbs path={path} root={root} period={period} />
        <div className="toolbar">
          <Search label="Search teams and people" of={list} />
          <Periods period={period} choose={setPeriod} />
          <MonthExport period={period} filter={filter} of={{ list: "usage/teams", parameters: { search: searched.trim() } }} />
        </div>
      </div>
      <Missing nodes={data?.nodes ?? []} />
      {period === "this_month" && <PeopleAtLimit path={path} refresh={refresh} />}
      {data !== undefined && <Tiles of={data.parent} period={period} forecast={data.forecast_nano_usd ?? 0} />}
      <section aria-label="Paths">
        <ListTable
          list={list}
          label="Teams"
          columns={columns}
          rows={flatten(data?.teams ?? [], 0, 0)}
          id={(team) => team.user_path}
          mark={(team) => ({ "data-team": team.user_path })}
          menu={menuOf}
          empty={{ title: path === "/" ? "No teams yet" : `No paths below ${path}`, text: "Add a team and create its keys. Their spend adds up here." }}
        />
      </section>
      <section className="two" aria-label="Models">
        {byModel !== undefined && <CostChart split={byModel} step={stepOf(range)} title="Cost by day" />}
        <Top what="model" groupBy="model" none="none resolved" filter={filter} range={range} refresh={refresh} choose={(model) => navigate(kBase + chartsOf({ ...filter, model }, range))} />
      </section>
      {edited !== null && <EditDialog kind={edited.kind} of={edited.of} onClose={() => setEdited(null)} />}
      {keyPath !== "" && <CreateDialog path={keyPath} onClose={() => setKeyPath("")} />}
      {signingOut !== "" && <SignOutDialog path={signingOut} onClose={() => setSigningOut("")} />}
    </>
  );
}
