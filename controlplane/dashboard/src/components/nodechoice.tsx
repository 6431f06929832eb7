// Chooses the node that a page is about.
import { membersOf, type useNode } from "../api/everywhere";
import { kOnce, useClusterNodes } from "../api/hooks";

export function NodeChoice({ of }: { of: ReturnType<typeof useNode> }) {
  if (of.nodes.length < 2) return null;
  return (
    <select aria-label="Node" value={of.node} onChange={(event) => of.choose(event.target.value)}>
      {of.nodes.map((node) => (
        <option key={node} value={node}>
          Node {node}
        </option>
      ))}
    </select>
  );
}

interface FilterProps {
  node: string; // "" = all
  choose: (node: string) => void;
  answered: { node_id: string }[]; // the nodes of the page's answer
  mayList: boolean; // a team may not list the nodes, so it is offered those that answered
}

// Narrows a page about all nodes to one of them.
export function NodeFilter({ node, choose, answered, mayList }: FilterProps) {
  const members = membersOf(useClusterNodes(kOnce, mayList).data?.data.nodes ?? []);
  const nodes = [...new Set([node, ...[...members, ...answered].map((each) => each.node_id)])].filter((id) => id !== "").sort();
  if (nodes.length < 2 && node === "") return null;
  return (
    <select aria-label="Node" value={node} onChange={(event) => choose(event.target.value)}>
      <option value="">All nodes</option>
      {nodes.map((id) => (
        <option key={id} value={id}>
          Node {id}
        </option>
      ))}
    </select>
  );
}
