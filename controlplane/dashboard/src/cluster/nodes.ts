// How the pages name nodes and modes. Pure.
import type { ClusterNode } from "../api/responses.gen";

// "local" is the default of the setting, not a name that an operator chose.
export const nameOf = (node: ClusterNode) => (node.node_name === "" || node.node_name === "local" ? node.node_id : node.node_name);

export const kModes: Record<string, string> = {
  single_node: "Independent nodes",
  active_passive: "One node takes the traffic",
  active_active: "Ready nodes share the traffic",
};
