// A logged prompt and its response. Clients and models wrote them, so they are shown as text and never as markup.
import { useMutation } from "@tanstack/react-query";

import type { Answer, ApiError } from "../api/client";
import type { ExplainResponse } from "../api/responses.gen";
import { Copy, Trouble } from "../components/basics";
import { count } from "../format";
import { explain } from "./api";
import { readRequest, readResponse, type Message, type Part } from "./messages";

// An agent's instructions and tool results are long, and would hide what the person has typed.
const kFoldedRoles = new Map([
  ["system", "Instructions"],
  ["developer", "Instructions"],
  ["tool", "Tool result"],
]);

function Folded({ label, text }: Part) {
  return (
    <details className="disclosure">
      <summary>
        {label} <span className="muted">· {count(text.length)} characters</span>
      </summary>
      <pre className="mono said">{text}</pre>
      <Copy text={text} label={label.toLowerCase()} />
    </details>
  );
}

function Messages({ label, of }: { label: string; of: Message[] }) {
  return (
    <ol className="turns" aria-label={label}>
      {of.map(({ role, parts }, i) => (
        <li key={i} className={role === "user" ? "turn user" : "turn"}>
          <div className="speaker">{role}</div>
          {parts.map((part, k) => {
            const folded = part.label || kFoldedRoles.get(role);
            if (folded !== undefined) return <Folded key={k} label={folded} text={part.text} />;
            return (
              <div key={k} className="said">
                {part.text}
              </div>
            );
          })}
        </li>
      ))}
    </ol>
  );
}

// Each read leaves an audit entry, so only a click causes one.
export function Conversation({ requestId }: { requestId: string }) {
  const read = useMutation<Answer<ExplainResponse>, ApiError>({ mutationFn: () => explain({ request_id: requestId }), gcTime: 0 });
  if (!read.isSuccess) {
    return (
      <>
        <div className="names">
          <button type="button" disabled={read.isPending} onClick={() => read.mutate()}>
            Read the conversation
          </button>
          <span className="muted small-text">The audit log records this.</span>
        </div>
        {read.error !== null && <Trouble error={read.error} />}
      </>
    );
  }

  const { request_text = "", answer_text = "" } = read.data.data;
  const { messages, omitted } = readRequest(request_text);
  return (
    <section className="stack" aria-label="Conversation">
      {omitted > 0 && <p className="muted small-text">Earlier messages that were not logged: {count(omitted)}</p>}
      <Messages label="Prompt" of={messages} />
      <Messages label="Response" of={readResponse(answer_text)} />
      <Folded label="The request as logged" text={request_text} />
      {answer_text !== "" && <Folded label="The response as logged" text={answer_text} />}
    </section>
  );
}
