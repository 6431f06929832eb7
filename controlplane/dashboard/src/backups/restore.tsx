// The restore of a backup: the merge, what it has left as it is, and the offer to make the policy equal to the backup.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent, type ReactNode } from "react";

import type { ApiError } from "../api/client";
import type { Backup, RestoreBackupResponse } from "../api/responses.gen";
import { Field, Sentence, Trouble } from "../components/basics";
import { CancelButton, Dialog } from "../components/dialog";
import { count } from "../format";
import { PropagationResult } from "../keys/written";
import { writeReviewed } from "../plans/review";
import { nodeOf, pathOf, postToNode } from "./api";

const kKeptShown = 50;
const kWord = "restore";

const counted = (n: number, one: string, many: string): string => `${count(n)} ${n === 1 ? one : many}`;

export function Lacks({ of }: { of: Backup }): ReactNode {
  return of.lacks.map((lack) => (
    <p key={lack} className="wrap-any">
      This backup lacks {lack}.
    </p>
  ));
}

// A merge that succeeds may still not bring back what the administrator has come for, so this is said first.
function Outcome({ of: { kept_count: differing } }: { of: RestoreBackupResponse }): ReactNode {
  const isEqual = differing === 0;
  return (
    <div className={`notice tone-${isEqual ? "ok" : "warn"}`} role="status">
      <div>
        <strong>{isEqual ? "The policy is equal to the backup." : "The backup is merged, and newer changes are kept."}</strong> {Boolean(differing) && `${counted(differing ?? 0, "entity still differs", "entities still differ")} from it.`}
      </div>
    </div>
  );
}

function Kept({ of: { kept = [], kept_count: total = 0 } }: { of: RestoreBackupResponse }): ReactNode {
  if (total === 0) return null;
  return (
    <ul className="plain wrap-any" aria-label="Left as they are">
      {kept.slice(0, kKeptShown).map(({ kind, name, action, fields, permanent }) => (
        <li key={kind + name}>
          <strong>{`${kind} ${name}`}</strong> was {action} since{fields.length > 0 && ` (${fields.join(", ")})`}.
          {permanent !== "" && (
            <div className="small-text">
              <Sentence text={`It stays: ${permanent}.`} />
            </div>
          )}
        </li>
      ))}
      {total > kKeptShown && <li>{count(total - kKeptShown)} more entities differ.</li>}
    </ul>
  );
}

function addedText({ changed, usage_requests_added: requests, audit_entries_added: entries }: RestoreBackupResponse): string {
  if (changed + requests + entries === 0) return "The merge has added nothing, because the cluster has the same or newer values.";
  return `The merge has added ${counted(changed, "row", "rows")} of policy, the usage of ${counted(requests, "request", "requests")} and ${counted(entries, "audit entry", "audit entries")}.`;
}

function RestoreResult({ of, merged, onClose }: { of: Backup; merged: RestoreBackupResponse; onClose: () => void }): ReactNode {
  const queries = useQueryClient();
  const [secrets, setSecrets] = useState(false);
  const [result, setResult] = useState(merged);
  const exact = useMutation<RestoreBackupResponse, ApiError>({
    mutationFn: async () => {
      const body = { exact: true, restore_secrets: secrets, new_cluster: of.needs_new_cluster === true };
      return (await writeReviewed<RestoreBackupResponse>({ method: "POST", path: `${pathOf(of)}/restore`, body, on: nodeOf(of), preview: true, listed: true })).data;
    },
    onSuccess: (restored) => {
      setResult(restored);
      void queries.invalidateQueries();
    },
  });
  const keepsSecrets = result.kept_for_secrets > 0;
  return (
    <div className="fields">
      <Outcome of={result} />
      <Kept of={result} />
      <p>
        {addedText(merged)} {result !== merged && `Entities that were made equal to the backup: ${count(result.reverted)}.`}
      </p>
      {result.propagation && <PropagationResult propagation={result.propagation} />}
      {keepsSecrets && (
        <label className="check">
          <input type="checkbox" checked={secrets} onChange={(event) => setSecrets(event.target.checked)} /> Use the secrets of the backup again. None of them has leaked.
        </label>
      )}
      {exact.error !== null && <Trouble error={exact.error} />}
      <div className="dialog-actions">
        {(result.revertible > 0 || keepsSecrets) && (
          <button type="button" disabled={exact.isPending || (result.revertible === 0 && !secrets)} onClick={() => exact.mutate()}>
            Make the policy equal to the backup…
          </button>
        )}
        <button type="button" className="primary" onClick={onClose} autoFocus>
          Close
        </button>
      </div>
    </div>
  );
}

export function RestoreDialog({ of, onClose }: { of: Backup; onClose: () => void }): ReactNode {
  const queries = useQueryClient();
  const [typed, setTyped] = useState("");
  const [newCluster, setNewCluster] = useState(false);
  const merge = useMutation<RestoreBackupResponse, ApiError>({
    mutationFn: () => postToNode(`${pathOf(of)}/restore`, { new_cluster: newCluster }, nodeOf(of)),
    onSuccess: () => void queries.invalidateQueries(),
  });
  const isConfirmed = typed === kWord && (newCluster || of.needs_new_cluster !== true);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (isConfirmed && !merge.isPending) merge.mutate();
  };
  return (
    <Dialog title={`Restore ${of.name}`} onClose={onClose} sticky={merge.isPending} edited={false}>
      {merge.isSuccess ? (
        <RestoreResult of={of} merged={merge.data} onClose={onClose} />
      ) : (
        <form className="fields" onSubmit={submit}>
          <p>The backup is merged into all nodes. Newer changes and all revocations are kept, and nothing counts twice. You then see what differs from the backup, and can make the policy equal to it.</p>
          <Lacks of={of} />
          {of.needs_new_cluster === true && (
            <>
              <div className="notice tone-warn">
                <div>
                  <strong>This backup is of another cluster.</strong> Its keys, admin tokens and budgets will work here.
                </div>
              </div>
              <label className="check">
                <input type="checkbox" name="new_cluster" checked={newCluster} onChange={(event) => setNewCluster(event.target.checked)} /> This cluster replaces that one, whose nodes no longer run.
              </label>
            </>
          )}
          <Field label={`Type ${kWord} to confirm`}>{(id) => <input id={id} name="confirm" value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" spellCheck={false} autoCapitalize="off" />}</Field>
          {merge.error !== null && <Trouble error={merge.error} />}
          <div className="dialog-actions">
            <CancelButton />
            <button type="submit" className="danger" disabled={!isConfirmed || merge.isPending}>
              {merge.isPending ? "Restoring…" : "Restore"}
            </button>
          </div>
        </form>
      )}
    </Dialog>
  );
}
