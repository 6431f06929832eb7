import { useCallback, useEffect, useRef, useState } from "react";

import { useClusterNodes, useFailoverStatus, useHealth, type Refresh } from "../api/hooks";
import type { ClusterAction, ClusterNode, GetClusterStatusResponse, GetNodeStatusResponse, Verdict } from "../api/responses.gen";
import type { FailoverStatus } from "../api/types";
import { ActionButtons, ActionDialog } from "../cluster/actions";
import { ContactDialog } from "../cluster/contact";
import { NodeDrawer } from "../cluster/drawer";
import { FaultList } from "../cluster/faults";
import { JoinDialog } from "../cluster/join";
import { kModes } from "../cluster/nodes";
import { Picture } from "../cluster/picture";
import { NodeTable } from "../cluster/table";
import { ClusterTabs } from "../cluster/tabs";
import { ActionButton } from "../components/action";
import { Badge, Empty, Sentence, Skeleton, Tile, Trouble } from "../components/basics";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link, PageHead } from "../components/shell";
import { explanationOf, titleOf, toneOf, VerdictBadge } from "../components/verdict";
import { millis, span } from "../format";
import { useParam } from "../router";

const kKeys = [["cluster"], ["events"]];

function Faults({ of, nodes }: { of: GetNodeStatusResponse; nodes: ClusterNode[] }) {
  const linkOf = ({ subject = "" }: Verdict) => nodes.some(({ node_id }) => node_id === subject) && <Link to={`/cluster?node=${encodeURIComponent(subject)}`}>Open {subject}</Link>;
  if (of.faults.length === 0) return null;
  return (
    <section className="card attention" aria-label="Needs attention">
      <FaultList faults={of.faults} linkOf={linkOf} />
    </section>
  );
}

function StatusTile({ of }: { of: Verdict }) {
  return (
    <Tile label="Status" tone={toneOf(of)} note={of.reason}>
      <span data-verdict={of.code}>
        <VerdictBadge of={of} />
      </span>
    </Tile>
  );
}

function Tiles({ verdict, status, nodes }: { verdict: Verdict; status: GetClusterStatusResponse; nodes: ClusterNode[] }) {
  const healthy = nodes.filter((node) => toneOf(node.verdict) === "ok").length;
  const away = status.node_count - healthy;
  const withoutLeader = status.stand_in_id ? `${status.stand_in_id} stands in` : "None is elected";
  return (
    <dl className="tiles">
      <StatusTile of={verdict} />
      <Tile label="Nodes healthy" tone={away > 0 ? "warn" : "ok"} note={away > 0 ? `${away} not healthy` : "All respond"}>
        {healthy} / {status.node_count}
      </Tile>
      <Tile label="Leader" note={status.leader_id === "" ? withoutLeader : `Term ${status.term}`}>
        {status.leader_id || "None"}
      </Tile>
      <Tile label="Failover mode" note={kModes[status.failover_mode]}>
        {status.failover_mode.replace("_", "-")}
      </Tile>
      {status.primary_region !== undefined && (
        <Tile label="Primary region" note={`Traffic goes to ${status.traffic_region || "no region"}`}>
          {status.primary_region}
        </Tile>
      )}
      <Tile label="Sync lag" note={status.converged ? "Converged" : "Catching up"}>
        {millis(status.max_lag_ms)}
      </Tile>
    </dl>
  );
}

