// A dialog for an operation on the cluster, which requires a name to be typed.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent, type ReactNode } from "react";

import { call, type Answer, type ApiError } from "../api/client";
import type { Verdict } from "../api/responses.gen";
import { Dialog, Field, Sentence, Trouble, type Tone } from "../components/basics";
import { explanationOf, toneOf } from "../components/verdict";

interface Props<T> {
  title: string;
  word: string; // what must be typed
  action: string;
  path: string;
  method?: "POST" | "DELETE";
  body?: unknown;
  on?: string; // the node that shall do it
  done: (answer: T) => ReactNode; // for a response without a result of the server
  danger?: boolean;
  children: ReactNode;
  onClose: () => void;
}

// The last page of a dialog: one sentence about what has happened.
export function Finished({ tone = "ok", children, onClose }: { tone?: Tone; children: ReactNode; onClose: () => void }) {
  return (
    <>
      <div className={`notice tone-${tone}`} role="status">
        <div>{children}</div>
      </div>
      <div className="dialog-actions">
        <button type="button" className="primary" onClick={onClose} autoFocus>
          Close
        </button>
      </div>
    </>
  );
}

// The server says whether an operation has changed anything.
function Outcome({ response, otherwise, onClose }: { response: unknown; otherwise: ReactNode; onClose: () => void }) {
  const { result, warnings = [] } = (response ?? {}) as { result?: Verdict | null; warnings?: string[] };
  if (!result) return <Finished onClose={onClose}>{otherwise}</Finished>;
  return (
    <Finished tone={warnings.length > 0 ? "warn" : toneOf(result)} onClose={onClose}>
      <strong>{result.title}.</strong> {explanationOf(result)}
      {warnings.map((warning) => (
        <p key={warning}>
          <Sentence text={warning} />
        </p>
      ))}
    </Finished>
  );
}

export function ConfirmDialog<T>({ title, word, action, path, method = "POST", body, on, done, danger = true, children, onClose }: Props<T>) {
  const [typed, setTyped] = useState("");
  const queries = useQueryClient();
  const run = useMutation<Answer<T>, ApiError>({
    mutationFn: () => call<T>(method, path, body, undefined, on),
    onSuccess: () => queries.invalidateQueries({ queryKey: ["cluster"] }),
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (typed === word) run.mutate();
  };
  return (
    <Dialog title={title} onClose={onClose} edited={false}>
      {run.isSuccess ? (
        <Outcome response={run.data.data} otherwise={done(run.data.data)} onClose={onClose} />
      ) : (
        <form className="fields" onSubmit={submit}>
          {children}
          <Field label={`Type ${word} to confirm`}>
            {(id) => (
              <input id={id} value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" spellCheck={false} autoCapitalize="off" />
            )}
          </Field>
          {run.error !== null && <Trouble error={run.error} />}
          <div className="dialog-actions">
            <button type="button" onClick={onClose}>
              Cancel
            </button>
            <button type="submit" className={danger ? "danger" : "primary"} disabled={typed !== word || run.isPending}>
              {run.isPending ? "Working…" : action}
            </button>
          </div>
        </form>
      )}
    </Dialog>
  );
}
