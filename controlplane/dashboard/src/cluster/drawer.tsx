// All details of one node: its state, its events, and the actions for it.
import type { ReactNode } from "react";

import { useEvents, type Refresh } from "../api/hooks";
import type { ClusterAction, ClusterNode } from "../api/responses.gen";
import { Chip, Copy, Dialog, Sentence, Skeleton, Time, Trouble } from "../components/basics";
import { explanationOf, VerdictBadge } from "../components/verdict";
import { millis } from "../format";
import { ActionButtons } from "./actions";
import { nameOf } from "./nodes";

const kShown = 30;

function Fact({ label, children }: { label: string; children: ReactNode }) {
  return (
    <>
      <dt>{label}</dt>
      <dd>{children}</dd>
    </>
  );
}

function Address({ label, value }: { label: string; value: string }) {
  return (
    <Fact label={label}>
      {value === "" ? (
        <span className="muted">not set</span>
      ) : (
        <>
          <span className="mono">{value}</span>
          <Copy text={value} label={label.toLowerCase()} />
        </>
      )}
    </Fact>
  );
}

function Events({ node, refresh }: { node: ClusterNode; refresh: Refresh }) {
  const events = useEvents(node.node_id, kShown, refresh);
  if (events.data === undefined) return events.error === null ? <Skeleton rows={3} label="Loading events" /> : <Trouble error={events.error} />;
  const about = events.data.data.events.toReversed();
  return (
    <>
      {about.length === 0 ? (
        <p className="muted">{events.data.node || "The responding node"} has no events for it.</p>
      ) : (
        <ol className="events">
          {about.map((event) => (
            <li key={event.seq} className={event.severity}>
              <Sentence text={event.message} />
              <span className="muted small-text">
                <Time at={event.at} /> · {event.severity} · <span className="mono">{event.type}</span>
              </span>
            </li>
          ))}
        </ol>
      )}
      <p className="muted small-text">As {events.data.node || "the responding node"} has seen it.</p>
    </>
  );
}

interface Props {
  node: ClusterNode;
  refresh: Refresh;
  onAction: (action: ClusterAction) => void;
  onClose: () => void;
}

export function NodeDrawer({ node, refresh, onAction, onClose }: Props) {
  return (
    <Dialog drawer title={nameOf(node)} onClose={onClose}>
      <div className="names">
        <VerdictBadge of={node.verdict} />
        {node.is_leader && <Chip lead>Leader</Chip>}
        {node.drained && <Chip>Drained</Chip>}
        {node.cordoned === true && <Chip>Cordoned</Chip>}
        <span className="muted">{explanationOf(node.verdict)}</span>
      </div>
      <dl className="facts">
        <Fact label="Node id">
          <span className="mono">{node.node_id}</span>
          <Copy text={node.node_id} label="node id" />
        </Fact>
        <Fact label="Role">{node.role || "–"}</Fact>
        <Fact label="Region / zone">{[node.region, node.zone].filter(Boolean).join(" / ") || <span className="muted">not set</span>}</Fact>
        <Fact label="Data plane">{node.data_plane}</Fact>
        {node.traffic_reason !== undefined && <Fact label="Takes no traffic">{node.traffic_reason}</Fact>}
        <Fact label="Last heartbeat">
          <Time at={node.last_heartbeat} />
        </Fact>
        <Fact label="Sync lag">{millis(node.lag_ms)}</Fact>
        <Fact label="Version">{node.version || "–"}</Fact>
        <Address label="Sync address" value={node.sync_addr} />
        <Address label="Gossip address" value={node.gossip_addr} />
        <Address label="Advertised URL" value={node.advertise_url} />
      </dl>
      <ActionButtons of={node.actions} onAction={onAction} />
      <h3>Events</h3>
      <Events node={node} refresh={refresh} />
    </Dialog>
  );
}
