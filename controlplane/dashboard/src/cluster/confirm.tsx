// Dialogs to move leadership and to drain a node. Both require the node's name to be typed.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent, type ReactNode } from "react";

import { call, type Answer, type ApiError } from "../api/client";
import type { TransferLeadershipResponse } from "../api/responses.gen";
import { Dialog, Field, Trouble } from "../components/basics";
import { millis } from "../format";

interface Props<T> {
  title: string;
  word: string; // what must be typed
  action: string;
  path: string;
  method?: "POST" | "DELETE";
  body?: unknown;
  on?: string; // the node that shall do it
  done: (answer: T) => ReactNode;
  danger?: boolean;
  children: ReactNode;
  onClose: () => void;
}

// The last page of a dialog: one sentence about what has happened.
export function Finished({ children, onClose }: { children: ReactNode; onClose: () => void }) {
  return (
    <>
      <div className="notice tone-ok" role="status">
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
        <Finished onClose={onClose}>{done(run.data.data)}</Finished>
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

export function SwitchoverDialog({ target, leader, onClose }: { target: string; leader: string; onClose: () => void }) {
  return (
    <ConfirmDialog<TransferLeadershipResponse>
      title={target === "" ? "Switch over" : `Make ${target} the leader`}
      word={target === "" ? "switch over" : target}
      action="Switch over"
      path="failover/transfer"
      body={target === "" ? {} : { node_id: target }}
      done={({ leader_id, took_ms }) =>
        leader_id === undefined ? "The switchover was requested." : `${leader_id} became the leader after ${millis(took_ms ?? 0)}.`
      }
      danger={false}
      onClose={onClose}
    >
      <p>
        {leader === "" ? "There is no leader. " : `${leader} is the leader. It stops accepting requests, finishes the running ones, and transfers the lease. `}
        {target === "" ? "The most up-to-date node takes over." : `${target} takes it if it is caught up.`} Clients may see a short pause.
      </p>
    </ConfirmDialog>
  );
}

export function DrainDialog({ node, onClose }: { node: string; onClose: () => void }) {
  return (
    <ConfirmDialog<unknown>
      title={`Drain ${node}`}
      word={node}
      action="Drain"
      path={`cluster/nodes/${encodeURIComponent(node)}/drain`}
      body={{}}
      done={() => `${node} is drained and will not lead.`}
      onClose={onClose}
    >
      <p>
        If {node} leads, another node takes over, and {node} does not lead again until it is undrained or restarted.
        Running requests finish.
      </p>
    </ConfirmDialog>
  );
}

export function RemoveDialog({ node, onClose }: { node: string; onClose: () => void }) {
  return (
    <ConfirmDialog<unknown>
      title={`Remove ${node}`}
      word={node}
      action="Remove"
      method="DELETE"
      path={`cluster/nodes/${encodeURIComponent(node)}`}
      done={() => `${node} is no longer a member.`}
      onClose={onClose}
    >
      <p>The others no longer wait for it. If it comes back, it has to join again.</p>
    </ConfirmDialog>
  );
}

export function UndrainDialog({ node, onClose }: { node: string; onClose: () => void }) {
  return (
    <ConfirmDialog<unknown>
      title={`Undrain ${node}`}
      word={node}
      action="Undrain"
      path={`cluster/nodes/${encodeURIComponent(node)}/undrain`}
      body={{}}
      done={() => `${node} may lead again.`}
      danger={false}
      onClose={onClose}
    >
      <p>{node} may be elected again. The current leader does not change.</p>
    </ConfirmDialog>
  );
}
