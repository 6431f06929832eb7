// One model's response in the playground, with its time and cost.
import { useQuery } from "@tanstack/react-query";

import { get } from "../api/client";
import { boundsOf, lastHours } from "../api/range";
import type { ListUsageResponse } from "../api/responses.gen";
import { Link } from "../components/shell";
import { millis } from "../format";
import { queryOf } from "../traffic/api";
import { costOf } from "../traffic/request";
import { Markdown } from "./markdown";
import type { ModelResponse } from "./rounds";

const kLogReads = 10;
const kLogDelayMs = 700;

// A stream has no header with its cost, and its entry in the request log appears a moment after its end.
function Cost({ requestId }: { requestId: string }) {
  const entry = useQuery({
    queryKey: ["playground", requestId],
    queryFn: async ({ signal }) => {
      const [found] = (await get<ListUsageResponse>(`usage/log?${queryOf({ request_id: requestId, page_size: "1", ...boundsOf(lastHours(1)) })}`, signal)).data.entries;
      if (found === undefined) throw new Error("The request is not logged.");
      return found;
    },
    retry: kLogReads,
    retryDelay: kLogDelayMs,
    staleTime: Infinity,
  });
  if (entry.data === undefined) return <span>{entry.isError ? "Cost unknown" : "Cost…"}</span>;
  return <strong>{costOf(entry.data)}</strong>;
}

const kEndings: Record<string, string> = {
  length: "The response reached the limit of tokens. Raise Max tokens to get more.",
  content_filter: "The provider's content filter ended the response.",
  tool_calls: "The model has called a tool, which the playground does not run.",
};

function Ending({ of, reason }: { of: ModelResponse; reason: string }) {
  const isEmpty = of.content === "" && of.refusal === "" && of.toolCalls === "";
  const what = isEmpty && (of.reasoning === "" ? "The model returned no text." : "The model returned only reasoning.");
  const isUsual = reason === "stop" || reason === "";
  const why = isUsual ? isEmpty && reason !== "" && "It ended the response itself." : (kEndings[reason] ?? `The response ended with the reason "${reason}".`);
  if (!what && !why) return null;
  return (
    <div className="notice tone-warn" role="status">
      <div>{[what, why].filter(Boolean).join(" ")}</div>
    </div>
  );
}

export function ResponseView({ of }: { of: ModelResponse }) {
  const { model, content, reasoning, refusal, toolCalls, firstMs, wholeMs, reply, error } = of;
  return (
    <div className="turn assistant">
      <div className="speaker">{model}</div>
      {reasoning !== "" && (
        <details open={content === ""}>
          <summary className="small-text">Reasoning</summary>
          <div className="said muted">{reasoning}</div>
        </details>
      )}
      <Markdown text={content} />
      {toolCalls !== "" && <div className="said mono">{toolCalls.trim()}</div>}
      {refusal !== "" && (
        <div className="notice tone-warn" role="status">
          <div>
            <strong>The model refused.</strong> {refusal}
          </div>
        </div>
      )}
      {reply !== undefined && <Ending of={of} reason={reply.finishReason} />}
      {reply === undefined && error === undefined && <div className="muted">{wholeMs === undefined ? "…" : "Stopped"}</div>}
      {error !== undefined && (
        <div className="notice tone-bad" role="alert">
          <div>
            <strong>No response.</strong> {error.message} {error.request !== "" && <Link to={`/requests?${queryOf({ id: error.request })}`}>Why it failed</Link>}
          </div>
        </div>
      )}
      {reply !== undefined && (
        <div className="card-facts">
          {reply.requestId !== "" && <Cost requestId={reply.requestId} />}
          <strong>{millis(wholeMs ?? 0)}</strong>
          {firstMs !== undefined && <span>First token after {millis(firstMs)}</span>}
          {reply.tokens !== null && <span>{reply.tokens} tokens</span>}
          {reply.requestId !== "" && <Link to={`/requests?${queryOf({ id: reply.requestId })}`}>How it was served</Link>}
        </div>
      )}
    </div>
  );
}
