// A request in a list that has no room for a table.
import type { UsageEntry } from "../api/responses.gen";
import { Badge, Time } from "../components/basics";
import { count, millis } from "../format";
import { costOf, failed, statusOf } from "./request";

export function RequestCard({ of, open }: { of: UsageEntry; open: () => void }) {
  return (
    <li data-request={of.request_id}>
      <div className="card-top">
        <button type="button" className="link wrap-any" onClick={open}>
          {of.provider === "" ? of.model || "no model" : `${of.provider}/${of.model}`}
        </button>
        <Badge tone={failed(of) ? "bad" : "ok"}>{statusOf(of)}</Badge>
      </div>
      <div className="card-facts">
        <Time at={of.started_at} />
        {of.auth_key_name !== "" && <span>{of.auth_key_name}</span>}
        {of.user_path !== "" && <span className="wrap-any">{of.user_path}</span>}
        <span>{count(of.input_tokens + of.output_tokens)} tokens</span>
        <span>{costOf(of)}</span>
        <span>{millis(of.latency_us / 1000)}</span>
      </div>
      {failed(of) && <div className="muted small-text">{of.error || of.outcome.replaceAll("_", " ")}</div>}
    </li>
  );
}