// Announces changes to users who cannot see the badge change.
function Announce({ of }: { of: Verdict }) {
  const text = `${titleOf(of)}. ${of.reason}`;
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

function Off({ node }: { node: GetNodeStatusResponse }) {
  return (
    <>
      <Faults of={node} nodes={[]} />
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
      <section aria-label="This node">
        <dl className="tiles">
          <StatusTile of={node.verdict} />
          <Tile label="This node" note={`Up for ${span(node.uptime_seconds)}`}>
            {node.node_name || node.node_id}
          </Tile>
          <Tile label="Data plane" note={node.traffic_reason}>
            {node.data_plane}
          </Tile>
          <Tile label="Store">{node.store_state}</Tile>
          <Tile label="Version">{node.version}</Tile>
        </dl>
      </section>
    </>
  );
}

// The voters and what would prevent a takeover, as the responding node sees it. A mode without a leader has no actions.
function Failover({ status, onAction }: { status: FailoverStatus; onAction: (action: ClusterAction) => void }) {
  const { actions = [], explain = [], voters = [] } = status;
  const hasLeader = actions.length > 0;
  return (
    <section aria-labelledby="failover-title">
      <div className="card padded fields">
        <div>
          <h2 id="failover-title">Failover</h2>
          <p className="muted">{hasLeader ? "A switchover transfers leadership to the most up-to-date node." : "This mode has no leader."} To take a node out of service, open its panel.</p>
        </div>
        {hasLeader && (
          <dl className="facts">
            <dt>Voters</dt>
            <dd>
              {voters.map((voter) => (
                <Badge key={voter.node_id} tone={toneOf(voter.verdict)} title={explanationOf(voter.verdict) || titleOf(voter.verdict)}>
                  {voter.node_id}
                  {voter.leader ? " leads" : voter.leaving ? " is leaving" : ""}
                </Badge>
              ))}
            </dd>
            <dt>Majority</dt>
            <dd>
              {status.quorum} of {voters.length}
            </dd>
          </dl>
        )}
        {hasLeader && <ActionButtons of={actions} onAction={onAction} />}
        <details className="disclosure">
          <summary>Election details</summary>
          <ul className="plain muted">
            {hasLeader && (
              <li>
                {status.node_id}: {status.state}
                {status.active === true ? ", holds the lease" : ""}
                {status.drained === true ? ", drained" : ""}
              </li>
            )}
            {explain.map((sentence) => (
              <li key={sentence}>
                <Sentence text={sentence} />
              </li>
            ))}
          </ul>
        </details>
      </div>
    </section>
  );
}

function On({ health, status, nodes, refresh }: { health: GetNodeStatusResponse; status: GetClusterStatusResponse; nodes: ClusterNode[]; refresh: Refresh }) {
  const [opened, setOpened] = useParam("node", "");
  const [acting, setActing] = useState<{ action: ClusterAction; node: string } | null>(null);
  const failover = useFailoverStatus(refresh, true);
  const open = useCallback((id: string) => setOpened(id, true), [setOpened]);
  const node = nodes.find((each) => each.node_id === opened);
  return (
    <>
      <Announce of={health.verdict} />
      <Faults of={health} nodes={nodes} />
      <Tiles verdict={health.verdict} status={status} nodes={nodes} />
      <Picture nodes={nodes} refresh={refresh} open={open} />
      <NodeTable nodes={nodes} opened={opened} open={open} />
      {failover.data !== undefined && <Failover status={failover.data.data} onAction={(action) => setActing({ action, node: "" })} />}
      {failover.data === undefined && failover.error !== null && <Trouble error={failover.error} retry={() => void failover.refetch()} />}
      {node !== undefined && acting === null && <NodeDrawer node={node} refresh={refresh} onAction={(action) => setActing({ action, node: node.node_id })} onClose={() => setOpened("")} />}
      {acting !== null && <ActionDialog {...acting} status={status} onClose={() => setActing(null)} />}
    </>
  );
}

export default function Cluster() {
  const refresh = useRefresh();
  const health = useHealth(refresh);
  const status = health.data?.data.cluster;
  const nodes = useClusterNodes(refresh, status !== undefined);
  const [dialog, setDialog] = useState<"join" | "contact" | null>(null);
  const about = status && (
    <>
      Cluster <span className="mono">{status.cluster_id.slice(0, 8) || "not bootstrapped yet"}</span>
    </>
  );
  let body;
  if (health.data === undefined) {
    body = health.error === null ? <Skeleton label="Loading the cluster" rows={8} /> : <Trouble error={health.error} retry={() => void health.refetch()} />;
  } else if (status === undefined) {
    body = <Off node={health.data.data} />;
  } else if (nodes.data === undefined) {
    body = nodes.error === null ? <Skeleton label="Loading the nodes" rows={8} /> : <Trouble error={nodes.error} retry={() => void nodes.refetch()} />;
  } else {
    body = <On health={health.data.data} status={status} nodes={nodes.data.data.nodes} refresh={refresh} />;
  }
  return (
    <>
      <PageHead title="Cluster" about={about}>
        <div className="toolbar">
          <RefreshBar refresh={refresh} query={status !== undefined && nodes.data !== undefined ? nodes : health} keys={kKeys} />
          {status !== undefined && (
            <>
              <ActionButton needs="operate" onClick={() => setDialog("contact")}>
                Contact a node…
              </ActionButton>
              <ActionButton needs="access" className="primary" onClick={() => setDialog("join")}>
                Add a node…
              </ActionButton>
            </>
          )}
        </div>
      </PageHead>
      {dialog === "join" && <JoinDialog onClose={() => setDialog(null)} />}
      {dialog === "contact" && <ContactDialog onClose={() => setDialog(null)} />}
      <ClusterTabs current="/cluster" />
      <StaleNotice refresh={refresh} query={health} />
      {body}
    </>
  );
}
