// Dialogs to create, change, rotate and revoke a key. A secret is kept only in the dialog that shows it.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent } from "react";

import { post, type Answer, type ApiError } from "../api/client";
import { shownTeam } from "../api/team";
import type { AuthKey, Written, WrittenKey } from "../api/types";
import { writeIfAbsent, writeIfUnchanged } from "../api/unchanged";
import { Dialog, Field, Trouble } from "../components/basics";
import { OverlapField } from "../components/overlap";
import { PreviewButton, writeReviewed } from "../plans/review";
import { InFileNotice } from "../policy/infile";
import { editable, labelsOf } from "../policy/rules";
import { changesOf, draftOf, KeyFields, type Budget, type KeyDraft } from "./form";
import { Actions, Done } from "./result";

const kWait = "wait=all&timeout_ms=3000";

function useWrite<T = unknown>(path: string, write?: (input: T) => Promise<Answer<WrittenKey>>) {
  const queries = useQueryClient();
  return useMutation<Answer<WrittenKey>, ApiError, T>({
    mutationFn: write ?? ((body) => post<WrittenKey>(path, body)),
    gcTime: 0,
    onSettled: () => Promise.all([["keys"], ["teams"], ["people"], ["limits"], ["policy", "budgets"]].map((queryKey) => queries.invalidateQueries({ queryKey }))),
  });
}

// Stores the key's budget, if it is another one. The key is written already, so trouble becomes a warning.
async function withBudget(key: Answer<WrittenKey>, draft: KeyDraft, old: Budget | undefined, preview = false): Promise<Answer<WrittenKey>> {
  const scope = `key:${key.data.id}`;
  const usd = draft.usd;
  const pathOf = (period: string) => `budgets/${encodeURIComponent(`${scope}@${period}`)}?${kWait}`;
  try {
    const writes: Answer<Written>[] = [];
    if (usd !== undefined && (usd !== old?.limit_usd || draft.period !== old.period)) {
      const body = { ...editable("BudgetSpec", old ?? {}), scope, period: draft.period, limit_usd: usd, enabled: true };
      const request = { method: "PUT", path: pathOf(draft.period), body, preview };
      // The key may have another budget for the new period, which this form does not show.
      writes.push(await (draft.period === old?.period ? writeReviewed<Written>(request) : writeIfAbsent<Written>(request)));
    }
    if (old !== undefined && (usd === undefined || draft.period !== old.period)) writes.push(await writeReviewed<Written>({ method: "DELETE", path: pathOf(old.period), preview }));
    const written = writes.at(-1);
    if (written === undefined) return key;
    const changes = [key, ...writes].flatMap((each) => each.changes ?? []);
    const warnings = [...(key.data.warnings ?? []), ...(written.data.warnings ?? [])];
    return { ...key, changes, data: { ...key.data, propagation: written.data.propagation, ...(warnings.length > 0 && { warnings }) } };
  } catch (error) {
    const warnings = [...(key.data.warnings ?? []), `The budget could not be changed: ${(error as ApiError).message}`];
    return { ...key, data: { ...key.data, warnings } };
  }
}

export function CreateDialog({ path, onClose }: { path: string; onClose: () => void }) {
  const [draft, setDraft] = useState(() => draftOf({ user_path: path || shownTeam() }));
  const run = useWrite<KeyDraft>("", async (typed) => withBudget(await post<WrittenKey>(`auth-keys?${kWait}`, typed.key), typed, undefined));
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run.mutate(draft);
  };
  return (
    <Dialog title={run.isSuccess ? "Key created" : "Create an API key"} onClose={onClose} sticky={run.isSuccess || run.isPending}>
      {run.isSuccess ? (
        <Done written={run.data.data} onClose={onClose} />
      ) : (
        <form className="fields" onSubmit={submit}>
          <KeyFields draft={draft} onChange={setDraft} />
          {run.error !== null && <Trouble error={run.error} labels={labelsOf("AuthKeySpec", draft.key)} />}
          <Actions onClose={onClose} busy={run.isPending} action="Create key" />
        </form>
      )}
    </Dialog>
  );
}

