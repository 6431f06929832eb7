// Who may join the cluster, and the keys that its nodes share.
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";

import { get, post, type Answer, type ApiError } from "../api/client";
import { kOnce, useClusterNodes, usePolicy } from "../api/hooks";
import type { ListGossipKeysResponse } from "../api/responses.gen";
import { ConfirmDialog } from "../cluster/confirm";
import { GossipKeyDialog } from "../cluster/gossipkey";
import { Invitations } from "../cluster/invitations";
import { JoinDialog } from "../cluster/join";
import { MembersKeys } from "../cluster/memberskeys";
import { ClusterTabs } from "../cluster/tabs";
import { ActionButton } from "../components/action";
import { Badge, Empty, Skeleton, Trouble } from "../components/basics";
import { PageHead } from "../components/shell";

type Opened = { action: "join" | "key" } | { action: "use" | "remove"; id: string } | null;

function useList<T>(path: string) {
  return useQuery<Answer<T>, ApiError>({ queryKey: ["cluster", path], queryFn: ({ signal }) => get(path, signal) });
}

function GossipKeys({ open }: { open: (opened: Opened) => void }) {
  const list = useList<ListGossipKeysResponse>("cluster/gossip-keys");
  if (list.data === undefined) return list.error === null ? <Skeleton label="Loading gossip keys" rows={3} /> : <Trouble error={list.error} retry={() => void list.refetch()} />;
  const { keys } = list.data.data;
  if (keys.length === 0) {
    return (
      <Empty title="Gossip is not encrypted">
        <p>
          Set <code>CLUSTER_GOSSIP_KEYS</code> on every node and restart them one by one.
        </p>
      </Empty>
    );
  }
  return (
    <ul className="cards">
      {keys.map((key) => (
        <li key={key.fingerprint} data-gossip-key={key.fingerprint}>
          <div className="card-top">
            <span className="names">
              <strong className="mono">{key.fingerprint}</strong>
              <Badge tone={key.primary ? "ok" : "idle"}>{key.primary ? "Primary" : "Accepted"}</Badge>
              {key.missing_on.length > 0 && <Badge tone="warn">Not yet on {key.missing_on.join(", ")}</Badge>}
            </span>
            {!key.primary && (
              <span className="row-actions">
                <ActionButton needs="access" className="small" disabled={key.missing_on.length > 0} onClick={() => open({ action: "use", id: key.fingerprint })} aria-label={`Use ${key.fingerprint}`}>
                  Use…
                </ActionButton>
                <ActionButton needs="access" className="small" onClick={() => open({ action: "remove", id: key.fingerprint })} aria-label={`Remove ${key.fingerprint}`}>
                  Remove…
                </ActionButton>
              </span>
            )}
          </div>
          <div className="card-facts">
            <span>{key.source === "config" ? "From the settings" : "Installed while running: put it into the settings too"}</span>
          </div>
        </li>
      ))}
    </ul>
  );
}

// After a new encryption key, what is stored is still sealed with the old one.
function Reseal() {
  const stored = (usePolicy("providers").data?.data.providers ?? []) as { name: string; source: string }[];
  const names = stored.filter((provider) => provider.source !== "environment").map((provider) => provider.name);
  const run = useMutation<number, ApiError>({
    mutationFn: async () => {
      for (const name of names) await post(`providers/${encodeURIComponent(name)}/reseal`);
      return names.length;
    },
  });
  return (
    <section className="card padded fields" aria-labelledby="reseal">
      <div className="section-head flush">
        <div>
          <h2 id="reseal">Provider keys</h2>
          <p className="muted">They are stored encrypted. After you change the encryption key, re-encrypt them before you remove the old key.</p>
          <p className="muted">
            For the secrets of MCP servers and webhooks, run <code>aurora-ctl providers reencrypt</code>.
          </p>
        </div>
        <ActionButton needs="write" disabled={run.isPending || names.length === 0} onClick={() => run.mutate()}>
          {run.isPending ? "Encrypting…" : "Re-encrypt"}
        </ActionButton>
      </div>
      {run.error !== null && <Trouble error={run.error} />}
      {run.isSuccess && (
        <div role="status">
          <Badge tone="ok">{`The keys of ${run.data} ${run.data === 1 ? "provider" : "providers"} are encrypted with the current key`}</Badge>
        </div>
      )}
    </section>
  );
}

export default function Joining() {
  const queries = useQueryClient();
  const nodes = useClusterNodes(kOnce, true);
  const [opened, setOpened] = useState<Opened>(null);
  const alone = nodes.data?.data.nodes.length === 0;
  const close = () => {
    setOpened(null);
    void queries.invalidateQueries({ queryKey: ["cluster"] });
  };
  const id = opened !== null && "id" in opened ? opened.id : "";
  const key = `cluster/gossip-keys/${id}`;
  return (
    <>
      <PageHead title="Cluster" about="Who may join, and the keys that the nodes share.">
        {!alone && (
          <ActionButton needs="access" className="primary" onClick={() => setOpened({ action: "join" })}>
            Add a node…
          </ActionButton>
        )}
      </PageHead>
      <ClusterTabs current="/joining" />
      {alone ? (
        <div className="card">
          <Empty title="Clustering is off on this node">
            <p>There is nothing to join.</p>
          </Empty>
        </div>
      ) : (
        <>
          <Invitations />
          <div className="section-head below">
            <h2>Gossip keys</h2>
            <ActionButton needs="access" onClick={() => setOpened({ action: "key" })}>
              Install a key…
            </ActionButton>
          </div>
          <div className="card">
            <GossipKeys open={setOpened} />
          </div>
          <MembersKeys />
        </>
      )}
      <div className="section-head below" />
      <Reseal />
      {opened?.action === "join" && <JoinDialog onClose={close} />}
      {opened?.action === "key" && <GossipKeyDialog onClose={close} />}
      {opened?.action === "use" && (
        <ConfirmDialog<unknown> title={`Use ${id}`} word={id} action="Use" path={`${key}/use`} body={{}} done={() => "Gossip is now encrypted with it."} danger={false} onClose={close}>
          <p>The previous key is accepted until you remove it.</p>
        </ConfirmDialog>
      )}
      {opened?.action === "remove" && (
        <ConfirmDialog<unknown> title={`Remove ${id}`} word={id} action="Remove" method="DELETE" path={key} done={() => "No member accepts it any more."} onClose={close}>
          <p>A node that knows only this key cannot talk to the others then. Remove it from the settings as well.</p>
        </ConfirmDialog>
      )}
    </>
  );
}
