// The end of a dialog that writes: its buttons, what each node says, and the secret that is shown once.
import { useEffect, type ReactNode } from "react";

import { kOnce, useClusterNodes } from "../api/hooks";
import type { Propagation } from "../api/types";
import { Badge, Copy } from "../components/basics";
import { toast } from "../components/toast";
import { kBase, navigate } from "../router";
import { rememberKey } from "./remembered";

const kStates = [
  { of: "pending", tone: "warn", text: "Pending", why: "has not confirmed the change yet" },
  { of: "unreachable", tone: "bad", text: "Unreachable", why: "does not respond, and may serve with the old rules until it reconnects" },
  { of: "gone", tone: "warn", text: "Gone", why: "has not responded for a long time; if it still runs, it serves with the old rules" },
  { of: "not_serving", tone: "idle", text: "Not serving", why: "its data plane does not run, so nothing is served with old rules" },
] as const;

const isComplete = ({ enforced, members, gone = [] }: Propagation) => enforced === members && gone.length === 0;

function tryKey(value: string) {
  rememberKey(value);
  navigate(`${kBase}/playground`);
}

export function PropagationResult({ propagation }: { propagation: Propagation }) {
  const { members, enforced } = propagation;
  const all = isComplete(propagation);
  const nodes = useClusterNodes(kOnce, members > 1);
  const lacking = new Set(kStates.flatMap(({ of }) => propagation[of] ?? []));
  // The answer names the members that do not enforce the write yet; all other members do.
  const having = (nodes.data?.data.nodes ?? [])
    .filter((node) => node.role !== "guest" && node.status !== "left" && !lacking.has(node.node_id))
    .map((node) => node.node_id);
  return (
    <div>
      <p>
        <Badge tone={all ? "ok" : "warn"}>
          Enforced on {enforced} of {members} {members === 1 ? "node" : "nodes"}
        </Badge>
      </p>
      {!all && (members > 1 || enforced === members) && (
        <ul className="cards" aria-label="Status of each node">
          {having.length === enforced &&
            having.map((node) => (
              <li key={node}>
                <span className="names">
                  <strong>{node}</strong>
                  <Badge tone="ok">Enforced</Badge>
                </span>
              </li>
            ))}
          {kStates.flatMap(({ of, tone, text, why }) =>
            (propagation[of] ?? []).map((node) => (
              <li key={node}>
                <span className="names">
                  <strong>{node}</strong>
                  <Badge tone={tone}>{text}</Badge>
                </span>
                <div className="muted small-text">{why}</div>
              </li>
            )),
          )}
        </ul>
      )}
    </div>
  );
}

export function Secret({ value }: { value: string }) {
  return (
    <div className="fields">
      <div className="notice tone-warn" role="alert">
        <div>
          <strong>Copy the key now.</strong> It is shown only once; only its hash is kept.
        </div>
      </div>
      <div className="secret">
        <code data-testid="secret">{value}</code>
        <Copy text={value} label="the key" />
      </div>
    </div>
  );
}

export function Warnings({ of }: { of: string[] }) {
  return (
    <div className="notice tone-warn" role="alert">
      <ul className="plain">
        {of.map((warning) => (
          <li key={warning}>{warning}</li>
        ))}
      </ul>
    </div>
  );
}

export interface Written {
  value?: string;
  warnings?: string[];
  propagation: Propagation;
}

// The end of a dialog that has written something. Only a secret keeps it open; otherwise a toast says `what` was done.
export function Done({ written, what = "Saved", onClose }: { written: Written; what?: string; onClose: () => void }) {
  useEffect(() => {
    const { value, warnings, propagation } = written;
    if (value !== undefined) return;
    const body = (
      <>
        {warnings !== undefined && <Warnings of={warnings} />}
        <PropagationResult propagation={propagation} />
      </>
    );
    toast(what, body, warnings !== undefined || !isComplete(propagation));
    onClose();
  }, [written, what, onClose]);
  if (written.value === undefined) return null;
  return (
    <>
      {written.warnings !== undefined && <Warnings of={written.warnings} />}
      <Secret value={written.value} />
      <PropagationResult propagation={written.propagation} />
      <div className="dialog-actions">
        {written.value.startsWith("sk_") && (
          <button type="button" onClick={() => tryKey(written.value ?? "")}>
            Try it in the playground
          </button>
        )}
        <button type="button" className="primary" onClick={onClose} autoFocus>
          Done
        </button>
      </div>
    </>
  );
}

interface ActionsProps {
  onClose: () => void;
  busy: boolean;
  disabled?: boolean;
  action: string;
  danger?: boolean;
  children?: ReactNode; // further buttons, on the other side
}

export function Actions({ onClose, busy, disabled, action, danger, children }: ActionsProps) {
  return (
    <div className="dialog-actions">
      {children !== undefined && <span className="apart">{children}</span>}
      <button type="button" onClick={onClose}>
        Cancel
      </button>
      <button type="submit" className={danger === true ? "danger" : "primary"} disabled={busy || disabled}>
        {busy ? "Waiting for the nodes…" : action}
      </button>
    </div>
  );
}
