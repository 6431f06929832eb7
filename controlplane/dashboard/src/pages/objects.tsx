// The files, batches and other objects at providers whose owner is recorded, and their assignment to a team.
import { useState, type ReactNode } from "react";

import { ApiError, get } from "../api/client";
import { usePolicy } from "../api/hooks";
import { useList } from "../api/list";
import type { AssignObjectsResponse, ListObjectsResponse, OwnedObject } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Chip, Field } from "../components/basics";
import { Menu } from "../components/menu";
import { PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { count } from "../format";
import { FormDialog } from "../forms/dialog";
import { kWait } from "../forms/edits";
import { queryOf } from "../traffic/api";
import { ProviderTabs } from "../traffic/tabs";

const kLabels = { ids: "Ids", provider: "Provider", user_path: "Team" };

const kColumns: Column<OwnedObject>[] = [
  {
    title: "Id",
    sort: "id",
    cell: ({ id, tuned_model }) => (
      <span className="names">
        <Cut wide text={id} />
        {tuned_model && <Chip>tuned model</Chip>}
      </span>
    ),
  },
  { title: "Provider", sort: "provider", roomy: true, cell: ({ provider }) => <Cut text={provider} /> },
  {
    title: "Owner",
    sort: "user_path",
    cell: ({ user_path, personal }) => (
      <span className="names">
        <Cut text={user_path === "/" ? "Keys without a team" : user_path} />
        {personal && <Chip>personal</Chip>}
      </span>
    ),
  },
];

function requestOf(form: FormData): object {
  const text = (name: string): string => String(form.get(name) ?? "").trim();
  return { provider: text("provider"), ids: text("ids").split(/[\s,]+/).filter(Boolean), user_path: text("user_path"), force: form.has("force"), tuned_models: form.has("tuned_models") };
}

// The call has no condition, and the form takes the object from any owner.
async function checkOwner(seen: OwnedObject, wanted: string): Promise<void> {
  const { data, node } = await get<ListObjectsResponse>(`objects?${queryOf({ search: seen.id })}`);
  const owner = data.objects.find(({ provider, id }) => provider === seen.provider && id === seen.id)?.user_path ?? seen.user_path;
  if (owner !== seen.user_path && owner !== wanted) throw new ApiError(412, "precondition_failed", `The object now belongs to ${owner}, so nothing was saved.`, node);
}

// `of`: the object that changes its owner; null: the ids are typed.
function AssignDialog({ of, onClose }: { of: OwnedObject | null; onClose: () => void }): ReactNode {
  const stored = (usePolicy("providers").data?.data.providers ?? []) as { name: string }[];
  const providers = of === null ? [...new Set(stored.map(({ name }) => name))] : [of.provider];
  const request = async (form: FormData) => {
    if (of !== null) await checkOwner(of, String(form.get("user_path")).trim());
    return { method: "POST", path: `objects/assign?${kWait}`, body: requestOf(form), unplanned: true };
  };
  const done = ({ assigned, unchanged }: AssignObjectsResponse): string => `Objects assigned: ${count(assigned)}${unchanged > 0 ? `; the team already had ${count(unchanged)}` : ""}`;
  return (
    <FormDialog title="Assign objects to a team" action="Assign" request={request} done={done} onClose={onClose} labels={kLabels}>
      <Field label={kLabels.user_path} hint="Its keys can then list, change and delete the objects. / stands for the keys without a team.">
        {(id, hint) => <input id={id} name="user_path" required autoComplete="off" placeholder="/sales" aria-describedby={hint} />}
      </Field>
      <Field label={kLabels.provider}>
        {(id) => (
          <select id={id} name="provider" required>
            {providers.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        )}
      </Field>
      <Field label={kLabels.ids} hint="As the provider writes them, one on each line. Either all of them are assigned, or none.">
        {(id, hint) => <textarea id={id} name="ids" className="mono" rows={4} required spellCheck={false} defaultValue={of?.id} aria-describedby={hint} />}
      </Field>
      <label className="check">
        <input type="checkbox" name="tuned_models" defaultChecked={of?.tuned_model} /> These are tuned models
      </label>
      <label className="check">
        <input type="checkbox" name="force" defaultChecked={of !== null} /> Take them from their present owner
      </label>
    </FormDialog>
  );
}

export default function Objects(): ReactNode {
  const [assigning, setAssigning] = useState<{ of: OwnedObject | null } | null>(null);
  const list = useList<ListObjectsResponse>("objects", { key: ["objects"], sort: "id" });
  return (
    <>
      <PageHead title="Providers" about="Files, batches and other objects at providers, with the team or person that owns each.">
        <ActionButton needs="write" className="primary" onClick={() => setAssigning({ of: null })}>
          Assign objects…
        </ActionButton>
      </PageHead>
      <ProviderTabs current="/objects" />
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search objects" of={list} />
        </div>
      </div>
      <ListTable
        list={list}
        label="Stored objects"
        columns={kColumns}
        rows={list.query.data?.data.objects ?? []}
        id={({ provider, id }) => `${provider} ${id}`}
        mark={({ id }) => ({ "data-object": id })}
        menu={(of) => <Menu of={of.id} items={[{ label: "Assign to a team…", needs: "write", run: () => setAssigning({ of }) }]} />}
        empty={{ title: "No stored objects yet", text: "An object that a client creates through Aurora appears here. Assign those from before Aurora to their teams." }}
      />
      {assigning !== null && <AssignDialog of={assigning.of} onClose={() => setAssigning(null)} />}
    </>
  );
}
