import { useCallback, useEffect, useRef, useState } from "react";

import { useClusterNodes, useClusterStatus, useFailoverStatus, useNodeStatus, type Refresh } from "../api/hooks";
import type { ClusterNode, GetClusterStatusResponse } from "../api/responses.gen";
import type { FailoverStatus } from "../api/types";
import { DrainDialog, RemoveDialog, SwitchoverDialog, UndrainDialog } from "../cluster/confirm";
import { NodeDrawer } from "../cluster/drawer";
import { JoinDialog } from "../cluster/join";
import { kModes, stateOf } from "../cluster/nodes";
import { Picture } from "../cluster/picture";
import { NodeTable } from "../cluster/table";
import { ClusterTabs } from "../cluster/tabs";
import { VoterActions } from "../cluster/voters";
import { ActionButton } from "../components/action";
import { Badge, Empty, Sentence, Skeleton, Tile, Trouble, type Tone } from "../components/basics";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link, PageHead } from "../components/shell";
import { millis, span } from "../format";
import { useParam } from "../router";

const kReasonsShown = 8; // the loss of a zone gives one for each of its nodes
const kKeys = [["cluster"], ["events"], ["node"]];

function Notice({ title, tone, texts }: { title: string; tone: Tone; texts: string[] }) {
  if (texts.length === 0) return null;
  return (
    <div className={`notice tone-${tone}`}>
      <div>
        <strong>{title}</strong>
        <ul>
          {texts.slice(0, kReasonsShown).map((text) => (
            <li key={text}>
              <Sentence text={text} />
            </li>
          ))}
          {texts.length > kReasonsShown && <li>and {texts.length - kReasonsShown} more</li>}
        </ul>
      </div>
    </div>
  );
}

function Tiles({ status }: { status: GetClusterStatusResponse }) {
  const state = stateOf(status);
  const away = status.node_count - status.healthy_count;
  const withoutLeader = status.stand_in_id ? `${status.stand_in_id} stands in` : "None is elected";
  return (
    <dl className="tiles">
      <Tile label="Status" tone={state.tone === "idle" ? undefined : state.tone} note={status.reasons.length === 0 ? "Nothing to report" : `${status.reasons.length} to look at`}>
        <Badge tone={state.tone}>{state.text}</Badge>
      </Tile>
      <Tile label="Nodes healthy" tone={away === 0 ? "ok" : "warn"} note={away === 0 ? "All respond" : `${away} not healthy`}>
        {status.healthy_count} / {status.node_count}
      </Tile>
      <Tile label="Leader" note={status.leader_id === "" ? withoutLeader : `Term ${status.term}`}>
        {status.leader_id || "None"}
      </Tile>
      <Tile label="Failover mode" note={kModes[status.failover_mode]}>
        {status.failover_mode.replace("_", "-")}
      </Tile>
      <Tile label="Sync lag" tone={status.max_lag_ms > 5000 ? "warn" : undefined} note={status.converged ? "Converged" : "Catching up"}>
        {millis(status.max_lag_ms)}
      </Tile>
    </dl>
  );
}

// Announces changes to users who cannot see the badge change.
function Announce({ status }: { status: GetClusterStatusResponse }) {
  const text = `Cluster ${status.state}: ${status.healthy_count} of ${status.node_count} nodes healthy`;
  const [said, setSaid] = useState("");
  const first = useRef(true);
  useEffect(() => {
    if (!first.current) setSaid(text);
    first.current = false;
  }, [text]);
  return (
    <div className="visually-hidden" aria-live="polite">
      {said}
    </div>
  );
}

function Off({ refresh }: { refresh: Refresh }) {
  const node = useNodeStatus(refresh);
  const data = node.data?.data;
  return (
    <>
      <div className="card">
        <Empty title="Clustering is off on this node">
          <p>It serves on its own, so there is nothing to switch over or drain here.</p>
          <p>
            To make it the first node of a cluster, restart it with <code>aurora run --cluster</code>. Its policy stays, and this page then has the command for the next machine.
          </p>
          <p>
            <Link to="/settings/routing">See this node's cluster settings</Link>
          </p>
        </Empty>
      </div>
      {data !== undefined && (
        <section aria-label="This node">
          <dl className="tiles">
            <Tile label="This node" tone={data.reasons.length === 0 ? "ok" : "warn"} note={`Up for ${span(data.uptime_seconds)}`}>
              {data.node_name || data.node_id}
            </Tile>
            <Tile label="Data plane" note={data.traffic_reason}>
              {data.data_plane}
            </Tile>
            <Tile label="Store">{data.store_state}</Tile>
            <Tile label="Version">{data.version}</Tile>
          </dl>
        </section>
      )}
    </>
  );
}

interface FailoverProps {
  status: FailoverStatus | undefined;
  nodes: ClusterNode[];
  cluster: string; // its id
  node: string;
  whyNot: string;
  onSwitch: () => void;
}

