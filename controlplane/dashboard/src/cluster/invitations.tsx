// The invitations with which nodes join, and their revocation.
import { useState } from "react";

import { kOnce, usePolled, type Refresh } from "../api/hooks";
import type { ListInvitationsResponse } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Badge, Sentence, Time, Trouble } from "../components/basics";
import { ConfirmDialog } from "./confirm";

const kEnded: Record<string, string> = { used: "Used", expired: "Expired", revoked: "Revoked" };

export const useInvitations = (refresh: Refresh) => usePolled<ListInvitationsResponse>(["cluster", "invitations"], "cluster/invitations", refresh);

export function Invitations() {
  const list = useInvitations(kOnce);
  const [revoking, setRevoking] = useState("");
  const { invitations = [], warnings = [] } = list.data?.data ?? {};
  if (list.error !== null && !list.error.notInThisVersion) return <Trouble error={list.error} retry={() => void list.refetch()} />;
  if (invitations.length + warnings.length === 0) return null;
  return (
    <>
      <div className="section-head below">
        <h2>Invitations</h2>
      </div>
      <ul className="card cards">
        {warnings.map((warning) => (
          <li key={warning} className="muted">
            <Sentence text={warning} />
          </li>
        ))}
        {invitations.map(({ id, state, issuer, created_by, created_at, expires_at, used_by }) => (
          <li key={id} data-invitation={id}>
            <div className="card-top">
              <span className="names">
                <strong className="mono">{id}</strong>
                <Badge tone={state in kEnded ? "idle" : "ok"}>{kEnded[state] ?? "Usable"}</Badge>
              </span>
              {!(state in kEnded) && (
                <ActionButton needs="access" className="small" onClick={() => setRevoking(id)} aria-label={`Revoke ${id}`}>
                  Revoke…
                </ActionButton>
              )}
            </div>
            <div className="card-facts">
              <span>
                Created <Time at={created_at} /> by {created_by} on {issuer}
              </span>
              {!(state in kEnded) && (
                <span>
                  Expires <Time at={expires_at} />
                </span>
              )}
              {used_by !== "" && <span>Joined with it: {used_by}</span>}
            </div>
          </li>
        ))}
      </ul>
      {revoking !== "" && (
        <ConfirmDialog<unknown> title={`Revoke ${revoking}`} word="revoke" action="Revoke" method="DELETE" path={`cluster/invitations/${encodeURIComponent(revoking)}`} done={() => "No node can join with it now."} onClose={() => setRevoking("")}>
          <p>Its command stops working.</p>
        </ConfirmDialog>
      )}
    </>
  );
}
