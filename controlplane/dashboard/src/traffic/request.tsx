// One request that some node has served: who sent it, what became of it, and by which rules.
import { Fragment, type ReactNode } from "react";

import type { UsageEntry } from "../api/responses.gen";
import { Copy, Dialog, Skeleton, Trouble } from "../components/basics";
import { useMayOpen } from "../components/reach";
import { Link } from "../components/shell";
import { absolute, count, millis, usd } from "../format";
import { pageOf } from "../people/api";
import { EraseText } from "../people/erase";
import { periodAt } from "../usage/month";
import { savingsOf } from "../usage/promptcache";
import { useServed } from "./api";
import { Conversation } from "./conversation";
import { FindingList } from "./findings";

// A request with tokens and without a price has no known cost, which is not the same as none.
export const unpriced = (request: UsageEntry) =>
  (request.partly_priced === true && request.cost_nano_usd === 0) || (request.cost_source === "" && !request.cache_hit && request.input_tokens + request.output_tokens > 0);

export function costOf(request: UsageEntry): string {
  if (unpriced(request)) return "unpriced";
  const cost = usd(request.cost_nano_usd / 1e9);
  if (request.cost_source === "estimate") return `${cost} (estimated price)`;
  if (!request.tokens_unread) return request.partly_priced === true ? `${cost} (partly priced)` : cost;
  return request.cost_nano_usd === 0 ? "unknown" : `${cost} (estimated)`;
}

// A client that has left before the response got no status.
export const statusOf = ({ status, outcome }: UsageEntry) => (status === 0 ? outcome.replaceAll("_", " ") : String(status));

// Clients repeat their request ids. A node of 0.6.0 has no log ids.
export const idOf = (request: UsageEntry) => request.log_id || request.request_id;

export const failed = (request: UsageEntry) => request.status >= 400 || request.outcome !== "success";

const kQueueCauses: Record<string, string> = {
  requests: "the provider's request quota",
  tokens: "the provider's token quota",
  input_tokens: "the provider's input token quota",
  output_tokens: "the provider's output token quota",
  learned_rate: "the rate learned from the provider's 429s",
  concurrency: "the provider's concurrency limit",
  cooldown: "a cooldown after a 429",
};

const queueOf = ({ queue_ms = 0, queue_cause = "" }: UsageEntry) => (queue_cause === "" ? "none" : `${millis(queue_ms)}, limited by ${kQueueCauses[queue_cause] ?? queue_cause}`);

function Attempts({ of }: { of: UsageEntry }) {
  if (of.attempts < 2) return <>{of.attempts}</>;
  return (
    <ol className="steps">
      {of.attempt_log.map(({ provider, model, status, failure, duration_ms, credential_id }, i) => (
        <li key={i}>
          {provider}/{model}: {failure === "" ? "served" : failure.replaceAll("_", " ")}
          <span className="muted">
            {status > 0 && `, HTTP ${status}`}, {millis(duration_ms)}
            {credential_id && `, credential ${credential_id}`}
          </span>
        </li>
      ))}
    </ol>
  );
}

const kRescues: Record<string, string> = { retry: "a retry", fallback: "a fallback", node: "this node, because the first one could not reach the provider" };

// Only a request that has met a failure has these.
function causesOf({ rescued_by = "", decided_by = "", skipped_targets = [] }: UsageEntry): [string, ReactNode][] {
  const skipped = skipped_targets.map(({ target, reason }, i) => (
    <div key={i}>
      {target}: <span className="muted">{reason}</span>
    </div>
  ));
  return Object.entries({ "Rescued by": kRescues[rescued_by] ?? rescued_by, "Decided by": decided_by, "Skipped targets": skipped }).filter(([, value]) => value.length > 0);
}

