// The cluster as a picture: regions, zones and nodes, with their traffic and the providers that they reach.
import { useState, type CSSProperties } from "react";

import { membersOf } from "../api/everywhere";
import { usePolled, type Refresh } from "../api/hooks";
import type { ClusterNode, GetProviderStatusResponse, ProviderStatus } from "../api/responses.gen";
import { Chip } from "../components/basics";
import { Link } from "../components/shell";
import { titleOf, toneOf, VerdictBadge } from "../components/verdict";
import { compact } from "../format";
import { nameOf } from "./nodes";
import { flowOf, groupedBy, lostBy, providersShown, rateOf, withTraffic, type Flow, type MappedNode } from "./topology";
import { Wires } from "./wires";

const kCardsMax = 8; // In a larger cluster a node is a square, and the curves begin at its zone.
const kProvidersMax = 8;
const kNamed = 3;

// `point` names the end whose curves stand out.
interface View {
  dense: boolean;
  busiest: number;
  open: (id: string) => void;
  point: (end: string) => void;
}

const perMinute = (rate: number | null) => (rate === null ? "" : `${compact(rate)}/min`);
const nodesOf = (n: number) => `${n} ${n === 1 ? "node" : "nodes"}`;
const someOf = (names: string[]) => names.slice(0, kNamed).join(", ") + (names.length > kNamed ? ` and ${names.length - kNamed} more` : "");
const endOf = (node: MappedNode, dense: boolean) => JSON.stringify(dense ? [node.region, node.zone] : [node.node_id]);
const loadOf = (node: MappedNode, view: View) => ({ "--load": (node.rate ?? 0) / view.busiest }) as CSSProperties;

function asEnd(end: string, { point }: View) {
  return { "data-end": end, onMouseEnter: () => point(end), onMouseLeave: () => point(""), onFocus: () => point(end), onBlur: () => point("") };
}

function problemOf(node: MappedNode): string {
  if (toneOf(node.verdict) !== "ok") return titleOf(node.verdict);
  return lostBy(node).length > 0 ? `Cannot reach ${someOf(lostBy(node))}` : "";
}

function NodeCard({ node, view }: { node: MappedNode; view: View }) {
  return (
    <button type="button" className="map-box map-node" data-map-node={node.node_id} style={loadOf(node, view)} onClick={() => view.open(node.node_id)} {...asEnd(endOf(node, false), view)}>
      <span className="names">
        <strong>{nameOf(node)}</strong>
        <VerdictBadge of={node.verdict} />
        {node.is_leader && <Chip lead>leader</Chip>}
        {(node.role === "standby" || node.role === "witness") && <Chip>{node.role}</Chip>}
        {node.cordoned === true && <Chip>cordoned</Chip>}
      </span>
      <span className="number">{perMinute(node.rate)}</span>
      {lostBy(node).length > 0 && <span className="map-note bad">Cannot reach {someOf(lostBy(node))}</span>}
    </button>
  );
}

// The table below offers the same nodes to the keyboard, without hundreds of tab stops.
function NodeSquare({ node, view }: { node: MappedNode; view: View }) {
  const problem = problemOf(node);
  const tone = toneOf(node.verdict) === "bad" ? "bad" : "warn";
  const label = [nameOf(node), node.is_leader && "leader", problem, perMinute(node.rate)].filter(Boolean).join(", ");
  const classes = ["map-square", problem !== "" && tone, node.is_leader && "leader"].filter(Boolean).join(" ");
  return <button type="button" tabIndex={-1} className={classes} data-map-node={node.node_id} style={loadOf(node, view)} title={label} aria-label={label} onClick={() => view.open(node.node_id)} />;
}

function Totals({ name, nodes }: { name: string; nodes: MappedNode[] }) {
  return (
    <div className="map-head">
      <strong>{name}</strong>
      <span className="muted number">{[nodesOf(nodes.length), perMinute(rateOf(nodes))].filter(Boolean).join(" · ")}</span>
    </div>
  );
}

