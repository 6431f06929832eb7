import type { NodePart } from "../api/responses.gen";
import { Time } from "../components/basics";

type Reported = Pick<NodePart, "node_id" | "trouble"> & Partial<NodePart>;

// Says which nodes an answer about the whole cluster lacks, and of which it has only an earlier state.
export function Missing({ nodes, what = "What these nodes have served is not counted here." }: { nodes: Reported[]; what?: string }) {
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
  const reasons = [...new Set(missing.map((node) => node.trouble))];
  const names = (reason: string) => missing.flatMap((node) => (node.trouble === reason ? [node.node_id] : [])).join(", ");
  // Nodes leave an autoscaled cluster every day, which calls for no action.
  return (
    <div className={missing.every((node) => node.gone) ? "notice" : "notice tone-warn"} role="status">
      <div>
        {reasons.map((reason) => (
          <span key={reason}>
            <strong>Without {names(reason)}:</strong> {reason}.{" "}
          </span>
        ))}
        {what}
      </div>
    </div>
  );
}