function Facts({ of }: { of: UsageEntry }) {
  const facts: [string, ReactNode][] = [
    [
      "Request",
      <span key="id" className="mono">
        {of.request_id} <Copy text={of.request_id} label="request id" />
      </span>,
    ],
    ["Time", absolute(of.started_at)],
    ["Key", of.auth_key_name || of.auth_key_id || "none"],
    ["User path", of.user_path || "none"],
    ["Person", of.person ? <Link to={pageOf(of.person, periodAt(of.started_at))}>{of.person}</Link> : "none"],
    ["Client address", of.client_address || "none recorded"],
    ["Client program", of.client_program || "none recorded"],
    ["Endpoint", of.endpoint],
    ["Alias", of.alias || "none"],
    ["Session", of.session || "none"],
    ["Tags", of.tags?.join(", ") || "none"],
    ["Model", of.provider === "" ? `${of.model || "none"}; no provider was called` : `${of.provider}/${of.model}`],
    ...(of.server ? [["Server", of.server] satisfies [string, ReactNode]] : []),
    ["Credential", of.credential_id || "none recorded"],
    ["Outcome", of.status === 0 ? of.outcome : `HTTP ${of.status} · ${of.outcome}`],
    ["Error", of.error || "none"],
    ...causesOf(of),
    ["Attempts", <Attempts key="attempts" of={of} />],
    ["Tokens", `${count(of.input_tokens)} in, ${count(of.output_tokens)} out`],
    ["Prompt cache", [`${count(of.cached_input_tokens)} tokens read`, `${count(of.cache_creation_input_tokens)} written`, savingsOf(of)].filter(Boolean).join(", ")],
    ["Cost", costOf(of)],
    ["Latency", `${millis(of.latency_us / 1000)}${of.time_to_first_token_us > 0 ? `, first token after ${millis(of.time_to_first_token_us / 1000)}` : ""}`],
    ["Queue wait", queueOf(of)],
    ["Guardrails", of.guardrails || "none applied"],
    ["Findings", of.findings?.length ? <FindingList key="findings" of={of.findings} /> : "none"],
    ["Served by", of.node_id],
    ["Provider's id", of.upstream_request_id || "none"],
  ];
  return (
    <dl className="facts">
      {facts.map(([label, value]) => (
        <Fragment key={label}>
          <dt>{label}</dt>
          <dd className="wrap-any">{value}</dd>
        </Fragment>
      ))}
    </dl>
  );
}

// What to do about it, as far as the outcome tells.
function adviceOf({ status, outcome, provider, queue_cause, auth_key_id }: UsageEntry): [text: string, action?: string, to?: string] {
  if (status === 429 && queue_cause) return ["The provider had no capacity left.", "See its quota usage", "/policy?kind=capacities"];
  if (outcome === "rate_limited" && provider === "") return ["A budget or limit is used up.", "See budget usage", `/limits?key=${encodeURIComponent(auth_key_id)}`];
  if (outcome === "rate_limited") return ["The provider's key is rate limited, or has no credit.", "See its keys", "/providers"];
  if (outcome === "connect_error" || outcome === "timeout") return ["The provider did not respond.", "Test it", "/providers"];
  if (outcome === "server_error") return ["The provider returned a server error. An alias with a fallback model would hide such errors from clients.", "See the aliases", "/policy?kind=aliases"];
  if (status === 401 && outcome === "rejected") return ["The client needs a key that works.", "See the keys", "/keys"];
  if (status === 401 && outcome === "client_error") return ["The provider rejected its own key, not the client's API key.", "See its keys", "/providers"];
  if (status === 402 && outcome === "client_error") return ["The provider's account has no credit.", "See its keys", "/providers"];
  if (status === 404) return ["No provider has this model.", "See the providers", "/providers"];
  return [outcome === "client_error" ? "The provider rejected the request." : ""];
}

function Advice({ of }: { of: UsageEntry }) {
  const mayOpen = useMayOpen();
  const [text, action, to] = adviceOf(of);
  return (
    <>
      {text} {to !== undefined && mayOpen(to) && <Link to={to}>{action}</Link>}
    </>
  );
}

export function RequestDrawer({ id, onClose }: { id: string; onClose: () => void }) {
  const query = useServed(id);
  const explained = query.data?.data;
  const served = explained?.served ?? undefined;
  const hasText = Boolean(explained?.has_texts || explained?.request_text);
  return (
    <Dialog drawer title="Request" onClose={onClose}>
      {query.error !== null ? <Trouble error={query.error} retry={() => void query.refetch()} /> : served === undefined ? <Skeleton label="Loading the request" rows={8} /> : (
        <>
          <div className={`notice tone-${failed(served) ? "bad" : "ok"}`}>
            <div>
              <strong>{failed(served) ? "It failed" : "It succeeded"}:</strong> {explained?.result}
              {served.error !== "" && served.error !== served.outcome && <div className="wrap-any">{failed(served) ? `The error: ${served.error}` : served.error}</div>}
              {failed(served) && (
                <div>
                  <Advice of={served} />
                </div>
              )}
            </div>
          </div>
          {hasText && <Conversation key={id} requestId={id} />}
          <EraseText logId={served.log_id} hasText={hasText} />
          <Facts of={served} />
        </>
      )}
    </Dialog>
  );
}
