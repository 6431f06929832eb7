// A conversation with up to three models, through the same path as any client's request.
import { useRef, useState, type FormEvent } from "react";

import { Field } from "../components/basics";
import { PageHead } from "../components/shell";
import { rememberedKey, rememberKey } from "../keys/remembered";
import { ResponseView } from "../playground/response";
import { useRounds, type Contender } from "../playground/rounds";
import { useParam } from "../router";
import { kModelNames, ModelNames } from "../traffic/models";
import { CodeSample } from "../traffic/sample";
import type { ChatMessage } from "../traffic/stream";

const kModelLabels = ["Model or alias", "Second model", "Third model"];
const kParameters = [
  { name: "temperature", label: "Temperature", min: 0, max: 2, step: "any" },
  { name: "top_p", label: "Top p", min: 0, max: 1, step: "any" },
  { name: "max_tokens", label: "Max tokens", min: 1, max: undefined, step: 1 },
] as const;

function Contenders({ of, onChange }: { of: Contender[]; onChange: (contenders: Contender[]) => void }) {
  const lastColumn = useRef(0);
  const rename = (column: number, model: string) => onChange(of.map((each) => (each.column === column ? { column, model } : each)));
  return (
    <div className="side-by-side">
      {of.map(({ column, model }, i) => (
        <Field key={column} label={kModelLabels[i]!}>
          {(id) => (
            <div className="contender">
              <input id={id} name={i === 0 ? "model" : `model${i + 1}`} required autoComplete="off" list={kModelNames} placeholder="provider/model" value={model} onChange={(event) => rename(column, event.target.value)} />
              {i > 0 && (
                <button type="button" aria-label={`Remove the ${kModelLabels[i]!.toLowerCase()}`} onClick={() => onChange(of.filter((each) => each.column !== column))}>
                  ✕
                </button>
              )}
              {i === of.length - 1 && of.length < kModelLabels.length && (
                <button type="button" onClick={() => onChange([...of, { column: ++lastColumn.current, model: "" }])}>
                  Compare
                </button>
              )}
            </div>
          )}
        </Field>
      ))}
      <ModelNames />
    </div>
  );
}

export default function Playground() {
  const [key, setKey] = useState(rememberedKey);
  const [contenders, setContenders] = useState([{ column: 0, model: useParam("model", "")[0] }]);
  const [system, setSystem] = useState("");
  const [parameters, setParameters] = useState<Record<string, string>>({});
  const [text, setText] = useState("");

  const bodyOf = (model: string, said: ChatMessage[]) => ({
    model: model.trim(),
    messages: [...(system.trim() === "" ? [] : [{ role: "system", content: system.trim() }]), ...said],
    ...Object.fromEntries(Object.entries(parameters).flatMap(([name, value]) => (value === "" ? [] : [[name, Number(value)]]))),
  });
  const { rounds, busy, send, stop, clear } = useRounds(key.trim(), bodyOf);
  const changeKey = (typed: string) => {
    setKey(typed);
    // An admin token or the master key may be pasted here by mistake, so another text is stored only once it has worked.
    rememberKey(typed.trim().startsWith("sk_aur_") ? typed.trim() : "");
  };

  const submit = (event: FormEvent) => {
    event.preventDefault();
    setText("");
    void send(text, contenders).then((responded) => {
      if (responded) rememberKey(key.trim());
      else setText((typed) => typed || text);
    });
  };

  return (
    <>
      <PageHead title="Playground" about="Call a model as a client would: the key's rules, guardrails, limits and costs apply." />
      <div className={contenders.length === 1 ? "beside" : "stack"}>
        <form className="card playground" onSubmit={submit}>
          <div className="pair">
            <Field label="API key" hint="It is kept in this tab until you close it or sign out.">
              {(id, hint) => <input id={id} name="key" type="password" required autoComplete="off" aria-describedby={hint} placeholder="sk_aur_…" value={key} onChange={(event) => changeKey(event.target.value)} />}
            </Field>
            <Field label="System prompt">{(id) => <input id={id} name="system" autoComplete="off" value={system} onChange={(event) => setSystem(event.target.value)} />}</Field>
          </div>
          <div className="parameters">
            {kParameters.map(({ name, label, ...bounds }) => (
              <Field key={name} label={label}>
                {(id) => <input id={id} name={name} type="number" {...bounds} placeholder="default" value={parameters[name] ?? ""} onChange={(event) => setParameters({ ...parameters, [name]: event.target.value })} />}
              </Field>
            ))}
          </div>
          <Contenders of={contenders} onChange={setContenders} />
          {rounds.length > 0 && (
            <ol className="turns" aria-live="polite" aria-busy={busy}>
              {rounds.map(({ message, responses }, i) => (
                <li key={i} className="stack">
                  <div className="turn user">
                    <div className="speaker">You</div>
                    <div className="said">{message}</div>
                  </div>
                  <div className="side-by-side">
                    {responses.map((response) => (
                      <ResponseView key={response.column} of={response} />
                    ))}
                  </div>
                </li>
              ))}
            </ol>
          )}
          <Field label="Message">
            {(id) => <textarea id={id} rows={3} required value={text} onChange={(event) => setText(event.target.value)} />}
          </Field>
          <div className="dialog-actions">
            {rounds.length > 0 && !busy && (
              <button type="button" onClick={clear}>
                New conversation
              </button>
            )}
            {busy ? (
              <button key="stop" type="button" onClick={stop}>
                Stop
              </button>
            ) : (
              <button type="submit" className="primary">
                Send
              </button>
            )}
          </div>
        </form>
        <CodeSample body={bodyOf(contenders[0]?.model || "provider/model", [{ role: "user", content: text || rounds[0]?.message || "Hello" }])} />
      </div>
    </>
  );
}
