// Leads from an empty gateway to its first response, without leaving the page.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";

import type { ApiError } from "../api/client";
import { usePolicy, usePolled, type Refresh } from "../api/hooks";
import type { ListServedModelsResponse, ProviderStatus, SaveEditsResponse, ServedModel } from "../api/responses.gen";
import type { WrittenKey } from "../api/types";
import { ActionButton } from "../components/action";
import { Trouble } from "../components/basics";
import { Link } from "../components/shell";
import { VerdictBadge } from "../components/verdict";
import { kWait, newId, saving } from "../forms/edits";
import { useWrite } from "../forms/write";
import { rememberedKey, rememberKey } from "../keys/remembered";
import { Secret } from "../keys/result";
import { EditDialog } from "../policy/dialogs";
import { kKinds, type Entity } from "../policy/kinds";
import { useProviderHealth } from "../traffic/api";
import { CodeSample } from "../traffic/sample";
import { chat, type Reply } from "../traffic/stream";

const kWhileWaiting: Refresh = { seconds: 3, paused: false }; // A new provider's list of models takes a moment.
const kResponseWithinMs = 120_000;
const kChatContextMin = 100_000;
const kPrompt = "Say hello in one sentence.";
const kProviderKind = kKinds.find((kind) => kind.path === "providers")!;

// A provider's list also has models for images, speech and embeddings. Those lack an output price or a large context.
function cheapChatModel(models: ServedModel[]): string {
  const chatting = models.filter((model) => (model.output_per_mtok ?? 0) > 0 && model.context_window >= kChatContextMin);
  return (chatting.sort((a, b) => a.output_per_mtok! - b.output_per_mtok!)[0] ?? models[0])?.id ?? "";
}

function Step({ number, title, done, children }: { number: number; title: string; done: boolean; children: ReactNode }) {
  return (
    <li>
      <span className={`step-mark tone-${done ? "ok" : "info"}`} role="img" aria-label={done ? "Done" : "To do"}>
        {done ? "✓" : number}
      </span>
      <div className="fields">
        <h3>{title}</h3>
        {children}
      </div>
    </li>
  );
}

function ProviderStep({ providers }: { providers: ProviderStatus[] }) {
  const stored = ((usePolicy("providers").data?.data.providers ?? []) as Entity[]).filter(({ source }) => source !== "environment");
  const [editing, setEditing] = useState<{ of: Entity | null } | null>(null);
  const troubled = providers.filter(({ cause, discovery_error }) => cause || discovery_error);
  const working = providers.filter((provider) => !troubled.includes(provider)).map(({ name }) => name);
  return (
    <Step number={1} title="Connect a provider" done={working.length > 0}>
      {troubled.map((provider) => {
        const of = stored.find(({ name }) => name === provider.name);
        return (
          <div key={provider.name} className="notice tone-warn">
            <div>
              <strong>{provider.name}</strong> <VerdictBadge of={provider.verdict} /> {provider.problems?.join(" ")}
            </div>
            {of !== undefined && (
              <ActionButton needs="write" onClick={() => setEditing({ of })}>
                Edit…
              </ActionButton>
            )}
          </div>
        );
      })}
      <div className="step-row">
        <ActionButton needs="write" className={providers.length === 0 ? "primary" : undefined} onClick={() => setEditing({ of: null })}>
          Add a provider…
        </ActionButton>
        <span className="muted wrap-any">{working.length > 0 ? `You have ${working.join(", ")}.` : "OpenAI, Anthropic, Gemini, a cloud, or a server of your own."}</span>
      </div>
      {editing !== null && <EditDialog kind={kProviderKind} of={editing.of} onClose={() => setEditing(null)} />}
    </Step>
  );
}

