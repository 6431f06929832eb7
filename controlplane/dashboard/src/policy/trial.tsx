// What guardrails would make of a text. No provider is asked.
import type { FormEvent } from "react";

import { Dialog, Field, Trouble } from "../components/basics";
import { FindingList } from "../traffic/findings";
import { useTrial } from "../traffic/trial";

// The text of the last message, as the provider would get it.
function textLeft(body: string): string {
  const { messages } = JSON.parse(body) as { messages?: { content?: unknown }[] };
  const content = messages?.[messages.length - 1]?.content;
  return typeof content === "string" ? content : JSON.stringify(content, null, 2);
}

export function GuardrailTrial({ onClose }: { onClose: () => void }) {
  const { found, error, busy, ask } = useTrial();
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    ask(String(form.get("key")).trim(), String(form.get("model")).trim(), String(form.get("text")));
  };
  return (
    <Dialog title="Try the guardrails" onClose={onClose} edited={false}>
      <form className="fields" onSubmit={submit}>
        <Field label="Text of a request">{(id) => <textarea id={id} name="text" rows={4} required />}</Field>
        <div className="pair">
          <Field label="Name of the key that sends it">{(id) => <input id={id} name="key" required autoComplete="off" />}</Field>
          <Field label="Model or alias">{(id) => <input id={id} name="model" required autoComplete="off" placeholder="provider/model" />}</Field>
        </div>
        <div className="dialog-actions">
          <button type="submit" className="primary" disabled={busy}>
            Try
          </button>
        </div>
      </form>
      {error !== null && <Trouble error={error} />}
      {found !== null && (
        <div role="status">
          <p>
            <strong>{found.result}</strong>
          </p>
          {found.changed_body !== "" && (
            <p>
              The provider gets: <span className="mono wrap-any">{textLeft(found.changed_body)}</span>
            </p>
          )}
          <FindingList of={found.findings} />
          <p className="muted small-text">{found.guardrails.length === 0 ? "No guardrail applies to this key and model." : `Applied: ${found.guardrails.join(", ")}.`}</p>
        </div>
      )}
    </Dialog>
  );
}