// The voters and what would prevent a takeover, as the answering node sees it.
// If no switchover is possible here, only the reason is shown.
function Failover({ status, nodes, cluster, node, whyNot, onSwitch }: FailoverProps) {
  const voters = whyNot === "" ? (status?.voters ?? []) : [];
  return (
    <section aria-labelledby="failover-title">
      <div className="card padded fields">
        <div className="section-head flush">
          <div>
            <h2 id="failover-title">Failover</h2>
            <p className="muted">{whyNot || "A switchover transfers leadership to the most up-to-date node. Drain is in a node's own panel."}</p>
          </div>
          <ActionButton needs="operate" onClick={onSwitch} disabled={whyNot !== ""}>
            Switch over…
          </ActionButton>
        </div>
        {voters.length > 0 && (
          <dl className="facts">
            <dt>Voters</dt>
            <dd>
              {voters.map((voter) => (
                <Badge
                  key={voter.node_id}
                  tone={voter.note !== "" ? "warn" : voter.connected || voter.self ? "ok" : "bad"}
                  title={voter.note || (voter.connected || voter.self ? "Connected" : "Not connected")}
                >
                  {voter.node_id}
                  {voter.leader ? " leads" : voter.leaving ? " is leaving" : ""}
                </Badge>
              ))}
            </dd>
            <dt>Majority</dt>
            <dd>
              {status?.quorum ?? 0} of {voters.length}
            </dd>
          </dl>
        )}
        {voters.length > 0 && <VoterActions voters={voters} nodes={nodes} cluster={cluster} led={(status?.leader_id ?? "") !== ""} />}
        {voters.length + (status?.explain ?? []).length > 0 && (
          <details className="disclosure">
            <summary>Election details</summary>
            <ul className="plain muted">
              {voters.length > 0 && (
                <li>
                  {node || "This node"}: {status?.state}
                  {status?.active === true ? ", holds the lease" : ""}
                  {status?.drained === true ? ", drained" : ""}
                </li>
              )}
              {status?.explain?.map((sentence) => (
                <li key={sentence}>
                  <Sentence text={sentence} />
                </li>
              ))}
            </ul>
          </details>
        )}
      </div>
    </section>
  );
}

function On({ status, nodes, refresh }: { status: GetClusterStatusResponse; nodes: ClusterNode[]; refresh: Refresh }) {
  const [opened, setOpened] = useParam("node", "");
  const [switching, setSwitching] = useState<string | null>(null);
  const [draining, setDraining] = useState<string | null>(null);
  const [undraining, setUndraining] = useState<string | null>(null);
  const [removing, setRemoving] = useState<string | null>(null);
  const failover = useFailoverStatus(refresh, true);
  const open = useCallback((id: string) => setOpened(id, true), [setOpened]);
  const whyNot = failover.error?.notInThisVersion === true
    ? "Switching over is not available on this version."
    : status.failover_mode === "single_node"
      ? "There is no leader, because failover_mode is single_node."
      : "";
  const node = nodes.find((each) => each.node_id === opened);
  return (
    <>
      <Announce status={status} />
      <Notice title="Needs attention" tone={stateOf(status).tone} texts={status.reasons} />
      <Notice title="Warnings" tone="warn" texts={status.warnings ?? []} />
      <Tiles status={status} />
      <Picture nodes={nodes} refresh={refresh} open={open} />
      <NodeTable nodes={nodes} opened={opened} open={open} />
      <Failover status={failover.data?.data} nodes={nodes} cluster={status.cluster_id} node={failover.data?.node ?? ""} whyNot={whyNot} onSwitch={() => setSwitching("")} />
      {node !== undefined && switching === null && draining === null && undraining === null && removing === null && (
        <NodeDrawer
          node={node}
          refresh={refresh}
          canSwitch={whyNot === ""}
          whyNot={whyNot}
          onSwitch={() => setSwitching(node.node_id)}
          onDrain={() => setDraining(node.node_id)}
          onUndrain={() => setUndraining(node.node_id)}
          onRemove={() => setRemoving(node.node_id)}
          onClose={() => setOpened("")}
        />
      )}
      {switching !== null && <SwitchoverDialog target={switching} leader={status.leader_id} onClose={() => setSwitching(null)} />}
      {removing !== null && <RemoveDialog node={removing} onClose={() => setRemoving(null)} />}
      {undraining !== null && <UndrainDialog node={undraining} onClose={() => setUndraining(null)} />}
      {draining !== null && <DrainDialog node={draining} onClose={() => setDraining(null)} />}
    </>
  );
}

export default function Cluster() {
  const refresh = useRefresh();
  const status = useClusterStatus(refresh);
  const on = status.data?.data.enabled === true;
  const nodes = useClusterNodes(refresh, on);
  const [joining, setJoining] = useState(false);
  const about = status.data !== undefined && status.data.data.enabled ? (
    <>
      Cluster <span className="mono">{status.data.data.cluster_id.slice(0, 8) || "not bootstrapped yet"}</span>
    </>
  ) : undefined;
  let body;
  if (status.data === undefined) {
    body = status.error === null ? <Skeleton label="Loading the cluster" rows={8} /> : <Trouble error={status.error} retry={() => void status.refetch()} />;
  } else if (!status.data.data.enabled) {
    body = <Off refresh={refresh} />;
  } else if (nodes.data === undefined) {
    body = nodes.error === null ? <Skeleton label="Loading the nodes" rows={8} /> : <Trouble error={nodes.error} retry={() => void nodes.refetch()} />;
  } else {
    body = <On status={status.data.data} nodes={nodes.data.data.nodes} refresh={refresh} />;
  }
  return (
    <>
      <PageHead title="Cluster" about={about}>
        <div className="toolbar">
          <RefreshBar refresh={refresh} query={on && nodes.data !== undefined ? nodes : status} keys={kKeys} />
          {on && (
            <ActionButton needs="access" className="primary" onClick={() => setJoining(true)}>
              Add a node…
            </ActionButton>
          )}
        </div>
      </PageHead>
      {joining && <JoinDialog onClose={() => setJoining(false)} />}
      <ClusterTabs current="/cluster" />
      <StaleNotice refresh={refresh} query={status} />
      {body}
    </>
  );
}