function KeyStep({ secret, onChange, isNext }: { secret: string; onChange: (secret: string) => void; isNext: boolean }) {
  const [id] = useState(newId);
  const [mustRotate, setMustRotate] = useState(false); // The key exists, but the response with its secret was lost.
  const create = useWrite<Partial<SaveEditsResponse & WrittenKey>>({
    request: () => ({ ...(mustRotate ? { method: "POST", path: `auth-keys/${id}/rotate?${kWait}`, body: {} } : saving([{ kind: "AuthKey", before: null, after: { id, name: "getting-started" } }])), unplanned: true }),
    onWritten: ({ data }) => {
      const value = data.value ?? data.entities?.[0]?.secret;
      setMustRotate(value === undefined);
      onChange(value ?? "");
    },
  });
  return (
    <Step number={2} title="Get an API key for your clients" done={secret !== ""}>
      {mustRotate && <p role="alert">Your earlier click has created the key, but its secret was lost.</p>}
      {create.isSuccess && !mustRotate ? (
        <Secret of="key" value={secret} />
      ) : (
        <div className="step-row">
          <ActionButton needs="write" className={isNext ? "primary" : undefined} disabled={create.isPending} onClick={() => create.mutate()}>
            {mustRotate ? "Get a new secret" : "Create a key"}
          </ActionButton>
          <input type="password" aria-label="API key" autoComplete="off" placeholder="or paste one: sk_aur_…" value={secret} onChange={(event) => onChange(event.target.value.trim())} />
        </div>
      )}
      {create.error !== null && <Trouble error={create.error} />}
    </Step>
  );
}

function RequestStep({ secret }: { secret: string }) {
  const queries = useQueryClient();
  const served = usePolled<ListServedModelsResponse>(["providers", "first models"], "served-models?page_size=1000", kWhileWaiting);
  const models = (served.data?.data.models ?? []).filter(({ health }) => health !== "disabled");
  const [typed, setTyped] = useState<string | null>(null);
  const [response, setResponse] = useState("");
  const model = typed ?? cheapChatModel(models);
  const body = { model: model.trim(), messages: [{ role: "user", content: kPrompt }] };

  const send = useMutation<Reply, ApiError>({
    mutationFn: () => chat(secret, body, (piece, part) => part !== "reasoning" && setResponse((text) => text + piece), AbortSignal.timeout(kResponseWithinMs)),
    onMutate: () => setResponse(""),
    onSettled: () => void queries.invalidateQueries({ queryKey: ["providers"] }),
  });
  return (
    <Step number={3} title="Send a request" done={send.isSuccess}>
      <form
        className="step-row"
        onSubmit={(event) => {
          event.preventDefault();
          send.mutate();
        }}
      >
        <button type="submit" className={send.isSuccess ? undefined : "primary"} disabled={secret === "" || body.model === "" || send.isPending}>
          Say hello to
        </button>
        <input name="model" aria-label="Model" autoComplete="off" list="first-models" placeholder="provider/model" value={model} onChange={(event) => setTyped(event.target.value)} />
        <datalist id="first-models">
          {models.map(({ id }) => (
            <option key={id} value={id} />
          ))}
        </datalist>
      </form>
      {response !== "" && (
        <div className="notice tone-ok said" role="status" data-testid="first-response">
          {response}
        </div>
      )}
      {send.error !== null && (
        <div className="notice tone-bad" role="alert">
          <div>
            <strong>No response.</strong> {send.error.message}
          </div>
        </div>
      )}
      {send.isSuccess && (
        <>
          <p>
            Your gateway works. See <Link to={`/requests?id=${encodeURIComponent(send.data.requestId)}`}>how this was served</Link>, add <Link to="/policy?kind=aliases">a fallback</Link>, or make the same call from your code:
          </p>
          <CodeSample body={body} />
        </>
      )}
    </Step>
  );
}

export default function FirstRun() {
  const providers = (useProviderHealth(kWhileWaiting).data?.data.providers ?? []).filter(({ enabled }) => enabled);
  const [secret, setSecret] = useState(rememberedKey);
  const changeKey = (value: string) => {
    setSecret(value);
    rememberKey(value);
  };
  return (
    <section className="card padded first-run" aria-labelledby="first-run">
      <h2 id="first-run">Get your first response</h2>
      <p className="muted">Aurora keeps the providers' keys, and your clients get keys of their own.</p>
      <ol>
        <ProviderStep providers={providers} />
        <KeyStep secret={secret} onChange={changeKey} isNext={providers.length > 0 && secret === ""} />
        <RequestStep secret={secret} />
      </ol>
    </section>
  );
}
