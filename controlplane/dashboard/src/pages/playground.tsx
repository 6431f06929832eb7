// A conversation with a model, through the same path as any client's request.
import { useEffect, useRef, useState, type FormEvent } from "react";

import { ApiError } from "../api/client";
import { Field } from "../components/basics";
import { Link, PageHead } from "../components/shell";
import { millis } from "../format";
import { handedOver, handOver } from "../keys/handover";
import { kModelNames, ModelNames } from "../traffic/models";
import { chat, type ChatMessage, type Reply } from "../traffic/stream";

interface Turn extends ChatMessage {
  reply?: Reply;
  first?: number; // milliseconds to the first piece
  whole?: number;
}

function Said({ turn }: { turn: Turn }) {
  return (
    <li className={`turn ${turn.role}`}>
      <div className="muted small-text">{turn.role === "user" ? "You" : "Model"}</div>
      <div className="said">{turn.content}</div>
      {turn.reply !== undefined && (
        <div className="muted small-text">
          First token after {millis(turn.first ?? 0)}, complete after {millis(turn.whole ?? 0)}
          {turn.reply.tokens === null ? "" : `, ${turn.reply.tokens} tokens`}.{" "}
          {turn.reply.requestId !== "" && <Link to={`/requests?id=${encodeURIComponent(turn.reply.requestId)}`}>How it was served</Link>}
        </div>
      )}
    </li>
  );
}

export default function Playground() {
  const [handed] = useState(handedOver);
  useEffect(() => handOver(""), []);
  const [turns, setTurns] = useState<Turn[]>([]);
  const [text, setText] = useState("");
  const [error, setError] = useState<ApiError | null>(null);
  const running = useRef<AbortController | null>(null);
  const [busy, setBusy] = useState(false);

  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const system = String(form.get("system")).trim();
    const asked: Turn[] = [...turns, { role: "user", content: text }];
    const messages = [...(system === "" ? [] : [{ role: "system" as const, content: system }]), ...asked.map(({ role, content }) => ({ role, content }))];
    const abort = new AbortController();
    const began = performance.now();
    let answer: Turn = { role: "assistant", content: "" };
    const show = (change: Partial<Turn>) => {
      answer = { ...answer, ...change };
      setTurns([...asked, answer]);
    };
    running.current = abort;
    setBusy(true);
    setError(null);
    setText("");
    show({});
    chat(
      String(form.get("key")).trim(),
      String(form.get("model")).trim(),
      messages,
      (piece) => show({ content: answer.content + piece, first: answer.first ?? (piece === "" ? undefined : performance.now() - began) }),
      abort.signal,
    )
      .then((reply) => show({ reply, whole: performance.now() - began }))
      .catch((thrown: unknown) => {
        if (answer.content === "") setTurns(turns);
        if (answer.content === "") setText(asked[asked.length - 1]!.content);
        if (!abort.signal.aborted) setError(thrown instanceof ApiError ? thrown : new ApiError(0, "", "The response is incomplete.", ""));
      })
      .finally(() => setBusy(false));
  };

  return (
    <>
      <PageHead title="Playground" about="Call a model as a client would: the key's rules, guardrails, limits and costs apply." />
      <form className="card playground" onSubmit={submit}>
        <div className="pair">
          <Field label="API key" hint="It stays in this page and is forgotten when you leave it.">
            {(id, hint) => <input id={id} name="key" type="password" required autoComplete="off" aria-describedby={hint} placeholder="sk_aur_…" defaultValue={handed} />}
          </Field>
          <Field label="Model or alias">
            {(id) => (
              <>
                <input id={id} name="model" required autoComplete="off" list={kModelNames} placeholder="provider/model" />
                <ModelNames />
              </>
            )}
          </Field>
        </div>
        <Field label="System prompt">{(id) => <input id={id} name="system" autoComplete="off" />}</Field>
        {turns.length > 0 && (
          <ol className="turns" aria-live="polite" aria-busy={busy}>
            {turns.map((turn, i) => (
              <Said key={i} turn={turn} />
            ))}
          </ol>
        )}
        {error !== null && (
          <div className="notice tone-bad" role="alert">
            <div>
              <strong>No response.</strong> {error.message}{" "}
              {error.request !== "" && <Link to={`/requests?id=${encodeURIComponent(error.request)}`}>Why it failed</Link>}
            </div>
          </div>
        )}
        <Field label="Message">
          {(id) => <textarea id={id} rows={3} required value={text} onChange={(event) => setText(event.target.value)} />}
        </Field>
        <div className="dialog-actions">
          {turns.length > 0 && !busy && (
            <button type="button" onClick={() => setTurns([])}>
              New conversation
            </button>
          )}
          {busy ? (
            <button type="button" onClick={() => running.current?.abort()}>
              Stop
            </button>
          ) : (
            <button type="submit" className="primary">
              Send
            </button>
          )}
        </div>
      </form>
    </>
  );
}
