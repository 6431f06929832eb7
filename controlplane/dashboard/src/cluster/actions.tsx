// The operations that the server offers for the cluster or for one node, and the dialog of each.
import { useState, type ReactNode } from "react";

import type { ClusterAction, GetClusterStatusResponse, TransferLeadershipResponse } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { millis } from "../format";
import { ConfirmDialog } from "./confirm";
import { RegionDialog } from "./region";
import { PairDialog, RecoverDialog } from "./voters";

const kLabels: Record<string, string> = {
  make_leader: "Make leader",
  drain: "Drain",
  undrain: "Undrain",
  cordon: "Cordon",
  uncordon: "Uncordon",
  remove: "Remove",
  switch_over: "Switch over",
  switch_region: "Switch the region",
  add_voters: "Add voters",
  remove_voters: "Remove voters",
  recover: "Recover without a majority",
};

// A tooltip reaches neither a phone nor a keyboard, so the reason for a disabled button stands below it.
export function ActionButtons({ of = [], onAction }: { of?: ClusterAction[]; onAction: (action: ClusterAction) => void }): ReactNode {
  const known = of.filter(({ name }) => name in kLabels);
  const blocked = known.filter((action) => action.blocked !== "");
  return (
    <>
      <div className="toolbar">
        {known.map((action) => (
          <ActionButton key={action.name} needs="operate" data-action={action.name} disabled={action.blocked !== ""} onClick={() => onAction(action)}>
            {kLabels[action.name]}…
          </ActionButton>
        ))}
      </div>
      {blocked.length > 0 && (
        <ul className="plain muted small-text" aria-label="Not possible now">
          {blocked.map((action) => (
            <li key={action.name}>
              {kLabels[action.name]}: {action.blocked}
            </li>
          ))}
        </ul>
      )}
    </>
  );
}

interface OfNode {
  node: string;
  onClose: () => void;
}

const pathOf = (node: string): string => `cluster/nodes/${encodeURIComponent(node)}`;

// `node` is "" if the server chooses.
function SwitchoverDialog({ node, leader, onClose }: OfNode & { leader: string }): ReactNode {
  return (
    <ConfirmDialog<TransferLeadershipResponse>
      title={node === "" ? "Switch over" : `Make ${node} the leader`}
      word={node || "switch over"}
      action="Switch over"
      path="failover/transfer"
      body={{ node_id: node }}
      done={({ leader_id, took_ms }) => `${leader_id} became the leader after ${millis(took_ms)}.`}
      danger={false}
      onClose={onClose}
    >
      <p>
        {leader === "" ? "There is no leader. " : `${leader} is the leader, and transfers its lease. `}
        {node === "" ? "The most up-to-date node takes over." : `${node} takes it if it is caught up.`} Running requests finish, and clients may see a short pause.
      </p>
    </ConfirmDialog>
  );
}

function CordonDialog({ node, spansRegions, onClose }: OfNode & { spansRegions: boolean }): ReactNode {
  const [anyRegion, setAnyRegion] = useState(false);
  return (
    <ConfirmDialog title={`Cordon ${node}`} word={node} action="Cordon" path={`${pathOf(node)}/cordon`} body={{ any_region: anyRegion }} done={() => `${node} is cordoned.`} onClose={onClose}>
      <p>{node} leaves the load balancer until it is uncordoned or restarted. Running requests finish. It takes traffic again while no other node is ready.</p>
      {spansRegions && (
        <label className="check">
          <input type="checkbox" checked={anyRegion} onChange={(event) => setAnyRegion(event.target.checked)} />
          Any region: the load balancer also uses the nodes of other regions
        </label>
      )}
    </ConfirmDialog>
  );
}

const kEffects: Record<string, string> = {
  drain: "If it leads, another node takes over. It does not lead again until it is undrained or restarted. Running requests finish.",
  undrain: "It may be elected again. The current leader does not change.",
  uncordon: "It returns to the load balancer.",
};

interface Props extends OfNode {
  action: ClusterAction;
  status: GetClusterStatusResponse;
}

export function ActionDialog({ action: { name, choices }, node, status, onClose }: Props): ReactNode {
  switch (name) {
    case "make_leader":
    case "switch_over":
      return <SwitchoverDialog node={node} leader={status.leader_id} onClose={onClose} />;
    case "cordon":
      return <CordonDialog node={node} spansRegions={choices.includes("any_region")} onClose={onClose} />;
    case "switch_region":
      return <RegionDialog regions={choices} primary={status.primary_region ?? ""} onClose={onClose} />;
    case "add_voters":
    case "remove_voters":
      return <PairDialog add={name === "add_voters"} from={choices} onClose={onClose} />;
    case "recover":
      return <RecoverDialog nodes={choices} cluster={status.cluster_id} onClose={onClose} />;
    case "remove":
      return (
        <ConfirmDialog title={`Remove ${node}`} word={node} action="Remove" method="DELETE" path={pathOf(node)} done={() => `${node} is no longer a member.`} onClose={onClose}>
          <p>The others no longer wait for it. If it comes back, it has to join again. If it still runs, it keeps accepting keys that are revoked later.</p>
        </ConfirmDialog>
      );
    default:
      return (
        <ConfirmDialog title={`${kLabels[name]} ${node}`} word={node} action={kLabels[name]!} path={`${pathOf(node)}/${name}`} body={{}} done={() => "The node has accepted it."} danger={name === "drain"} onClose={onClose}>
          <p>{kEffects[name]}</p>
        </ConfirmDialog>
      );
  }
}