export function ChangeDialog({ of, budget, onClose }: { of: AuthKey; budget: Budget | undefined; onClose: () => void }) {
  const [draft, setDraft] = useState(() => draftOf(editable("AuthKeySpec", of), budget));
  const path = `auth-keys/${encodeURIComponent(of.id)}`;
  const run = useWrite<boolean>("", async (preview) => {
    const body = changesOf(draft.key, of);
    const urgent = !preview && body.enabled === false;
    return withBudget(await writeIfUnchanged<WrittenKey>(path, of, { method: "PATCH", path: `${path}?${kWait}`, body, preview, urgent }), draft, budget, preview);
  });
  return (
    <Dialog title={`Edit ${of.name || of.id}`} onClose={onClose} sticky={run.isPending}>
      {run.isSuccess ? (
        <Done written={run.data.data} changes={run.data.changes} what={`Saved ${run.data.data.name}`} onClose={onClose} />
      ) : (
        <form
          className="fields"
          onSubmit={(event) => {
            event.preventDefault();
            run.mutate(false);
          }}
        >
          <InFileNotice kind="AuthKey" name={of.id} />
          <KeyFields draft={draft} onChange={setDraft} />
          {run.error !== null && <Trouble error={run.error} labels={labelsOf("AuthKeySpec", draft.key)} />}
          <Actions onClose={onClose} busy={run.isPending} action="Save">
            <PreviewButton busy={run.isPending} onClick={() => run.mutate(true)} />
          </Actions>
        </form>
      )}
    </Dialog>
  );
}

type Named = Pick<AuthKey, "id" | "name" | "redacted_value">;

export function RotateDialog({ of, onClose }: { of: Named; onClose: () => void }) {
  const [overlap, setOverlap] = useState(0);
  const run = useWrite("", (body) => writeReviewed({ method: "POST", path: `auth-keys/${encodeURIComponent(of.id)}/rotate?${kWait}`, body }));
  return (
    <Dialog title={run.isSuccess ? "Key rotated" : `Rotate ${of.name}`} onClose={onClose} sticky={run.isSuccess || run.isPending}>
      {run.isSuccess ? (
        <Done written={run.data.data} onClose={onClose} />
      ) : (
        <form
          className="fields"
          onSubmit={(event) => {
            event.preventDefault();
            run.mutate({ overlap_seconds: overlap });
          }}
        >
          <InFileNotice kind="AuthKey" name={of.id} />
          <p>
            A new secret replaces <span className="mono">{of.redacted_value}</span>. Name, limits and usage stay.
          </p>
          <OverlapField seconds={overlap} onChange={setOverlap} />
          {run.error !== null && <Trouble error={run.error} />}
          <Actions onClose={onClose} busy={run.isPending} action="Rotate" />
        </form>
      )}
    </Dialog>
  );
}

export function RevokeDialog({ of, onClose }: { of: Named; onClose: () => void }) {
  const [typed, setTyped] = useState("");
  const word = of.name || of.id;
  const run = useWrite(`auth-keys/${encodeURIComponent(of.id)}/deactivate?${kWait}`);
  return (
    <Dialog title={`Revoke ${word}`} onClose={onClose}>
      {run.isSuccess ? (
        <Done written={run.data.data} what={`${word} is revoked`} onClose={onClose} />
      ) : (
        <form
          className="fields"
          onSubmit={(event) => {
            event.preventDefault();
            if (typed === word) run.mutate({});
          }}
        >
          <p>
            <strong>This is final.</strong> The key <span className="mono">{of.redacted_value}</span> stops working on every node, and streams
            that use it are aborted. It cannot be enabled again.
          </p>
          <Field label={`Type ${word} to confirm`}>
            {(id) => (
              <input id={id} value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" spellCheck={false} autoCapitalize="off" />
            )}
          </Field>
          {run.error !== null && <Trouble error={run.error} />}
          <Actions onClose={onClose} busy={run.isPending} disabled={typed !== word} action="Revoke" danger />
        </form>
      )}
    </Dialog>
  );
}
