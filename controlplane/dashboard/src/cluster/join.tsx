// What a new node needs to join: a token that is made here, and where the others are.
import { useMutation } from "@tanstack/react-query";

import { post, type Answer, type ApiError } from "../api/client";
import type { ClusterNode } from "../api/types";
import { Copy, Dialog, Trouble } from "../components/basics";

interface Token {
  token: { token: string };
}

export function JoinDialog({ nodes, onClose }: { nodes: ClusterNode[]; onClose: () => void }) {
  const make = useMutation<Answer<Token>, ApiError>({ mutationFn: () => post<Token>("cluster/join-tokens", {}), gcTime: 0 });
  const seeds = nodes.filter((node) => node.status === "alive" && node.gossip_addr !== "").map((node) => node.gossip_addr);
  const lines = [
    "CLUSTER_ENABLED=true",
    `CLUSTER_NODE_ID=n${nodes.length + 1}`,
    `CLUSTER_SEED_NODES=${seeds.slice(0, 3).join(",")}`,
    `CLUSTER_JOIN_TOKEN=${make.data?.data.token.token ?? ""}`,
  ].join("\n");
  return (
    <Dialog title="Add a node" onClose={onClose} sticky={make.isSuccess}>
      {make.isSuccess ? (
        <div className="fields">
          <p>Start Aurora on the new machine with these variables. The token is shown only once; one node can join with it within a day.</p>
          <div className="secret">
            <pre data-testid="join">{lines}</pre>
            <Copy text={lines} label="the variables" />
          </div>
          <div className="dialog-actions">
            <button type="button" className="primary" onClick={onClose} autoFocus>
              Done
            </button>
          </div>
        </div>
      ) : (
        <form
          className="fields"
          onSubmit={(event) => {
            event.preventDefault();
            make.mutate();
          }}
        >
          <p>A node joins with a token. It then gets the whole policy, and serves requests like the others.</p>
          {make.error !== null && <Trouble error={make.error} />}
          <div className="dialog-actions">
            <button type="button" onClick={onClose}>
              Cancel
            </button>
            <button type="submit" className="primary" disabled={make.isPending}>
              Create a token
            </button>
          </div>
        </form>
      )}
    </Dialog>
  );
}
