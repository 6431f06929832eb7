// Whether all nodes have the same policy, and what is missing where.
import { useMutation } from "@tanstack/react-query";

import { post, type Answer, type ApiError } from "../api/client";
import { useEverywhere, type Part } from "../api/everywhere";
import { useList } from "../api/list";
import type { ListSyncConflictsResponse, VerifiedNode, VerifySyncResponse } from "../api/responses.gen";
import type { SyncStatus } from "../api/types";
import { ClusterTabs } from "../cluster/tabs";
import { ActionButton } from "../components/action";
import { Badge, Empty, Skeleton, Time, Trouble } from "../components/basics";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { PageHead } from "../components/shell";
import { Pager, Search } from "../components/table";
import { explanationOf, VerdictBadge } from "../components/verdict";
import { count } from "../format";

const kKeys = [["sync"], ["conflicts"]];
const kVerifyWithinMs = 15_000;

function Nodes({ parts }: { parts: Part<SyncStatus>[] }) {
  return (
    <ul className="cards">
      {parts.map(({ node_id, trouble, said }) => (
        <li key={node_id} data-sync={node_id}>
          <div className="card-top">
            <strong>{node_id}</strong>
            {trouble !== "" ? <Badge tone="bad">{trouble}</Badge> : <Badge tone={said?.caught_up === true ? "ok" : "warn"}>{said?.caught_up === true ? "Has caught up" : "Catching up"}</Badge>}
          </div>
          <div className="card-facts">
            {(said?.peers ?? []).map((peer) => (
              <span key={peer.node_id} className="names">
                From {peer.node_id}
                <VerdictBadge of={peer.verdict} />
                {explanationOf(peer.verdict)}
              </span>
            ))}
          </div>
        </li>
      ))}
    </ul>
  );
}

function sentenceOf(node: VerifiedNode): string {
  if (node.trouble !== "") return node.trouble;
  const { rows, wrong, repaired, unreadable } = node.check ?? { rows: 0, wrong: 0, repaired: 0, unreadable: 0 };
  const parts = [`${count(rows)} rows`];
  if (node.different > 0) parts.push(`${count(node.different)} differ`);
  if (wrong > 0) parts.push(`${count(wrong)} wrong`);
  if (unreadable > 0) parts.push(`${count(unreadable)} unreadable`);
  if (repaired > 0) parts.push(`${count(repaired)} repaired`);
  return parts.join(", ");
}

function Compare() {
  const run = useMutation<Answer<VerifySyncResponse>, ApiError, boolean>({ mutationFn: (repair) => post<VerifySyncResponse>("sync/verify", { repair, timeout_ms: kVerifyWithinMs }) });
  const found = run.data?.data;
  return (
    <section className="card padded fields" aria-labelledby="compare">
      <div className="section-head flush">
        <div>
          <h2 id="compare">Compare the nodes</h2>
          <p className="muted">Each node reads its stored policy and compares it with the others. A repair loses no writes.</p>
        </div>
        <span className="row-actions">
          <ActionButton needs="operate" disabled={run.isPending} onClick={() => run.mutate(false)}>
            {run.isPending ? "Comparing…" : "Compare"}
          </ActionButton>
          {found !== undefined && !found.good && (
            <ActionButton needs="operate" disabled={run.isPending} onClick={() => run.mutate(true)}>
              Repair
            </ActionButton>
          )}
        </span>
      </div>
      {run.error !== null && <Trouble error={run.error} />}
      {found !== undefined && (
        <div role="status">
          <Badge tone={!found.good ? "bad" : found.complete ? "ok" : "warn"}>
            {!found.good ? "Something differs" : found.complete ? "All nodes have the same policy" : "The responding nodes are equal; a node did not respond"}
          </Badge>
          <ul className="plain small-text">
            {found.nodes.map((node) => (
              <li key={node.node_id}>
                <strong>{node.node_id}</strong>: {sentenceOf(node)}
              </li>
            ))}
          </ul>
        </div>
      )}
    </section>
  );
}

function Conflicts() {
  const list = useList<ListSyncConflictsResponse>("sync/conflicts", { key: ["conflicts"], sort: "id" });
  const { error, data, isPlaceholderData, refetch } = list.query;
  const conflicts = data?.data.conflicts ?? [];
  if (error !== null) return <Trouble error={error} retry={() => void refetch()} />;
  if (conflicts.length === 0 && list.search === "" && list.page === 0 && !isPlaceholderData) return null;
  return (
    <section aria-labelledby="conflicts">
      <div className="section-head">
        <div>
          <h2 id="conflicts">Concurrent writes</h2>
          <p className="muted">The newest value applies. Save the entity again to resolve the conflict.</p>
        </div>
        <div className="toolbar">
          <Search label="Search conflicts" of={list} />
        </div>
      </div>
      <ul className="card cards">
        {conflicts.map((conflict) => (
          <li key={`${conflict.kind} ${conflict.id}`}>
            <strong className="wrap-any">
              {conflict.kind} {conflict.id}
            </strong>
            {conflict.values.map((value) => (
              <div key={value.node_uid} className="small-text wrap-any">
                <Time at={value.at} />
                {value.newest ? ", counts: " : ": "}
                {value.deleted ? "deleted" : <span className="mono">{value.value}</span>}
              </div>
            ))}
          </li>
        ))}
      </ul>
      <Pager list={list} total={data?.data.total ?? 0} label="Conflicts" />
    </section>
  );
}

export default function Sync() {
  const refresh = useRefresh();
  const states = useEverywhere<SyncStatus>("sync/status", refresh);
  const parts = states.data?.data ?? [];
  const alone = parts.length === 1 && parts[0]!.said?.enabled === false;
  return (
    <>
      <PageHead title="Cluster" about="Every node stores the whole policy. This page shows the replication lag of each.">
        <RefreshBar refresh={refresh} query={states} keys={kKeys} />
      </PageHead>
      <ClusterTabs current="/sync" />
      <StaleNotice refresh={refresh} query={states} />
      {states.data === undefined ? (
        states.error === null ? (
          <Skeleton label="Loading the nodes" rows={4} />
        ) : (
          <Trouble error={states.error} retry={() => void states.refetch()} />
        )
      ) : (
        <div className="card">{alone ? <Empty title="This node is alone"><p>It has no other to compare with. Its own storage can be checked below.</p></Empty> : <Nodes parts={parts} />}</div>
      )}
      <div className="below">
        <Compare />
      </div>
      <Conflicts />
    </>
  );
}
