import { useMutation } from "@tanstack/react-query";
import { useState } from "react";

import { get, type ApiError } from "../api/client";
import { useList } from "../api/list";
import { monthRange } from "../api/range";
import type { KeyUsage, ListKeyUsageResponse } from "../api/responses.gen";
import type { AuthKey } from "../api/types";
import { ActionButton } from "../components/action";
import { Time, Trouble } from "../components/basics";
import { Menu, type MenuItem } from "../components/menu";
import { Link, PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { compact } from "../format";
import { ChangeDialog, CreateDialog, DeleteKeyDialog, RevokeDialog, RotateDialog } from "../keys/dialogs";
import { FindDialog, isSecret } from "../keys/find";
import type { Budget } from "../keys/form";
import { badgeOf, kStates } from "../keys/listed";
import { useNarrow } from "../media";
import { pageOf } from "../people/api";
import { readBudgets } from "../policy/budgets";
import { InFileMark } from "../policy/infile";
import { PolicyWarnings } from "../policy/warnings";
import { pushParams, useParam } from "../router";
import { Missing } from "../traffic/missing";
import { chartsOf, requestsOf } from "../usage/behind";
import { KeyAddresses } from "../usage/breakdown";
import { BudgetCell, spendCell } from "../usage/budget";

type Opened = { kind: "create" } | { kind: "rotate" | "revoke" | "delete" | "addresses"; key: KeyUsage } | { kind: "change"; key: AuthKey; budget: Budget | undefined } | null;

const columnsOf = (narrow: boolean): Column<KeyUsage>[] => [
  {
    title: "Name",
    sort: "name",
    cell: (key) => (
      <>
        <span className="cell-cut name" title={[key.name, key.description, key.redacted_value].filter(Boolean).join("\n")}>
          {key.name || key.id}
        </span>
        <InFileMark kind="AuthKey" name={key.id} />
        {narrow && key.state !== "active" && badgeOf(key)}
      </>
    ),
  },
  { title: "Team or user", sort: "user_path", roomy: true, cell: (key) => <Cut text={key.user_path} /> },
  {
    title: "Owner",
    sort: "owner",
    roomy: true,
    cell: ({ owner = "" }) =>
      owner !== "" && (
        <Link to={pageOf(owner)} className="cell-cut">
          {owner}
        </Link>
      ),
  },
  {
    title: "State",
    sort: "state",
    roomy: true,
    cell: (key) => (
      <>
        {!narrow && badgeOf(key)}
        {key.state === "active" && key.expires_at !== null && (
          <span className="muted small-text">
            {" "}
            expires <Time at={key.expires_at} />
          </span>
        )}
      </>
    ),
  },
  { title: "This month", sort: "cost_nano_usd", number: true, cell: spendCell },
  { title: "Requests", sort: "requests", number: true, wide: true, cell: (key) => compact(key.requests) },
  { title: "Budget", sort: "budget.used", latestFirst: true, cell: (key) => <BudgetCell of={key.budget} shared={hasTeamBudget(key)} /> },
  { title: "Last use", sort: "last_used_at", latestFirst: true, roomy: true, cell: (key) => <Time at={key.last_used_at} missing="–" /> },
  { title: "Created", sort: "created_at", latestFirst: true, roomy: true, cell: (key) => <Time at={key.created_at} missing="–" /> },
];

// A budget below the key's path is that of one person.
function hasTeamBudget({ budget, user_path }: KeyUsage): boolean {
  return budget?.auth_key_id === "" && budget.user_path.replace(/\/\*$/, "").length <= user_path.length;
}

// The list has only a part of each key, and the form needs all of it.
async function readForChange({ id }: KeyUsage): Promise<Opened> {
  const [key, budgets] = await Promise.all([get<AuthKey>(`auth-keys/${encodeURIComponent(id)}`), readBudgets(`key:${id}`)]);
  return { kind: "change", key: key.data, budget: budgets[0] };
}

export default function KeysPage() {
  const [show, setShow] = useParam("show", "all");
  const [path, setPath] = useParam("path", "");
  const [opened, setOpened] = useState<Opened>(null);
  const [finding, setFinding] = useState<string | null>(null);
  const narrow = useNarrow();
  const list = useList<ListKeyUsageResponse>("usage/keys", { key: ["keys"], sort: "-created_at", parameters: { state: show in kStates || show === "not_revoked" ? show : "", user_path: path } });
  const change = useMutation<Opened, ApiError, KeyUsage>({ mutationFn: readForChange, onSuccess: setOpened });
  const close = () => setOpened(null);
  const itemsOf = (key: KeyUsage): MenuItem[] => {
    const id = encodeURIComponent(key.id);
    const write = { needs: "write", team: true } as const;
    const counted = { auth_key_id: key.id, user_path: path }; // On the path of a person, the row has only their share.
    const links: MenuItem[] = [
      { label: "Spend", to: chartsOf(counted, monthRange(0)) },
      { label: "Requests", to: requestsOf(counted, monthRange(0)) },
      { label: "What it can reach", to: `/grants?by=auth_key_id&of=${id}` },
      { label: "Client addresses", run: () => setOpened({ kind: "addresses", key }) },
    ];
    if (key.state === "revoked") return [...links, { label: "Delete…", ...write, danger: true, run: () => setOpened({ kind: "delete", key }) }];
    return [
      { label: "Edit…", ...write, run: () => change.mutate(key) },
      { label: "Rotate…", ...write, run: () => setOpened({ kind: "rotate", key }) },
      ...links,
      { label: "Limits", to: `/limits?key=${id}` },
      { label: "Revoke…", ...write, danger: true, run: () => setOpened({ kind: "revoke", key }) },
    ];
  };
  return (
    <>
      <PageHead title="API keys" about="Keys that clients use to call the gateway. Changes to keys apply to all nodes.">
        <ActionButton needs="write" team className="primary" onClick={() => setOpened({ kind: "create" })}>
          Create key
        </ActionButton>
      </PageHead>
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search keys" of={{ search: list.search, setSearch: (text) => (isSecret(text) ? setFinding(text.trim()) : list.setSearch(text)) }} />
          <select aria-label="Show" value={show} onChange={(event) => setShow(event.target.value)}>
            <option value="all">All states</option>
            <option value="not_revoked">Not revoked</option>
            {Object.entries(kStates).map(([state, { text }]) => (
              <option key={state} value={state}>
                {text}
              </option>
            ))}
          </select>
          {path !== "" && (
            <button type="button" onClick={() => setPath("", true)} title="Show every team again">
              Team {path} ✕
            </button>
          )}
        </div>
        <button type="button" onClick={() => setFinding("")}>
          Find by secret…
        </button>
      </div>
      <PolicyWarnings />
      <Missing nodes={list.query.data?.data.nodes ?? []} />
      {change.error !== null && <Trouble error={change.error} />}
      <ListTable
        list={list}
        label="Keys"
        columns={columnsOf(narrow)}
        rows={list.query.data?.data.keys ?? []}
        id={(key) => key.id}
        mark={(key) => ({ "data-key": key.name })}
        menu={(key) => <Menu of={key.name || key.id} items={itemsOf(key)} />}
        empty={show === "all" && path === "" ? { title: "No keys yet", text: "Create one, and clients can call this gateway with it." } : { title: "No matching keys", text: "Change the filter to see the others." }}
      />
      {opened?.kind === "create" && <CreateDialog path={path} onClose={close} />}
      {finding !== null && <FindDialog secret={finding} onFound={(id) => pushParams({ q: id, show: "", path: "" })} onClose={() => setFinding(null)} />}
      {opened?.kind === "addresses" && <KeyAddresses id={opened.key.id} name={opened.key.name} onClose={close} />}
      {opened?.kind === "rotate" && <RotateDialog of={opened.key} onClose={close} />}
      {opened?.kind === "change" && <ChangeDialog of={opened.key} budget={opened.budget} onClose={close} />}
      {opened?.kind === "delete" && <DeleteKeyDialog of={opened.key} onClose={close} />}
      {opened?.kind === "revoke" && <RevokeDialog of={opened.key} onClose={close} />}
    </>
  );
}
