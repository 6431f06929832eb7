// Admin tokens: who may administer what.
import { useState } from "react";

import { ApiError, get } from "../api/client";
import { useList } from "../api/list";
import type { AdminToken, ListAdminTokensResponse } from "../api/responses.gen";
import type { Written } from "../api/types";
import { ActionButton } from "../components/action";
import { Badge, Field, Time } from "../components/basics";
import { Menu } from "../components/menu";
import { OverlapField } from "../components/overlap";
import { PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { FormDialog } from "../forms/dialog";
import { kWait } from "../forms/edits";
import { NewSecret } from "../keys/result";
import type { ReviewedRequest } from "../plans/review";
import { useSession } from "../session";
import { AccessTabs } from "../traffic/tabs";

type Opened = { action: "create" } | { action: "rotate" | "revoke" | "owner"; of: AdminToken } | null;

const kRoles: Record<string, string> = {
  viewer: "viewer: reads everything",
  deployer: "deployer: applies and undoes policy, for a pipeline",
  operator: "operator: also nodes, failover and backups",
  team: "team: the keys and limits of one user path",
  admin: "admin: everything",
};
const kDays: Record<string, number> = { "In 30 days": 30, "In 90 days": 90, "In 1 year": 365, Never: 0 };

function tokenOf(form: FormData): object {
  const text = (name: string): string => String(form.get(name) ?? "").trim();
  const days = kDays[text("life")] ?? 0;
  return { name: text("name"), role: text("role"), user_path: text("path"), ...(text("owner") !== "" && { owner: text("owner") }), ...(days > 0 && { expires_at: new Date(Date.now() + days * 86_400_000).toISOString() }) };
}

const showingToken = (title: string, onClose: () => void) => ({ title, show: (written: Written) => <NewSecret of="token" written={written} onClose={onClose} /> });

const OwnerField = ({ owner = "" }: { owner?: string }) => (
  <Field label="Owner" hint="A block of this person in the whole cluster stops the token.">
    {(id, hint) => <input id={id} name="owner" autoComplete="off" placeholder="ann@example.com" defaultValue={owner} aria-describedby={hint} />}
  </Field>
);

function CreateToken({ onClose }: { onClose: () => void }) {
  const [role, setRole] = useState("viewer");
  return (
    <FormDialog
      title="Create an admin token"
      action="Create token"
      request={(form) => ({ method: "POST", path: `admin-tokens?${kWait}`, body: tokenOf(form), unplanned: true })}
      done={showingToken("Token created", onClose)}
      ifRepeated="Close this dialog, and rotate the token to get a secret."
      onClose={onClose}
      labels={{ name: "Name", user_path: "User path", owner: "Owner" }}
    >
      <Field label="Name" hint="The person or program, as shown in the audit log">
        {(id, hint) => <input id={id} name="name" required maxLength={128} autoComplete="off" aria-describedby={hint} />}
      </Field>
      <Field label="Role">
        {(id) => (
          <select id={id} name="role" value={role} onChange={(event) => setRole(event.target.value)}>
            {Object.entries(kRoles).map(([name, label]) => (
              <option key={name} value={name}>
                {label}
              </option>
            ))}
          </select>
        )}
      </Field>
      {role === "team" && <Field label="User path">{(id) => <input id={id} name="path" required placeholder="/team" autoComplete="off" />}</Field>}
      <OwnerField />
      <Field label="Expires">
        {(id) => (
          <select id={id} name="life">
            {Object.keys(kDays).map((life) => (
              <option key={life}>{life}</option>
            ))}
          </select>
        )}
      </Field>
    </FormDialog>
  );
}

const pathOf = (token: AdminToken): string => `admin-tokens/${encodeURIComponent(token.id)}`;

function RotateToken({ of, onClose }: { of: AdminToken; onClose: () => void }) {
  const [overlap, setOverlap] = useState(0);
  return (
    <FormDialog
      title={`Rotate ${of.name}?`}
      action="Rotate"
      request={() => ({ method: "POST", path: `${pathOf(of)}/rotate?${kWait}`, body: { overlap_seconds: overlap, replaces: of.redacted_value }, unplanned: true })}
      done={showingToken("Token rotated", onClose)}
      ifRepeated="Its secret cannot be shown again, so close this dialog and rotate the token once more."
      onClose={onClose}
    >
      <p>A new secret replaces the old one. Name and role stay.</p>
      <OverlapField seconds={overlap} onChange={setOverlap} />
    </FormDialog>
  );
}

function ChangeOwner({ of, onClose }: { of: AdminToken; onClose: () => void }) {
  const request = async (form: FormData): Promise<ReviewedRequest> => {
    const owner = String(form.get("owner")).trim();
    const { data: stored, node } = await get<AdminToken>(pathOf(of));
    if (stored.owner !== of.owner && stored.owner !== owner) throw new ApiError(412, "", `Its owner is now ${stored.owner || "nobody"}. Close this dialog and look again.`, node);
    return { method: "PATCH", path: `${pathOf(of)}?${kWait}`, body: { owner }, unplanned: true };
  };
  return (
    <FormDialog title={`Owner of ${of.name}`} action="Save" request={request} done={`${of.name} is saved`} onClose={onClose} labels={{ owner: "Owner" }}>
      <OwnerField owner={of.owner} />
    </FormDialog>
  );
}

function RevokeToken({ of, onClose }: { of: AdminToken; onClose: () => void }) {
  return (
    <FormDialog title={`Revoke ${of.name}?`} action="Revoke" request={() => ({ method: "DELETE", path: `${pathOf(of)}?${kWait}`, unplanned: true })} done={`${of.name} is revoked`} onClose={onClose} danger>
      <p>Every node rejects it, and its sessions here end. This cannot be undone.</p>
    </FormDialog>
  );
}

const kColumns: Column<AdminToken>[] = [
  { title: "Name", sort: "name", cell: (token) => <span className="cell-cut name">{token.name}</span> },
  { title: "Role", sort: "role", cell: (token) => <Badge tone="info">{token.role}</Badge> },
  { title: "User path", sort: "user_path", roomy: true, cell: (token) => <Cut text={token.user_path} /> },
  { title: "Owner", sort: "owner", roomy: true, cell: (token) => <Cut text={token.owner ?? ""} /> },
  { title: "Last used", sort: "last_used_at", latestFirst: true, roomy: true, cell: (token) => <Time at={token.last_used_at ?? null} missing="–" /> },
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
        { label: "Change the owner…", needs: "access", run: () => setOpened({ action: "owner", of }) },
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
      <AccessTabs current="/access" />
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
      {opened?.action === "owner" && <ChangeOwner of={opened.of} onClose={close} />}
      {opened?.action === "rotate" && <RotateToken of={opened.of} onClose={close} />}
      {opened?.action === "revoke" && <RevokeToken of={opened.of} onClose={close} />}
    </>
  );
}
