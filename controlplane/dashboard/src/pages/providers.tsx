import { useMutation } from "@tanstack/react-query";
import { useState } from "react";

import { post, type Answer, type ApiError } from "../api/client";
import { useHealth, usePolicy } from "../api/hooks";
import { lastHours } from "../api/range";
import type { PoolServer, ProviderStatus, TestProviderResponse, TestedKey, UsageGroup } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Badge, Empty, Skeleton, Trouble } from "../components/basics";
import { Menu, type MenuItem } from "../components/menu";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { PageHead } from "../components/shell";
import { Cut, Search, Table, type Column } from "../components/table";
import { toast } from "../components/toast";
import { explanationOf, rankOf, titleOf, VerdictBadge } from "../components/verdict";
import { compact, millis, percent, spent } from "../format";
import { Warnings } from "../keys/written";
import { DeleteDialog, EditDialog } from "../policy/dialogs";
import { InFileMark } from "../policy/infile";
import { kKinds, type Entity } from "../policy/kinds";
import { PolicyWarnings } from "../policy/warnings";
import { useParam } from "../router";
import { useProviderHealth } from "../traffic/api";
import { Missing } from "../traffic/missing";
import { ProviderTabs } from "../traffic/tabs";
import { Whereto } from "../traffic/whereto";
import { useUsage } from "../usage/api";
import { requestsOf } from "../usage/behind";

const kKeys = [["providers"], ["usage"], ["cluster"]];
const kHours = 24;
const kFaultsShown = ["provider_unreachable", "provider_differs"];
const kKind = kKinds.find((kind) => kind.path === "providers")!;

type Opened = { action: "try" | "add" } | { action: "edit" | "delete"; of: Entity } | null;

interface Row extends ProviderStatus {
  usage: UsageGroup | undefined;
  stored: Entity | undefined;
  listed_models: unknown;
}

function notesOf({ problems, verdict, only_on = [] }: Row): string[] {
  const onlyOn = only_on.length === 0 ? "" : `Only in the settings of ${only_on.join(", ")}.`;
  return [...problems, explanationOf(verdict), onlyOn].filter(Boolean);
}

const modelsOf = ({ discovered_models, listed_models }: Row) => (Array.isArray(listed_models) && listed_models.length) || discovered_models;
const used = (of: (usage: UsageGroup) => number) => (row: Row) => (row.usage === undefined ? 0 : of(row.usage));

// A cluster has few providers, so this list is sorted here.
const kColumns: Column<Row>[] = [
  {
    title: "Name",
    sort: "name",
    value: (row) => row.name,
    cell: (row) => (
      <>
        <span className="cell-cut name">{row.name}</span>
        <InFileMark kind="Provider" name={row.name} />
      </>
    ),
  },
  {
    title: "Health",
    sort: "health",
    value: (row) => rankOf(row.verdict),
    cell: (row) => (
      <>
        <VerdictBadge of={row.verdict} />
        {notesOf(row).map((note) => (
          <div key={note} className="note">
            {note}
          </div>
        ))}
      </>
    ),
  },
  { title: "Attempts", sort: "attempts", number: true, roomy: true, value: used((usage) => usage.attempts), cell: ({ usage }) => compact(usage?.attempts ?? 0) },
  { title: "Failed", sort: "failed", number: true, value: used((usage) => usage.failed_attempts / Math.max(1, usage.attempts)), cell: ({ usage }) => percent(usage?.failed_attempts ?? 0, usage?.attempts ?? 0) },
  { title: "p95", sort: "latency", number: true, roomy: true, value: used((usage) => usage.latency_p95_ms), cell: ({ usage }) => (usage?.latency_p95_ms ? millis(usage.latency_p95_ms) : "–") },
  { title: "First token", sort: "first", number: true, roomy: true, value: (row) => row.answers_after_ms ?? 0, cell: ({ answers_after_ms: ms }) => (ms ? millis(ms) : "–") },
  { title: "Cost", sort: "cost", number: true, roomy: true, value: used((usage) => usage.cost_usd), cell: ({ usage }) => spent(usage ?? { cost_usd: 0, unpriced: 0 }) },
  { title: "Models", sort: "models", number: true, roomy: true, value: modelsOf, cell: (row) => modelsOf(row) || "–" },
  { title: "Keys", sort: "keys", number: true, roomy: true, value: (row) => row.credentials, cell: (row) => row.credentials },
  { title: "Type", roomy: true, cell: ({ stored }) => <Cut text={stored === undefined ? "from settings" : String(stored.type)} /> },
];

interface ServerRow extends PoolServer {
  provider: string;
}

const kServerColumns: Column<ServerRow>[] = [
  { title: "Server", sort: "server", value: (row) => row.address, cell: (row) => <span className="cell-cut name">{row.address}</span> },
  { title: "Provider", sort: "provider", value: (row) => row.provider, cell: (row) => <Cut text={row.provider} /> },
  {
    title: "State",
    sort: "state",
    value: (row) => rankOf(row.verdict),
    cell: ({ verdict, nodes }) => (
      <>
        <VerdictBadge of={verdict} />
        {nodes.length > 0 && <div className="note">{`Seen by ${nodes.join(", ")}. ${explanationOf(verdict)}`}</div>}
      </>
    ),
  },
  { title: "Running", number: true, roomy: true, cell: (row) => compact(row.running_requests) },
  { title: "First token", number: true, roomy: true, cell: ({ first_token_ms: ms }) => (ms ? millis(ms) : "–") },
];