function Zone({ name, nodes, view }: { name: string; nodes: MappedNode[]; view: View }) {
  if (!view.dense) {
    return (
      <div className="map-zone">
        {name !== "" && <div className="map-note">Zone {name}</div>}
        {nodes.map((node) => (
          <NodeCard key={node.node_id} node={node} view={view} />
        ))}
      </div>
    );
  }

  const problems = [...new Set(nodes.map(problemOf))].filter((problem) => problem !== "");
  return (
    <div className="map-box" {...asEnd(endOf(nodes[0]!, true), view)}>
      {name !== "" && <Totals name={`Zone ${name}`} nodes={nodes} />}
      <div className="map-squares">
        {nodes.map((node) => (
          <NodeSquare key={node.node_id} node={node} view={view} />
        ))}
      </div>
      {problems.map((problem) => (
        <div key={problem} className="map-note bad">
          {problem}: {someOf(nodes.filter((node) => problemOf(node) === problem).map(nameOf))}
        </div>
      ))}
    </div>
  );
}

function reachOf({ known, reached, unreachable }: Flow): string {
  if (unreachable > 0) return `Unreachable from ${unreachable} of ${nodesOf(known)}`;
  return reached > 0 ? `Reached by ${nodesOf(reached)}` : "Not called yet";
}

function ProviderCard({ name, state, flow, view }: { name: string; state: ProviderStatus | undefined; flow: Flow; view: View }) {
  return (
    <li className="map-box" data-map-provider={name} {...asEnd(name, view)}>
      <span className="names">
        <Link to={`/providers?q=${encodeURIComponent(name)}`}>{name}</Link>
        {state && <VerdictBadge of={state.verdict} />}
      </span>
      <span className="number">{perMinute(flow.rate)}</span>
      <span className={flow.unreachable > 0 ? "map-note bad" : "map-note"}>{reachOf(flow)}</span>
    </li>
  );
}

export function Picture({ nodes, refresh, open }: { nodes: ClusterNode[]; refresh: Refresh; open: (id: string) => void }) {
  const traffic = usePolled<GetProviderStatusResponse>(["cluster", "traffic"], "providers/status?cluster=true&by_node=true", refresh);
  const [pointed, point] = useState("");
  const { providers = [], by_node = [] } = traffic.data?.data ?? {};
  const mapped = withTraffic(membersOf(nodes), by_node);
  if (mapped.length === 0) return null;

  const view: View = { dense: mapped.length > kCardsMax, busiest: Math.max(1, ...mapped.map(({ rate }) => rate ?? 0)), open, point };
  const { names, omitted } = providersShown(mapped, providers, kProvidersMax);
  const wires = [...new Set(mapped.map((node) => endOf(node, view.dense)))].flatMap((from) => {
    const senders = mapped.filter((node) => endOf(node, view.dense) === from);
    return names.map((to) => ({ from, to, ...flowOf(senders, to), dimmed: ![from, to, ""].includes(pointed) }));
  });

  return (
    <section className="card padded" aria-labelledby="map-title">
      <div className="section-head">
        <h2 id="map-title">Requests in the last minute</h2>
        <ul className="map-legend" aria-label="Legend">
          {view.dense && <li className="square">Node, shaded by its traffic</li>}
          <li className="busy">Traffic</li>
          <li className="idle">Reached, idle</li>
          <li className="lost">Unreachable</li>
        </ul>
      </div>
      <div className={view.dense ? "map dense" : "map"}>
        <div className="map-column">
          {groupedBy("region", mapped).map(([region, inRegion]) => (
            <div key={region} className="map-region">
              <Totals name={region === "" ? "No region set" : `Region ${region}`} nodes={inRegion} />
              {groupedBy("zone", inRegion).map(([zone, inZone]) => (
                <Zone key={zone} name={zone} nodes={inZone} view={view} />
              ))}
            </div>
          ))}
        </div>
        <ul className="map-column" aria-label="Providers">
          {names.map((name) => (
            <ProviderCard key={name} name={name} state={providers.find((each) => each.name === name)} flow={flowOf(mapped, name)} view={view} />
          ))}
          {traffic.isSuccess && (omitted > 0 || providers.length === 0) && (
            <li>
              <Link to="/providers">{omitted > 0 ? `${omitted} more` : "Add a provider"}</Link>
            </li>
          )}
          {traffic.isPending && <li className="muted">Waiting for the nodes…</li>}
          {traffic.error !== null && <li className="muted">The traffic could not be updated: {traffic.error.message}</li>}
        </ul>
        <Wires wires={wires} />
      </div>
    </section>
  );
}
