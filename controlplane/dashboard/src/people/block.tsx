// Blocks and unblocks a person. The result of a block stays open, because it says what still works.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent } from "react";

import { call, type ApiError } from "../api/client";
import type { BlockPersonResponse } from "../api/responses.gen";
import type { Written } from "../api/types";
import { Dialog, Field, Sentence, Trouble } from "../components/basics";
import { Actions, Done } from "../keys/result";
import { PropagationResult, Warnings } from "../keys/written";
import { useTeam } from "../session";
import { queryOf } from "../traffic/api";

export const whereOf = (paths: string[]) => (paths.some(Boolean) ? `under ${paths.join(", ")}` : "everywhere");

function useBlockCall<T>(method: string, name: string, query: Record<string, string>, body?: unknown) {
  const queries = useQueryClient();
  const run = useMutation<T, ApiError>({
    mutationFn: async () => (await call<T>(method, `people/${encodeURIComponent(name)}/block?${queryOf({ ...query, wait: "all" })}`, body)).data,
    onSettled: () => ["people", "keys"].forEach((key) => void queries.invalidateQueries({ queryKey: [key] })),
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run.mutate();
  };
  return { run, submit };
}

function Sentences({ title, of }: { title: string; of: string[] }) {
  if (of.length === 0) return null;
  return (
    <div>
      <h3>{title}</h3>
      <ul className="steps wrap-any" aria-label={title}>
        {of.map((text, i) => (
          <li key={i}>
            <Sentence text={text} />
          </li>
        ))}
      </ul>
    </div>
  );
}

function Result({ of, onClose }: { of: BlockPersonResponse; onClose: () => void }) {
  const { person, user_paths, ended, left_alone, warnings = [], propagation } = of;
  return (
    <div className="fields">
      <p className="wrap-any">
        <strong>{person}</strong> is blocked {whereOf(user_paths)}.
      </p>
      {warnings.length > 0 && <Warnings of={warnings} />}
      <PropagationResult propagation={propagation} />
      <Sentences title="Ended" of={ended} />
      <Sentences title="Left alone" of={left_alone} />
      <div className="dialog-actions">
        <button type="button" className="primary" onClick={onClose} autoFocus>
          Done
        </button>
      </div>
    </div>
  );
}

export function BlockDialog({ name, onClose }: { name: string; onClose: () => void }) {
  const team = useTeam();
  const [reason, setReason] = useState("");
  const { run, submit } = useBlockCall<BlockPersonResponse>("PUT", name, {}, { reason: reason.trim(), user_path: team });
  return (
    <Dialog title="Block a person" onClose={onClose} sticky={run.isPending}>
      {run.isSuccess ? (
        <Result of={run.data} onClose={onClose} />
      ) : (
        <form className="fields" onSubmit={submit}>
          <p className="wrap-any">
            The requests of <strong>{name}</strong> are rejected {whereOf([team])}, also those that an application makes in their name.
            {team === "" && " Their sessions and running streams end, their own keys are disabled, and they cannot sign in."}
          </p>
          <Field label="Reason" hint="Optional. Other administrators see it.">
            {(id, hint) => <input id={id} aria-describedby={hint} autoComplete="off" value={reason} onChange={(event) => setReason(event.target.value)} />}
          </Field>
          {run.error !== null && <Trouble error={run.error} labels={{ reason: "Reason" }} />}
          <Actions onClose={onClose} busy={run.isPending} action="Block" danger />
        </form>
      )}
    </Dialog>
  );
}

export function UnblockDialog({ name, path, onClose }: { name: string; path: string; onClose: () => void }) {
  const { run, submit } = useBlockCall<Written>("DELETE", name, { user_path: path });
  return (
    <Dialog title="Unblock a person" onClose={onClose} sticky={run.isPending}>
      {run.isSuccess ? (
        <Done written={run.data} what={`Lifted the block of ${name}`} onClose={onClose} />
      ) : (
        <form className="fields" onSubmit={submit}>
          <p className="wrap-any">
            This lifts {path === "" ? "every block" : `the block under ${path}`} of <strong>{name}</strong>. Disabled keys stay disabled, and ended sessions need a new sign-in.
          </p>
          {run.error !== null && <Trouble error={run.error} />}
          <Actions onClose={onClose} busy={run.isPending} action="Unblock" />
        </form>
      )}
    </Dialog>
  );
}
