// The tree of user paths, with what each has spent of its budget.
import { useQueries } from "@tanstack/react-query";
import { Fragment, useState } from "react";

import { get } from "../api/client";
import { useList, type Listed } from "../api/list";
import { monthRange } from "../api/range";
import { Tile, Time } from "../components/basics";
import { Menu } from "../components/menu";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link, PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { compact, count, spentNano } from "../format";
import { SignOutDialog } from "../keys/signout";
import { EditDialog } from "../policy/dialogs";
import { kKinds } from "../policy/kinds";
import { kBase, navigate, useParam } from "../router";
import { useTeam } from "../session";
import { queryOf, type LimitState, type NodePart } from "../traffic/api";
import { CsvButton } from "../traffic/csv";
import { Missing } from "../traffic/missing";
import { readSheet, sheetColumns } from "../usage/api";
import { amountOf, BudgetCell, spentOf, stateOfLimit } from "../usage/budget";
import { kPromptCacheColumn, PromptCacheTile, type PromptCacheUse } from "../usage/promptcache";
import { CostChart, stepOf, useSplit } from "../usage/timeline";
import { Top } from "../usage/top";

interface Team extends PromptCacheUse {
  user_path: string;
  children: number;
  keys: number;
  people: number;
  models: string[];
  requests: number;
  total_tokens: number;
  cost_nano_usd: number;
  unpriced: number;
  estimated?: number;
  budget: LimitState | null;
  last_used_at: string | null;
}

interface Teams extends Listed {
  teams: Team[];
  parent: Team;
  nodes: NodePart[];
}

type Row = Team & { depth: number; rest: number }; // `rest`: siblings that are not shown after it

const kKeys = [["teams"], ["usage"]];
const kBudgets = kKinds.find((kind) => kind.path === "budgets")!;
const kMonthsOffered = 25;
const kChildrenShown = 10;

const linkOf = (path: string, period: string) => `/teams?${queryOf({ path, period: period === "this_month" ? "" : period })}`;

function Periods({ period, choose }: { period: string; choose: (period: string) => void }) {
  const months = Array.from({ length: kMonthsOffered - 2 }, (_, i) => new Date(monthRange(i + 2).since));
  return (
    <select aria-label="Month" value={period} onChange={(event) => choose(event.target.value)}>
      <option value="this_month">This month</option>
      <option value="last_month">Last month</option>
      {months.map((month) => (
        <option key={month.getTime()} value={month.toISOString().slice(0, 7)}>
          {month.toLocaleDateString("en-GB", { month: "long", year: "numeric", timeZone: "UTC" })}
        </option>
      ))}
    </select>
  );
}

function monthsAgo(period: string): number {
  const [year = NaN, month = NaN] = period.split("-").map(Number);
  const now = new Date();
  return (now.getUTCFullYear() - year) * 12 + now.getUTCMonth() + 1 - month || (period === "last_month" ? 1 : 0);
}

// `root`: the highest path that the user may see.
function Crumbs({ path, root, period }: { path: string; root: string; period: string }) {
  const segments = path.split("/").filter((segment) => segment !== "");
  const paths = segments.map((_, i) => `/${segments.slice(0, i + 1).join("/")}`).filter((each) => each.length >= root.length);
  return (
    <nav className="crumbs" aria-label="Path">
      {(root === "/" ? ["/", ...paths] : paths).map((each, i) => (
        <Fragment key={each}>
          {i > 0 && <span aria-hidden="true">›</span>}
          <Link to={linkOf(each, period)} current={each === path}>
            {each === "/" ? "All teams" : i === 0 ? each : each.slice(each.lastIndexOf("/") + 1)}
          </Link>
        </Fragment>
      ))}
    </nav>
  );
}

function Tiles({ of: team }: { of: Team }) {
  const { budget } = team;
  return (
    <dl className="tiles">
      <Tile label="Spend" note={team.unpriced > 0 ? `Without ${compact(team.unpriced)} unpriced` : "With all paths below"}>
        {spentNano(team)}
      </Tile>
      {(budget !== null || team.user_path !== "/") && (
        <Tile label="Budget now" tone={budget === null ? undefined : stateOfLimit(budget).tone} note={budget === null ? "None on this path" : `${amountOf(budget, spentOf(budget))} of ${amountOf(budget, budget.max)} per ${budget.window}`}>
          {budget === null ? "–" : `${Math.floor(100 * budget.used)}%`}
        </Tile>
      )}
      <Tile label="Requests" note={`${compact(team.total_tokens)} tokens`}>
        {compact(team.requests)}
      </Tile>
      <PromptCacheTile of={team} />
      <Tile label="Keys" note={<Link to={`/keys?${queryOf({ path: team.user_path === "/" ? "" : team.user_path })}`}>See the keys</Link>}>
        {count(team.keys)}
      </Tile>
      <Tile label="People" note="With requests that month">
        {count(team.people)}
      </Tile>
    </dl>
  );
}

