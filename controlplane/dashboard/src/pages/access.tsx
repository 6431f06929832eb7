// Admin tokens: who may administer what.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent } from "react";

import { call, type Answer, type ApiError } from "../api/client";
import { useList } from "../api/list";
import type { AdminToken, ListAdminTokensResponse } from "../api/responses.gen";
import type { Written } from "../api/types";
import { ActionButton } from "../components/action";
import { Badge, Dialog, Field, Time, Trouble } from "../components/basics";
import { Menu } from "../components/menu";
import { OverlapField } from "../components/overlap";
import { PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { Actions, Done } from "../keys/result";
import { useSession } from "../session";

type Opened = { action: "create" } | { action: "rotate" | "revoke"; of: AdminToken } | null;

const kWait = "wait=all&timeout_ms=3000";
const kRoles: Record<string, string> = {
  viewer: "viewer: reads everything",
  deployer: "deployer: applies and undoes policy, for a pipeline",
  operator: "operator: also nodes, failover and backups",
  team: "team: the keys and limits of one user path",
  admin: "admin: everything",
};
const kDays: Record<string, number> = { "In 30 days": 30, "In 90 days": 90, "In 1 year": 365, Never: 0 };

function useWrite(method: string, path: string) {
  const queries = useQueryClient();
  return useMutation<Answer<Written>, ApiError, unknown>({
    mutationFn: (body) => call<Written>(method, `${path}?${kWait}`, body),
    gcTime: 0,
    onSuccess: () => queries.invalidateQueries({ queryKey: ["admin-tokens"] }),
  });
}

function CreateToken({ onClose }: { onClose: () => void }) {
  const [role, setRole] = useState("viewer");
  const run = useWrite("POST", "admin-tokens");
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const days = kDays[String(form.get("life"))] ?? 0;
    run.mutate({
      name: String(form.get("name")).trim(),
      role,
      ...(role === "team" && { user_path: String(form.get("path")).trim() }),
      ...(days > 0 && { expires_at: new Date(Date.now() + days * 86_400_000).toISOString() }),
    });
  };
  return (
    <Dialog title={run.isSuccess ? "Token created" : "Create an admin token"} onClose={onClose} sticky={run.isSuccess || run.isPending}>
      {run.isSuccess ? (
        <Done written={run.data.data} onClose={onClose} />
      ) : (
        <form className="fields" onSubmit={submit}>
          <Field label="Name" hint="The person or program, as shown in the audit log">
            {(id, hint) => <input id={id} name="name" required maxLength={128} autoComplete="off" aria-describedby={hint} />}
          </Field>
          <Field label="Role">
            {(id) => (
              <select id={id} value={role} onChange={(event) => setRole(event.target.value)}>
                {Object.entries(kRoles).map(([name, label]) => (
                  <option key={name} value={name}>
                    {label}
                  </option>
                ))}
              </select>
            )}
          </Field>
          {role === "team" && <Field label="User path">{(id) => <input id={id} name="path" required placeholder="/team" autoComplete="off" />}</Field>}
          <Field label="Expires">
            {(id) => (
              <select id={id} name="life">
                {Object.keys(kDays).map((life) => (
                  <option key={life}>{life}</option>
                ))}
              </select>
            )}
          </Field>
          {run.error !== null && <Trouble error={run.error} />}
          <Actions onClose={onClose} busy={run.isPending} action="Create token" />
        </form>
      )}
    </Dialog>
  );
}

function ChangeToken({ action, of, onClose }: { action: "rotate" | "revoke"; of: AdminToken; onClose: () => void }) {
  const path = `admin-tokens/${encodeURIComponent(of.id)}`;
  const rotates = action === "rotate";
  const [overlap, setOverlap] = useState(0);
  const run = useWrite(rotates ? "POST" : "DELETE", rotates ? `${path}/rotate` : path);
  const title = rotates ? `Rotate ${of.name}?` : `Revoke ${of.name}?`;
  return (
    <Dialog title={run.isSuccess && rotates ? "Token rotated" : title} onClose={onClose} sticky={run.isSuccess || run.isPending}>
      {run.isSuccess ? (
        <Done written={run.data.data} what={`${of.name} is revoked`} onClose={onClose} />
      ) : (
        <form
          className="fields"
          onSubmit={(event) => {
            event.preventDefault();
            run.mutate(rotates ? { overlap_seconds: overlap } : undefined);
          }}
        >
          <p>{rotates ? "A new secret replaces the old one. Name and role stay." : "Every node rejects it, and its sessions here end. This cannot be undone."}</p>
          {rotates && <OverlapField seconds={overlap} onChange={setOverlap} />}
          {run.error !== null && <Trouble error={run.error} />}
          <Actions onClose={onClose} busy={run.isPending} action={rotates ? "Rotate" : "Revoke"} danger={!rotates} />
        </form>
      )}
    </Dialog>
  );
}

const kColumns: Column<AdminToken>[] = [
  { title: "Name", sort: "name", cell: (token) => <span className="cell-cut name">{token.name}</span> },
  { title: "Role", sort: "role", cell: (token) => <Badge tone="info">{token.role}</Badge> },
  { title: "User path", sort: "user_path", roomy: true, cell: (token) => <Cut text={token.user_path} /> },
  { title: "Token", roomy: true, cell: (token) => <span className="mono">{token.redacted_value}</span> },
  { title: "Expires", sort: "expires_at", cell: (token) => <Time at={token.expires_at} /> },
];

export default function Access() {
  const { state } = useSession();
  const [opened, setOpened] = useState<Opened>(null);
  const list = useList<ListAdminTokensResponse>("admin-tokens", { key: ["admin-tokens"], sort: "name" });
  const menuOf = (of: AdminToken) => (
    <Menu
      of={of.name}
      items={[
        { label: "Rotate…", needs: "access", run: () => setOpened({ action: "rotate", of }) },
        { label: "Revoke…", needs: "access", danger: true, run: () => setOpened({ action: "revoke", of }) },
      ]}
    />
  );
  const close = () => setOpened(null);
  return (
    <>
      <PageHead title="Access" about={state.kind === "in" && state.name !== "" && state.name !== "dashboard" ? `Admin tokens and roles. You are ${state.name}.` : "Admin tokens and roles."}>
        <ActionButton needs="access" className="primary" onClick={() => setOpened({ action: "create" })}>
          Create…
        </ActionButton>
      </PageHead>
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search tokens" of={list} />
        </div>
      </div>
      <ListTable
        list={list}
        label="Admin tokens"
        columns={kColumns}
        rows={list.query.data?.data.admin_tokens ?? []}
        id={(token) => token.id}
        mark={(token) => ({ "data-token": token.name })}
        menu={menuOf}
        empty={{ title: "No admin tokens yet", text: "Only the master key can sign in. Create a token for each person and program." }}
      />
      {opened?.action === "create" && <CreateToken onClose={close} />}
      {opened !== null && opened.action !== "create" && <ChangeToken action={opened.action} of={opened.of} onClose={close} />}
    </>
  );
}
