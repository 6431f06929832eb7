// The keys by which members know each other, and their revocation.
import { useState, type ReactNode } from "react";

import { kOnce, usePolled } from "../api/hooks";
import type { ListMembersKeysResponse } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Badge, Time, Trouble } from "../components/basics";
import { ConfirmDialog } from "./confirm";

export function MembersKeys(): ReactNode {
  const list = usePolled<ListMembersKeysResponse>(["cluster", "members keys"], "cluster/members-keys", kOnce);
  const [revoking, setRevoking] = useState("");
  if (list.error !== null) return <Trouble error={list.error} retry={() => void list.refetch()} />;
  const keys = list.data?.data.keys ?? [];
  if (keys.length === 0) return null;
  return (
    <>
      <div className="section-head below">
        <h2>Members' keys</h2>
      </div>
      <ul className="card cards">
        {keys.map(({ id, state, created_at }) => (
          <li key={id} data-members-key={id}>
            <div className="card-top">
              <span className="names">
                <strong className="mono wrap-any">{id}</strong>
                <Badge tone={state === "valid" ? "ok" : "idle"}>{state === "valid" ? "Valid" : "Revoked"}</Badge>
              </span>
              {state === "valid" && (
                <ActionButton needs="access" className="small" onClick={() => setRevoking(id)} aria-label={`Revoke ${id}`}>
                  Revoke…
                </ActionButton>
              )}
            </div>
            <div className="card-facts">
              <span>
                Created <Time at={created_at} />
              </span>
            </div>
          </li>
        ))}
      </ul>
      {revoking !== "" && (
        <ConfirmDialog title={`Revoke ${revoking}`} word="revoke" action="Revoke" method="DELETE" path={`cluster/members-keys/${encodeURIComponent(revoking)}`} done={() => "It is revoked. The connected members get a new key."} onClose={() => setRevoking("")}>
          <p>This excludes a node permanently. First stop and remove that node, and change the secrets that it had. All other members must be connected.</p>
        </ConfirmDialog>
      )}
    </>
  );
}
