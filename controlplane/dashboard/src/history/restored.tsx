// The result of a restore: what it has left as it is, and the offer to make the policy equal to the backup.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";

import { kDeclined, type ApiError } from "../api/client";
import type { RestoreBackupResponse } from "../api/responses.gen";
import { Sentence, Trouble } from "../components/basics";
import { compact, count } from "../format";
import { PropagationResult } from "../keys/written";
import { writeReviewed } from "../plans/review";

const kKeptShown = 50;

function Kept({ of: { kept = [], kept_count: total = 0 } }: { of: RestoreBackupResponse }) {
  if (total === 0) return null;
  return (
    <>
      <p>These were left as they are, and differ from the backup:</p>
      <ul className="plain wrap-any" aria-label="Left as they are">
        {kept.slice(0, kKeptShown).map(({ kind, name, action, fields, permanent }) => (
          <li key={kind + name}>
            <strong>{`${kind} ${name}`}</strong> was {action} since{fields.length > 0 && ` (${fields.join(", ")})`}.
            {permanent !== "" && (
              <div className="small-text">
                <Sentence text={permanent} />
              </div>
            )}
          </li>
        ))}
        {total > kKeptShown && <li>{count(total - kKeptShown)} more entities differ.</li>}
      </ul>
    </>
  );
}

// `path` and `on`: those of the restore.
export function RestoreResult({ merged, path, on }: { merged: RestoreBackupResponse; path: string; on: string }) {
  const queries = useQueryClient();
  const [secrets, setSecrets] = useState(false);
  const [result, setResult] = useState(merged);
  const exact = useMutation<RestoreBackupResponse, ApiError>({
    mutationFn: async () => (await writeReviewed<RestoreBackupResponse>({ method: "POST", path, body: { exact: true, restore_secrets: secrets }, on, preview: true, listed: true })).data,
    onSuccess: (restored) => {
      setResult(restored);
      void queries.invalidateQueries();
    },
  });
  const added = `${compact(merged.usage_requests_added)} requests and ${compact(merged.audit_entries_added)} audit entries`;
  const keepsSecrets = (result.kept ?? []).some(({ permanent }) => permanent.includes("--restore-secrets"));
  return (
    <div className="fields">
      <p>{`${compact(merged.changed)} rows were restored, and the records of ${added}.`}</p>
      {result !== merged && <p>{`Entities that were made equal to the backup: ${count(result.reverted ?? 0)}.`}</p>}
      {result.propagation && <PropagationResult propagation={result.propagation} />}
      <Kept of={result} />
      {keepsSecrets && (
        <label>
          <input type="checkbox" checked={secrets} onChange={(event) => setSecrets(event.target.checked)} /> Use the secrets of the backup again. None of them has leaked.
        </label>
      )}
      {exact.error !== null && exact.error.code !== kDeclined && <Trouble error={exact.error} />}
      {((result.revertible ?? 0) > 0 || keepsSecrets) && (
        <button type="button" disabled={exact.isPending || (result.revertible === 0 && !secrets)} onClick={() => exact.mutate()}>
          Make the policy equal to the backup…
        </button>
      )}
    </div>
  );
}
