// Turns the states of a node into a colour and a sentence for the page. Pure.
import type { ClusterNode, GetClusterStatusResponse } from "../api/responses.gen";
import type { Tone } from "../components/basics";

export interface Health {
  tone: Tone;
  text: string;
  title: string;
}

export function healthOf(node: ClusterNode): Health {
  if (node.may_serve_stale === true && node.status === "failed")
    return { tone: "bad", text: "Failed, may still serve", title: "No hub reaches it. If it still runs, it accepts keys that were revoked since." };
  if (node.role === "leaf" && node.status === "suspect") return { tone: "warn", text: "Suspect", title: "It is connected to no hub and may still serve." };
  if (node.status === "failed") return { tone: "bad", text: "Failed", title: "It does not respond to direct or indirect probes." };
  if (node.status === "left") return { tone: "idle", text: "Left", title: "It shut down cleanly." };
  if (node.status === "suspect") return { tone: "warn", text: "Suspect", title: "It missed its last probe and may still respond." };
  if (node.role === "guest") return { tone: "info", text: "Guest", title: "A gossip member that is not an Aurora node. It is not counted." };
  if (node.data_plane === "down" && node.role !== "witness")
    return { tone: "warn", text: "Proxy down", title: "The control plane responds, but the data plane is not running." };
  if (node.traffic_reason?.startsWith("frozen:") === true) return { tone: "warn", text: "Proxy frozen", title: node.traffic_reason };
  if (node.data_plane === "draining") return { tone: "info", text: "Draining", title: "It finishes running requests and accepts no new ones." };
  return { tone: "ok", text: "Healthy", title: node.traffic_reason ?? "It responds, and its data plane is running." };
}

// "local" is the default of the setting, not a name that somebody chose.
export const nameOf = (node: ClusterNode) => (node.node_name === "" || node.node_name === "local" ? node.node_id : node.node_name);

export function stateOf(status: GetClusterStatusResponse): { tone: Tone; text: string } {
  switch (status.state) {
    case "healthy":
      return { tone: "ok", text: "Healthy" };
    case "degraded":
      return { tone: "warn", text: "Degraded" };
    case "no_leader":
      return { tone: "bad", text: "No leader" };
    case "partitioned":
      return { tone: "bad", text: "Partitioned" };
    default:
      return { tone: "idle", text: status.state };
  }
}

export const kModes: Record<string, string> = {
  single_node: "Independent nodes",
  active_passive: "One node serves",
  active_active: "All nodes serve",
};

// True if the text contains the node's id as a whole word.
export function mentions(text: string, id: string): boolean {
  const escaped = id.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
  return new RegExp(`(^|[^\\w.-])${escaped}($|[^\\w-])`).test(text);
}