export default function TeamsPage() {
  const refresh = useRefresh();
  const root = useTeam() || "/";
  const [path] = useParam("path", root);
  const [period, setPeriod] = useParam("period", "this_month");
  const [searched] = useParam("q", "");
  const [opened, setOpened] = useState<string[]>([]);
  const [budgeting, setBudgeting] = useState("");
  const [signingOut, setSigningOut] = useState("");
  const list = useList<Teams>("usage/teams", { key: ["teams"], sort: "-cost_nano_usd", parameters: { user_path: path, period, recursive: searched === "" ? "" : "true" }, refresh });
  const below = useQueries({
    queries: opened.map((user_path) => ({
      queryKey: ["teams", "below", user_path, period, list.sort],
      queryFn: () => get<Teams>(`usage/teams?${queryOf({ user_path, period, sort: list.sort, page_size: String(kChildrenShown) })}`),
    })),
  });
  const flatten = (teams: Team[], depth: number, total: number): Row[] =>
    teams.flatMap((team, i) => {
      const children = searched === "" ? below[opened.indexOf(team.user_path)]?.data?.data : undefined;
      return [{ ...team, depth, rest: i === teams.length - 1 ? total - teams.length : 0 }, ...flatten(children?.teams ?? [], depth + 1, children?.total ?? 0)];
    });
  const data = list.query.data?.data;
  const range = monthRange(monthsAgo(period));
  const filter = { user_path: path };
  const byModel = useSplit("model", filter, range, refresh).data?.data;
  const toggle = (each: string) => setOpened(opened.includes(each) ? opened.filter((other) => other !== each) : [...opened, each]);
  const columns: Column<Row>[] = [
    {
      title: path === "/" ? "Team" : "Team or person",
      sort: "user_path",
      cell: ({ user_path, children, depth, rest }) => (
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
          <Link to={linkOf(user_path, period)} className="cell-cut name">
            {user_path}
          </Link>
          {rest > 0 && <Link to={linkOf(user_path.slice(0, user_path.lastIndexOf("/")), period)}>and {count(rest)} more</Link>}
        </span>
      ),
    },
    { title: "Spend", sort: "cost_nano_usd", number: true, cell: spentNano },
    { title: "Budget now", sort: "budget.used", latestFirst: true, cell: (team) => <BudgetCell of={team.budget} /> },
    kPromptCacheColumn,
    { title: "Requests", sort: "requests", number: true, roomy: true, cell: (team) => compact(team.requests) },
    { title: "Keys", sort: "keys", number: true, roomy: true, cell: (team) => count(team.keys) },
    { title: "People", sort: "people", number: true, roomy: true, cell: (team) => (team.children === 0 ? "" : count(team.people)) },
    { title: "Top models", roomy: true, cell: (team) => <Cut text={team.models.join(", ")} /> },
    { title: "Last use", sort: "last_used_at", latestFirst: true, roomy: true, cell: (team) => <Time at={team.last_used_at} missing="–" /> },
  ];
  const menuOf = ({ user_path, budget, children, keys }: Row) => (
    <Menu
      of={user_path}
      items={[
        { label: "Keys", to: `/keys?${queryOf({ path: user_path })}` },
        { label: "Requests", to: `/requests?${queryOf({ path: user_path })}` },
        { label: "Charts", to: `/overview?${queryOf({ path: user_path, range: "this_month" })}` },
        // Also beside a budget, which may be the default of the parent.
        { label: "Set a budget…", needs: "write", team: true, run: () => setBudgeting(user_path) },
        ...(budget === null ? [] : [{ label: "Budgets", to: `/policy?${queryOf({ kind: "budgets", q: `path:${user_path}` })}` }]),
        // A path with keys or with paths below it is a team.
        ...(children > 0 || keys > 0 ? [] : [{ label: "Sign out…", needs: "write" as const, run: () => setSigningOut(user_path) }]),
      ]}
    />
  );
  return (
    <>
      <PageHead title="Teams" about="Spend by user path, with everything below each path. Months are those of UTC.">
        <RefreshBar refresh={refresh} query={list.query} keys={kKeys} />
      </PageHead>
      <StaleNotice refresh={refresh} query={list.query} />
      <div className="section-head">
        <Crumbs path={path} root={root} period={period} />
        <div className="toolbar">
          <Search label="Search teams and people" of={list} />
          <Periods period={period} choose={setPeriod} />
          <CsvButton key={`${path} ${period}`} name="spend-by-team-and-model" columns={sheetColumns("subteam,model")} read={() => readSheet("subteam,model", range, filter)} />
        </div>
      </div>
      <Missing nodes={data?.nodes ?? []} />
      {data !== undefined && <Tiles of={data.parent} />}
      <section aria-label="Paths">
        <ListTable
          list={list}
          label="Teams"
          columns={columns}
          rows={flatten(data?.teams ?? [], 0, 0)}
          id={(team) => team.user_path}
          mark={(team) => ({ "data-team": team.user_path })}
          menu={menuOf}
          empty={{ title: path === "/" ? "No teams yet" : `No paths below ${path}`, text: "Give keys a user path such as /search/alice, and their spend adds up by team." }}
        />
      </section>
      <section className="two" aria-label="Models">
        {byModel !== undefined && <CostChart split={byModel} step={stepOf(range)} title="Cost by day" />}
        <Top what="model" groupBy="model" none="none resolved" filter={filter} range={range} refresh={refresh} choose={(model) => navigate(`${kBase}/overview?${queryOf({ path, model, ...range, hours: "" })}`)} />
      </section>
      {signingOut !== "" && <SignOutDialog path={signingOut} onClose={() => setSigningOut("")} />}
      {budgeting !== "" && <EditDialog kind={{ ...kBudgets, sample: { ...kBudgets.sample, scope: `path:${budgeting}` } }} of={null} onClose={() => setBudgeting("")} />}
    </>
  );
}
