// One person: their blocks, spend, budgets, keys and recent requests.
import { useState, type ReactNode } from "react";

import { usePolled, type Refresh } from "../api/hooks";
import type { Range } from "../api/range";
import type { AdminToken, GetPersonResponse, KeyUsage, LimitState, OwnedPersonalKey, Person, PersonBlockSpec } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Chip, Skeleton, Tile, Time, Trouble } from "../components/basics";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link, PageHead } from "../components/shell";
import { Cut, Table, type Column } from "../components/table";
import { compact, spentNano } from "../format";
import { badgeOf } from "../keys/listed";
import { teamOf } from "../people/api";
import { BlockDialog, UnblockDialog, whereOf } from "../people/block";
import { ErasePerson } from "../people/erase";
import { PersonState } from "../people/state";
import { EditDialog } from "../policy/dialogs";
import { kKinds } from "../policy/kinds";
import { kBase, navigate, useParam } from "../router";
import { useTeam } from "../session";
import { queryOf } from "../traffic/api";
import { Missing } from "../traffic/missing";
import { idOf, RequestDrawer } from "../traffic/request";
import { RequestCard } from "../traffic/requestcard";
import { SearchProgress, useRequestSearch } from "../traffic/search";
import { requestsOf } from "../usage/behind";
import { BudgetCell, BudgetTiles, spendCell, whoseOf } from "../usage/budget";
import { MonthExport, Periods, rangeOf } from "../usage/month";
import { Top } from "../usage/top";

const kKeys = [["people"], ["requests"], ["usage"]];
const kRequestsShown = 10;
const kCredits = kKinds.find((kind) => kind.path === "credits")!;
const kUnsorted = { sort: "", setSort: () => {} };

type Opened = { action: "block" } | { action: "unblock"; path: string } | { action: "credit"; of: LimitState } | null;

const kBudgetColumns: Column<LimitState>[] = [
  { title: "Of", cell: (limit) => <Cut text={whoseOf(limit)} /> },
  { title: "Used", cell: (limit) => <BudgetCell of={limit} /> },
];

const kKeyColumns: Column<KeyUsage>[] = [
  {
    title: "Name",
    cell: (key) => (
      <span className="names">
        <Link to={`/keys?${queryOf({ q: key.id })}`} className="cell-cut name">
          {key.name || key.id}
        </Link>
        {!key.owner && <Chip>no owner</Chip>}
      </span>
    ),
  },
  { title: "State", cell: badgeOf },
  { title: "Their spend", number: true, cell: spendCell },
];

const kPersonalKeyColumns: Column<OwnedPersonalKey>[] = [
  { title: "Name", cell: (key) => <Cut text={key.name} /> },
  { title: "Ends in", cell: (key) => <span className="mono">{key.hint}</span> },
  { title: "Expires", cell: (key) => <Time at={key.expires_at} /> },
];

const kTokenColumns: Column<AdminToken>[] = [
  { title: "Name", cell: ({ name }) => <Link to={`/access?${queryOf({ q: name })}`} className="cell-cut name">{name}</Link> },
  { title: "Role", cell: (token) => token.role },
  { title: "Last used", cell: (token) => <Time at={token.last_used_at} missing="–" /> },
];

function Panel({ title, action, children }: { title: string; action?: ReactNode; children: ReactNode }) {
  return (
    <div className="card">
      <div className="section-head inset">
        <h2>{title}</h2>
        {action}
      </div>
      {children || <p className="muted panel-note">None</p>}
    </div>
  );
}

function BlockNotice({ of, onLift }: { of: PersonBlockSpec; onLift: () => void }) {
  const mayLift = useTeam() === "" || of.user_path !== "";
  return (
    <div className="notice tone-bad">
      <div>
        <strong>Blocked {whereOf([of.user_path])}</strong> <Time at={of.blocked_at} missing="" />
        {of.actor !== "" && ` by ${of.actor}`}
        {of.reason !== "" && `: ${of.reason}`}
      </div>
      {mayLift && (
        <ActionButton needs="write" team onClick={onLift}>
          Unblock…
        </ActionButton>
      )}
    </div>
  );
}

function Tiles({ of, range }: { of: Person; range: Range }) {
  return (
    <dl className="tiles">
      <Tile label="State" note={<>Last request: <Time at={of.last_used_at} missing="none" /></>}>
        <PersonState state={of.state} />
      </Tile>
      <Tile label="Spend" note={of.unpriced > 0 ? `Without ${compact(of.unpriced)} unpriced` : "With all their keys"}>
        {spentNano(of)}
      </Tile>
      {of.budget !== null && <BudgetTiles of={of.budget} />}
      <Tile label="Requests" note={<Link to={requestsOf({ person: of.name }, range, "failed")}>{compact(of.errors)} failed</Link>}>
        {compact(of.requests)}
      </Tile>
    </dl>
  );
}

