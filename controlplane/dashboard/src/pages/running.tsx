// The requests that the nodes are serving now.
import { useEverywhere } from "../api/everywhere";
import type { ListExchangesResponse } from "../api/responses.gen";
import { Empty, Skeleton, Trouble } from "../components/basics";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { PageHead } from "../components/shell";
import { count, millis } from "../format";
import { KeyName } from "../keys/name";
import { Missing } from "../traffic/missing";
import { RequestTabs } from "../traffic/tabs";

const kKeys = [["exchanges"]];
const kPhases: Record<string, string> = {
  read_body: "Receiving the request",
  await_memory: "Waiting for memory",
  offload: "Processing a large body",
  dial: "Connecting to the provider",
  await_head: "Waiting for the provider",
  preview: "Waiting for the provider",
  relay: "Receiving the response",
};

export default function Running() {
  const refresh = useRefresh();
  const query = useEverywhere<ListExchangesResponse>("exchanges", refresh);
  const parts = query.data?.data ?? [];
  const total = parts.reduce((sum, part) => sum + (part.said?.total ?? 0), 0);
  const running = parts
    .flatMap((part) => (part.said?.exchanges ?? []).map((one) => ({ ...one, node: part.node_id })))
    .sort((a, b) => b.age_ms - a.age_ms);
  return (
    <>
      <PageHead title="Requests" about="What all nodes are serving now, the longest first.">
        <RefreshBar refresh={refresh} query={query} keys={kKeys} />
      </PageHead>
      <RequestTabs current="/running" />
      <StaleNotice refresh={refresh} query={query} />
      <Missing nodes={parts} what="What these nodes serve is not shown." />
      {query.data === undefined ? (
        query.error === null ? (
          <Skeleton label="Loading requests" rows={4} />
        ) : (
          <Trouble error={query.error} retry={() => void query.refetch()} />
        )
      ) : (
        <div className="card">
          {running.length === 0 ? (
            <Empty title="No running requests">
              <p>Requests that have ended are under Served.</p>
            </Empty>
          ) : (
            <ul className="cards" aria-label={`${count(total)} running requests`}>
              {running.map((one) => (
                <li key={one.request_id}>
                  <div className="card-top">
                    <strong className="wrap-any">{one.provider === "" ? one.model || one.endpoint : `${one.provider}/${one.model}`}</strong>
                    <span>{millis(one.age_ms)}</span>
                  </div>
                  <div className="card-facts">
                    <span>{kPhases[one.phase] ?? one.phase.replaceAll("_", " ")}</span>
                    {one.key_id !== "" && (
                      <span>
                        <KeyName id={one.key_id} />
                      </span>
                    )}
                    {parts.length > 1 && <span>on {one.node}</span>}
                    {one.attempts > 1 && <span>attempt {one.attempts}</span>}
                    <span className="mono muted">{one.request_id}</span>
                  </div>
                </li>
              ))}
            </ul>
          )}
        </div>
      )}
    </>
  );
}
