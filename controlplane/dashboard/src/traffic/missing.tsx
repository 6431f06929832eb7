import { Time } from "../components/basics";
import type { NodePart } from "./api";

// Says which nodes an answer about the whole cluster lacks, and of which it has only an earlier state.
export function Missing({ nodes, what = "What these nodes have served is not counted here." }: { nodes: NodePart[]; what?: string }) {
  const missing = nodes.filter((node) => node.trouble !== "");
  const earlier = nodes.filter((node) => typeof node.as_of === "string");
  if (missing.length === 0) {
    if (earlier.length === 0) return null;
    return (
      <div className="notice" role="status">
        <div>
          {earlier.map((node) => (
            <div key={node.node_id}>
              <strong>No response from {node.node_id}.</strong> What it served until <Time at={node.as_of ?? null} /> is counted here.
            </div>
          ))}
        </div>
      </div>
    );
  }
  return (
    <div className="notice tone-warn" role="status">
      <div>
        <strong>Without {missing.map((node) => node.node_id).join(", ")}:</strong> {missing[0]!.trouble}. {what}
      </div>
    </div>
  );
}