function PoolServers({ of }: { of: Row[] }) {
  const [sort, setSort] = useState("state");
  const rows = of.flatMap(({ name, servers }) => servers.map((server): ServerRow => ({ ...server, provider: name })));
  if (rows.length === 0) {
    return null;
  }
  return (
    <>
      <div className="section-head below">
        <h2>Servers of pools</h2>
      </div>
      <div className="card">
        <Table label="Servers of pools" columns={kServerColumns} rows={rows} id={(row) => `${row.provider} ${row.address}`} mark={(row) => ({ "data-server": row.address })} sort={sort} setSort={setSort} />
      </div>
    </>
  );
}

function Tested({ keys }: { keys: TestedKey[] }) {
  return (
    <div className="small-text">
      {keys.map((key) => (
        <div key={key.id}>
          <Badge tone={key.problem === "" ? "ok" : key.untested === true ? "info" : "bad"}>
            {key.problem === "" ? "It responds" : key.untested === true ? "Not tested" : "It does not work"}
          </Badge>{" "}
          <span className="wrap-any">
            {key.id === "" ? "" : `Key ${key.id}: `}
            {key.problem === "" ? `accepted after ${millis(key.took_ms)}, ${key.models} models` : key.problem}
          </span>
        </div>
      ))}
    </div>
  );
}

export default function Providers() {
  const refresh = useRefresh();
  const status = useProviderHealth(refresh);
  const usage = useUsage({ group_by: "provider", with_attempts: "true" }, lastHours(kHours), refresh);
  const faults = (useHealth(refresh).data?.data.faults ?? []).filter(({ code }) => kFaultsShown.includes(code)).map(({ reason }) => reason);
  const [search, setSearch] = useParam("q", "");
  const [sort, setSort] = useParam("sort", "health");
  const stored = (usePolicy("providers").data?.data.providers ?? []) as Entity[];
  const [opened, setOpened] = useState<Opened>(null);
  const providers = (status.data?.data.providers ?? []).map(
    (provider): Row => ({
      ...provider,
      usage: usage.data?.data.groups.find(({ group }) => group === provider.name),
      stored: stored.find((entity) => entity.name === provider.name && entity.source !== "environment"),
      listed_models: stored.find((entity) => entity.name === provider.name)?.models,
    }),
  );
  const rows = providers.filter((row) => `${row.name} ${String(row.stored?.type ?? "")} ${titleOf(row.verdict)}`.toLowerCase().includes(search.trim().toLowerCase()));
  const test = useMutation<Answer<TestProviderResponse>, ApiError, string>({
    mutationFn: (name) => post(`providers/${encodeURIComponent(name)}/test`),
    onMutate: (name) => toast(`Testing ${name}…`, null, true),
    onSuccess: ({ data }, name) => toast(`Tested ${name}`, <Tested keys={data.keys} />, true),
    onError: (error, name) => toast(`${name} was not tested`, <Trouble error={error} />, true),
  });
  const itemsOf = ({ name, enabled, stored: of }: Row): MenuItem[] => [
    ...(enabled ? [{ label: "Test", needs: "operate" as const, run: () => test.mutate(name) }] : []),
    ...(of === undefined ? [] : [{ label: "Edit…", needs: "write" as const, run: () => setOpened({ action: "edit", of }) }]),
    { label: "Models", to: `/models?q=${encodeURIComponent(`${name}/`)}` },
    { label: "Requests", to: requestsOf({ provider: name }, lastHours(kHours)) },
    { label: "Failed requests", to: requestsOf({ provider: name }, lastHours(kHours), "failed") },
    ...(of === undefined ? [] : [{ label: "Delete…", needs: "write" as const, danger: true, run: () => setOpened({ action: "delete", of }) }]),
  ];
  const close = () => setOpened(null);
  return (
    <>
      <PageHead title="Providers" about="Health on all nodes now, and attempts of the last 24 hours, including retries and fallbacks.">
        <RefreshBar refresh={refresh} query={status} keys={kKeys} />
      </PageHead>
      <ProviderTabs current="/providers" />
      <StaleNotice refresh={refresh} query={status} />
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search providers" of={{ search, setSearch }} />
          <button type="button" onClick={() => setOpened({ action: "try" })}>
            Where would a request go?
          </button>
        </div>
        <ActionButton needs="write" className="primary" onClick={() => setOpened({ action: "add" })}>
          Add a provider…
        </ActionButton>
      </div>
      <PolicyWarnings />
      {faults.length > 0 && <Warnings of={faults} />}
      <Missing nodes={status.data?.data.nodes ?? []} what="Their provider health is not shown." />
      {status.data === undefined ? (
        status.error === null ? (
          <Skeleton label="Loading providers" rows={6} />
        ) : (
          <Trouble error={status.error} retry={() => void status.refetch()} />
        )
      ) : (
        <div className="card">
          {rows.length === 0 ? (
            <Empty title={providers.length === 0 ? "No providers yet" : "No matches"}>
              <p>{providers.length === 0 ? "Add one, and clients can use its models." : "Change the search to see the others."}</p>
            </Empty>
          ) : (
            <Table label="Providers" columns={kColumns} rows={rows} id={(row) => row.name} mark={(row) => ({ "data-provider": row.name })} menu={(row) => <Menu of={row.name} items={itemsOf(row)} />} sort={sort} setSort={setSort} />
          )}
        </div>
      )}
      <PoolServers of={rows} />
      {opened?.action === "try" && <Whereto onClose={close} />}
      {opened?.action === "add" && <EditDialog kind={kKind} of={null} onClose={close} />}
      {opened?.action === "edit" && <EditDialog kind={kKind} of={opened.of} onClose={close} />}
      {opened?.action === "delete" && <DeleteDialog kind={kKind} of={opened.of} onClose={close} />}
    </>
  );
}
