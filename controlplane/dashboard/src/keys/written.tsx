// What a write has returned: its warnings, and which nodes enforce it.
import type { ReactNode } from "react";

import { kOnce, useClusterNodes } from "../api/hooks";
import type { Propagation } from "../api/responses.gen";
import { Badge } from "../components/basics";
import { toast } from "../components/toast";
import { inWordsOfDashboard } from "../forms/advice";

const kStates = [
  { of: "pending", tone: "warn", text: "Pending", why: "has not confirmed the change yet" },
  { of: "unreachable", tone: "bad", text: "Unreachable", why: "does not respond, and may serve with the old rules until it reconnects" },
  { of: "gone", tone: "warn", text: "Gone", why: "has not responded for a long time; if it still runs, it serves with the old rules" },
  { of: "not_serving", tone: "idle", text: "Not serving", why: "its data plane does not run, so nothing is served with old rules" },
] as const;

const isComplete = ({ enforced, members, gone = [], not_in_bucket }: Propagation) => enforced === members && gone.length === 0 && not_in_bucket === undefined;

export function PropagationResult({ propagation }: { propagation: Propagation }) {
  const { members, enforced } = propagation;
  const all = isComplete(propagation);
  const nodes = useClusterNodes(kOnce, members > 1);
  const lacking = new Set(kStates.flatMap(({ of }) => propagation[of] ?? []));
  // The answer names the members that do not enforce the write yet; all other members do.
  const having = (nodes.data?.data.nodes ?? [])
    .filter((node) => node.role !== "guest" && node.status !== "left" && !lacking.has(node.node_id))
    .map((node) => node.node_id);
  if (propagation.overwritten !== undefined) {
    return (
      <div className="notice tone-bad" role="alert">
        <div className="wrap-any">{propagation.overwritten}</div>
      </div>
    );
  }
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
      {propagation.not_in_bucket !== undefined && (
        <p className="small-text wrap-any" role="alert">
          The change is not in the bucket yet, and would be lost with all nodes: {propagation.not_in_bucket}
        </p>
      )}
      {propagation.left && (
        <p className="muted small-text">Left with their disks, and would serve with the old rules if they started alone: {propagation.left.node_ids.join(", ")}</p>
      )}
      {propagation.removed && (
        <p className="muted small-text">Removed because they were silent, and serve with the old rules if they were only cut off: {propagation.removed.node_ids.join(", ")}</p>
      )}
    </div>
  );
}

export function Warnings({ of }: { of: string[] }) {
  return (
    <div className="notice tone-warn" role="alert">
      <ul className="plain">
        {of.map((warning) => (
          <li key={warning} className="wrap-any">
            {inWordsOfDashboard(warning)}
          </li>
        ))}
      </ul>
    </div>
  );
}

export function toastWritten(title: string, { warnings = [], propagation }: { warnings?: string[]; propagation: Propagation | null }, action?: ReactNode): void {
  const body = (
    <>
      {warnings.length > 0 && <Warnings of={warnings} />}
      <div className="card-top">
        {propagation !== null && <PropagationResult propagation={propagation} />}
        {propagation?.overwritten === undefined && action}
      </div>
    </>
  );
  const isOverwritten = propagation?.overwritten !== undefined;
  toast(isOverwritten ? "Your change is not in effect" : title, body, isOverwritten || warnings.length > 0 || (propagation !== null && !isComplete(propagation)));
}
