// Arranges the nodes by region and zone, and adds up their traffic to each provider. Pure.
import type { ClusterNode, NodeTraffic, NodeTrafficLink, ProviderStatus } from "../api/responses.gen";

export interface MappedNode extends ClusterNode {
  rate: number | null;
  links: NodeTrafficLink[];
}

// What some nodes report about one provider. The first three count nodes.
export interface Flow {
  known: number;
  reached: number;
  unreachable: number;
  rate: number;
}

const byName = new Intl.Collator("en", { numeric: true }).compare;

export function withTraffic(nodes: ClusterNode[], traffic: NodeTraffic[]): MappedNode[] {
  const reports = new Map(traffic.map((report) => [report.node_id, report]));
  return nodes
    .map((node) => ({ ...node, rate: reports.get(node.node_id)?.requests_per_minute ?? null, links: reports.get(node.node_id)?.providers ?? [] }))
    .sort((a, b) => byName(a.node_id, b.node_id));
}

export function groupedBy(place: "region" | "zone", nodes: MappedNode[]): [string, MappedNode[]][] {
  const names = [...new Set(nodes.map((node) => node[place]))].sort(byName);
  return names.map((name) => [name, nodes.filter((node) => node[place] === name)]);
}

export const rateOf = (nodes: MappedNode[]) => (nodes.every(({ rate }) => rate === null) ? null : nodes.reduce((sum, { rate }) => sum + (rate ?? 0), 0));

export const lostBy = (node: MappedNode) => node.links.filter(({ state }) => state === "unreachable").map(({ provider }) => provider);

export function flowOf(nodes: MappedNode[], provider: string): Flow {
  const links = nodes.flatMap((node) => node.links.filter((link) => link.provider === provider));
  return {
    known: links.length,
    reached: links.filter(({ state }) => state === "reached").length,
    unreachable: links.filter(({ state }) => state === "unreachable").length,
    rate: links.reduce((sum, link) => sum + link.requests_per_minute, 0),
  };
}

// Chooses those with a problem and then the busiest. They are sorted by name, so that a refresh does not move them.
export function providersShown(nodes: MappedNode[], states: ProviderStatus[], most: number): { names: string[]; omitted: number } {
  const all = [...new Set(nodes.flatMap(({ links }) => links.map(({ provider }) => provider)))].map((name) => {
    const { unreachable, rate } = flowOf(nodes, name);
    return { name, rate, troubled: unreachable > 0 || states.some((state) => state.name === name && Boolean(state.cause)) };
  });
  all.sort((a, b) => Number(b.troubled) - Number(a.troubled) || b.rate - a.rate);

  const names = all.slice(0, most).map(({ name }) => name);
  return { names: names.sort(byName), omitted: all.length - names.length };
}