function RecentRequests({ name, range, refresh }: { name: string; range: Range; refresh: Refresh }) {
  const [opened, setOpened] = useParam("id", "");
  const { log, page } = useRequestSearch({ person: name, page_token: "" }, range, refresh);
  return (
    <Panel title="Recent requests" action={<Link to={requestsOf({ person: name }, range)}>See all</Link>}>
      {log.error !== null && <Trouble error={log.error} retry={() => void log.refetch()} />}
      {log.isPending && <Skeleton label="Loading requests" />}
      <SearchProgress page={page} />
      {page?.entries.length === 0 && !page.searched_back_to && <p className="muted panel-note">The log has none of this month.</p>}
      <ul className="cards">
        {page?.entries.slice(0, kRequestsShown).map((entry) => (
          <RequestCard key={`${entry.node_id} ${entry.id}`} of={entry} open={() => setOpened(idOf(entry), true)} />
        ))}
      </ul>
      {opened !== "" && <RequestDrawer id={opened} onClose={() => setOpened("", true)} />}
    </Panel>
  );
}

const creditFor = ({ auth_key_id, user_path, window, model_budget }: LimitState) => ({
  ...kCredits,
  sample: { ...kCredits.sample, scope: auth_key_id === "" ? `path:${user_path}` : `key:${auth_key_id}`, period: window, model_budget },
});

export default function PersonPage({ name }: { name: string }) {
  const refresh = useRefresh();
  const [period, setPeriod] = useParam("period", "this_month");
  const [opened, setOpened] = useState<Opened>(null);
  const query = usePolled<GetPersonResponse>(["people", "one", name, period], `people/${encodeURIComponent(name)}?${queryOf({ period })}`, refresh);
  const { person, keys = [], budgets = [], nodes = [], personal_keys: personalKeys = [], admin_tokens: tokens = [] } = query.data?.data ?? {};
  const blocks = person?.blocks.filter(({ active }) => active) ?? [];
  const range = rangeOf(period);
  const close = () => setOpened(null);
  const credit = person?.budget && (
    <ActionButton needs="write" className="small" onClick={() => setOpened({ action: "credit", of: person.budget! })}>
      Add a credit…
    </ActionButton>
  );
  return (
    <>
      <PageHead title={name}>
        <div className="toolbar">
          <RefreshBar refresh={refresh} query={query} keys={kKeys} />
          <ActionButton needs="write" team className="danger" disabled={blocks.some(({ user_path }) => user_path === "")} onClick={() => setOpened({ action: "block" })}>
            Block…
          </ActionButton>
          <ErasePerson name={name} />
        </div>
      </PageHead>
      <StaleNotice refresh={refresh} query={query} />
      {blocks.map((block) => (
        <BlockNotice key={block.user_path} of={block} onLift={() => setOpened({ action: "unblock", path: block.user_path })} />
      ))}
      <div className="section-head">
        <span className="names">
          {Boolean(person?.teams.length) && <span className="muted">In</span>}
          {person?.teams.map((path) => (
            <Link key={path} to={teamOf(path, period)}>
              {path}
            </Link>
          ))}
        </span>
        <div className="toolbar">
          <Periods period={period} choose={setPeriod} />
          <MonthExport period={period} filter={{ person: name }} />
        </div>
      </div>
      <Missing nodes={nodes} />
      {query.isPending && <Skeleton label="Loading the person" rows={8} />}
      {person === undefined && query.error !== null && <Trouble error={query.error} retry={() => void query.refetch()} />}
      {person !== undefined && (
        <>
          <Tiles of={person} range={range} />
          <section className="two" aria-label="Details">
            <div className="stack">
              <Panel title="Budgets that apply" action={credit}>
                {budgets.length > 0 && <Table label="Budgets" columns={kBudgetColumns} rows={budgets} id={(limit) => `${limit.auth_key_id} ${whoseOf(limit)} ${limit.window}`} {...kUnsorted} />}
              </Panel>
              <Panel title="Keys" action={<Link to={`/grants?${queryOf({ by: "person", of: name })}`}>What they can reach</Link>}>{keys.length > 0 && <Table label="Keys" columns={kKeyColumns} rows={keys} id={({ id }) => id} mark={(key) => ({ "data-key": key.name })} {...kUnsorted} />}</Panel>
              {personalKeys.length > 0 && (
                <Panel title="Personal keys">
                  <Table label="Personal keys" columns={kPersonalKeyColumns} rows={personalKeys} id={(key) => `${key.created_at} ${key.hint}`} {...kUnsorted} />
                </Panel>
              )}
              {tokens.length > 0 && (
                <Panel title="Admin tokens">
                  <Table label="Admin tokens" columns={kTokenColumns} rows={tokens} id={({ id }) => id} mark={(token) => ({ "data-token": token.name })} {...kUnsorted} />
                </Panel>
              )}
              <Top what="model" groupBy="model" none="none resolved" filter={{ person: name }} range={range} refresh={refresh} choose={(model) => navigate(kBase + requestsOf({ person: name, model }, range))} />
            </div>
            <RecentRequests name={name} range={range} refresh={refresh} />
          </section>
        </>
      )}
      {opened?.action === "block" && <BlockDialog name={name} onClose={close} />}
      {opened?.action === "unblock" && <UnblockDialog name={name} path={opened.path} onClose={close} />}
      {opened?.action === "credit" && <EditDialog kind={creditFor(opened.of)} of={null} onClose={close} />}
    </>
  );
}
