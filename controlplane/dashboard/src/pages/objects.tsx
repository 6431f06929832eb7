// The files, batches and other objects at providers whose owner is recorded, and their assignment to a team.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent, type ReactNode } from "react";

import { post, type ApiError } from "../api/client";
import { usePolicy } from "../api/hooks";
import { useList } from "../api/list";
import type { AssignObjectsResponse, ListObjectsResponse, OwnedObject } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Chip, Field, Trouble } from "../components/basics";
import { CancelButton, Dialog } from "../components/dialog";
import { Menu } from "../components/menu";
import { PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { count } from "../format";
import { toastWritten } from "../keys/written";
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

// `of`: the object that changes its owner; null: the ids are typed.
function AssignDialog({ of, onClose }: { of: OwnedObject | null; onClose: () => void }): ReactNode {
  const queries = useQueryClient();
  const stored = (usePolicy("providers").data?.data.providers ?? []) as { name: string }[];
  const providers = of === null ? [...new Set(stored.map(({ name }) => name))] : [of.provider];
  const assign = useMutation<AssignObjectsResponse, ApiError, object>({
    mutationFn: async (request) => (await post<AssignObjectsResponse>("objects/assign?wait=all&timeout_ms=3000", request)).data,
    onSuccess: (written) => {
      toastWritten(`Objects assigned: ${count(written.assigned)}${written.unchanged > 0 ? `; the team already had ${count(written.unchanged)}` : ""}`, written);
      void queries.invalidateQueries({ queryKey: ["objects"] });
      onClose();
    },
  });
  const submit = (event: FormEvent<HTMLFormElement>): void => {
    event.preventDefault();
    if (!assign.isPending) assign.mutate(requestOf(new FormData(event.currentTarget)));
  };
  return (
    <Dialog title="Assign objects to a team" onClose={onClose} sticky={assign.isPending}>
      <form className="fields" onSubmit={submit}>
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
        {assign.error !== null && <Trouble error={assign.error} labels={kLabels} />}
        <div className="dialog-actions">
          <CancelButton />
          <button type="submit" className="primary" disabled={assign.isPending}>
            {assign.isPending ? "Waiting for the nodes…" : "Assign"}
          </button>
        </div>
      </form>
    </Dialog>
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
