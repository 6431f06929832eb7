// A conversation with a model, through the same path as any client's request.
import { useRef, useState, type FormEvent } from "react";

import { ApiError } from "../api/client";
import { Field } from "../components/basics";
import { Link, PageHead } from "../components/shell";
import { millis } from "../format";
import { rememberedKey, rememberKey } from "../keys/remembered";
import { useParam } from "../router";
import { kModelNames, ModelNames } from "../traffic/models";
import { CodeSample } from "../traffic/sample";
import { chat, type ChatMessage, type Reply } from "../traffic/stream";

interface Turn extends ChatMessage {
  reply?: Reply;
  first?: number; // milliseconds to the first piece
  whole?: number;
}

const kParameters = [
  { name: "temperature", label: "Temperature", min: 0, max: 2, step: "any" },
  { name: "top_p", label: "Top p", min: 0, max: 1, step: "any" },
  { name: "max_tokens", label: "Max tokens", min: 1, max: undefined, step: 1 },
] as const;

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
  const [key, setKey] = useState(rememberedKey);
  const [model, setModel] = useState(useParam("model", "")[0]);
  const [system, setSystem] = useState("");
  const [parameters, setParameters] = useState<Record<string, string>>({});
  const [turns, setTurns] = useState<Turn[]>([]);
  const [text, setText] = useState("");
  const [error, setError] = useState<ApiError | null>(null);
  const running = useRef<AbortController | null>(null);
  const [busy, setBusy] = useState(false);

  const bodyOf = (said: ChatMessage[]) => ({
    model: model.trim(),
    messages: [...(system.trim() === "" ? [] : [{ role: "system", content: system.trim() }]), ...said.map(({ role, content }) => ({ role, content }))],
    ...Object.fromEntries(Object.entries(parameters).flatMap(([name, value]) => (value === "" ? [] : [[name, Number(value)]]))),
  });
  const changeKey = (typed: string) => {
    setKey(typed);
    rememberKey(typed.trim());
  };

  const submit = (event: FormEvent) => {
    event.preventDefault();
    const asked: Turn[] = [...turns, { role: "user", content: text }];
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
      key.trim(),
      bodyOf(asked),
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
      <div className="beside">
        <form className="card playground" onSubmit={submit}>
          <div className="pair">
            <Field label="API key" hint="It is kept in this tab until you close it or sign out.">
              {(id, hint) => <input id={id} name="key" type="password" required autoComplete="off" aria-describedby={hint} placeholder="sk_aur_…" value={key} onChange={(event) => changeKey(event.target.value)} />}
            </Field>
            <Field label="Model or alias">
              {(id) => (
                <>
                  <input id={id} name="model" required autoComplete="off" list={kModelNames} placeholder="provider/model" value={model} onChange={(event) => setModel(event.target.value)} />
                  <ModelNames />
                </>
              )}
            </Field>
          </div>
          <div className="parameters">
            {kParameters.map(({ name, label, ...bounds }) => (
              <Field key={name} label={label}>
                {(id) => <input id={id} name={name} type="number" {...bounds} placeholder="default" value={parameters[name] ?? ""} onChange={(event) => setParameters({ ...parameters, [name]: event.target.value })} />}
              </Field>
            ))}
          </div>
          <Field label="System prompt">{(id) => <input id={id} name="system" autoComplete="off" value={system} onChange={(event) => setSystem(event.target.value)} />}</Field>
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
        <CodeSample body={{ ...bodyOf([{ role: "user", content: text || turns[0]?.content || "Hello" }]), model: model.trim() || "provider/model" }} />
      </div>
    </>
  );
}
