// The fields of the forms for policy. A field reads and writes a part of the entity; what no field shows stays as it is.
import type { Entity } from "./kinds";

export interface FieldSpec {
  label: string;
  at: string; // where it is in the entity: "config.patterns"
  as?: "text" | "number" | "secret" | "list" | "lines" | "long" | "choice" | "models";
  column?: string; // its title in a table, if that is not the label
  usd?: boolean;
  hint?: string;
  placeholder?: string;
  required?: boolean;
  fixed?: boolean; // a part of the name, so it cannot change later
  many?: boolean; // several models, with commas
  choices?: Record<string, string>; // what is stored, and its label
  when?: (entity: Entity) => boolean;
  read?: (entity: Entity) => string;
  write?: (entity: Entity, text: string) => Entity;
}

type Step = string | number;
const stepsOf = (at: string): Step[] => at.split(".").map((step) => (/^\d+$/.test(step) ? Number(step) : step));

export function valueAt(value: unknown, at: string): unknown {
  return stepsOf(at).reduce<unknown>((inner, step) => (inner as Record<Step, unknown> | null | undefined)?.[step], value);
}

// A copy with another value there; undefined removes it.
export function withValue(value: unknown, at: string, put: unknown): Entity {
  const set = (inner: unknown, [step, ...rest]: Step[]): unknown => {
    const copy = (typeof step === "number" ? [...((inner as unknown[] | undefined) ?? [])] : { ...(inner as Entity | undefined) }) as Record<Step, unknown>;
    const next = rest.length === 0 ? put : set(copy[step!], rest);
    if (next === undefined) delete copy[step!];
    else copy[step!] = next;
    return copy;
  };
  return set(value, stepsOf(at)) as Entity;
}

const parts = (text: string, by: string) => text.split(by).map((part) => part.trim()).filter((part) => part !== "");

export function readField(field: FieldSpec, entity: Entity): string {
  if (field.read !== undefined) return field.read(entity);
  const value = valueAt(entity, field.at);
  if (Array.isArray(value)) return value.join(field.as === "lines" ? "\n" : ", ");
  return value === undefined || value === null ? "" : String(value);
}

// The labels of the fields that the form shows, for errors.
export const labelsOf = (fields: readonly FieldSpec[], entity: Entity): Record<string, string> =>
  Object.fromEntries(fields.filter((field) => field.when === undefined || field.when(entity)).map((field) => [field.at, field.label]));

export function writeField(field: FieldSpec, entity: Entity, text: string): Entity {
  if (field.write !== undefined) return field.write(entity, text);
  if (field.as === "list" || field.as === "lines") return withValue(entity, field.at, parts(text, field.as === "list" ? "," : "\n"));
  if (field.as === "number") return withValue(entity, field.at, text === "" ? undefined : Number(text));
  if (field.as === "choice") return withValue(entity, field.at, text === "" ? undefined : text === "true" || text === "false" ? text === "true" : text);
  return withValue(entity, field.at, field.as === "secret" && text === "" ? undefined : text);
}

const kAsPerson = { "": "The gateway", relay: "The person, by relay", exchange: "The person, by token exchange", on_behalf_of: "The person, by Entra ID" };
const kOnOff = { true: "Yes", false: "No" };
const kOffOn = { false: "No", true: "Yes" }; // the first choice is the default
const userPath = (about: string, at = "user_path"): FieldSpec => ({ label: "User path", at, hint: about, placeholder: "/team" });

// "path:/team" is shown as "/team".
const scope: FieldSpec = {
  label: "User path",
  at: "scope",
  required: true,
  fixed: true,
  placeholder: "/team",
  hint: "All keys with this path or one below it share it",
  read: (entity) => String(entity.scope ?? "").replace(/^path:/, ""),
  write: (entity, text) => ({ ...entity, scope: text.startsWith("/") ? `path:${text}` : text }),
};

interface Target {
  model: string;
  order?: number;
}

const targetsOf = (entity: Entity) => (entity.targets ?? []) as Target[];
const inOrder = (targets: Target[]) => targets.length > 1 && targets.every((target, i) => (target.order ?? 0) === i);

// One value for all targets of an alias. Values that differ stay until something is typed.
const ofEachTarget = (label: string, name: string, hint: string): FieldSpec => ({
  label,
  at: `targets.0.${name}`,
  as: "number",
  when: (entity) => targetsOf(entity).length > 0,
  hint: `${hint}. Shows the first model's value and sets all`,
  write: (entity, text) => ({ ...entity, targets: targetsOf(entity).map((target) => withValue(target, name, text === "" ? undefined : Number(text))) }),
});

const kTargetTimes = [
  ofEachTarget("First token timeout in ms", "first_token_timeout_ms", "Empty or 0: none"),
  ofEachTarget("Idle timeout in ms", "idle_timeout_ms", "Empty or 0: the provider's"),
  ofEachTarget("Spill over after ms", "spill_after_ms", "The wait for capacity before a fallback is used"),
  ofEachTarget("Hedge after ms", "hedge_after_ms", "The wait before a second model is called too"),
];

const queue = (empty: string): FieldSpec => ({ label: "Queue timeout in ms", at: "queue_ms", as: "number", hint: `The longest wait for capacity. Empty: ${empty}; 0: no queue` });

const ofType =
  (...types: string[]) =>
  (entity: Entity) =>
    types.includes(String(entity.type));

export const kPeriods = { hour: "An hour", day: "A day", week: "A week", month: "A month" };

// The dashboard's list of provider types; tests/docs compares it with shared/provider/types.h.
const kProviderTypes = {
  openai: "OpenAI, or a server that speaks its protocol",
  anthropic: "Anthropic",
  gemini: "Google Gemini",
  azure: "Azure OpenAI",
  bedrock: "Amazon Bedrock",
  vertex: "Google Vertex AI",
  cohere: "Cohere",
  deepseek: "DeepSeek",
  fireworks: "Fireworks",
  groq: "Groq",
  mistral: "Mistral",
  ollama: "Ollama",
  openrouter: "OpenRouter",
  together: "Together",
  vllm: "vLLM",
  xai: "xAI",
  nvidia: "NVIDIA NIM",
  cerebras: "Cerebras",
  githubmodels: "GitHub Models",
  cloudflare: "Cloudflare Workers AI",
  huggingface: "Hugging Face",
  perplexity: "Perplexity",
  llamacpp: "llama.cpp",
  sglang: "SGLang",
  lmstudio: "LM Studio",
};

export const kFields = {
  providers: [
    { label: "Type", at: "type", as: "choice", choices: kProviderTypes },
    { label: "Name", at: "name", required: true, fixed: true, placeholder: "openai", hint: "Clients can request its models as name/model" },
    { label: "Base URL", at: "base_url", placeholder: "https://…", hint: "Empty: the default of this type" },
    { label: "Region", at: "region", when: ofType("bedrock", "vertex"), placeholder: "us-east-1" },
    { label: "Client credential", at: "client_credential", as: "choice", choices: kOffOn, hint: "Forwards each client's own Authorization header, and removes the stored keys", write: (entity, text) => ({ ...entity, client_credential: text === "true", ...(text === "true" && { credentials: [] }) }) },
    { label: "API key", at: "credentials.0.api_key", as: "secret", when: (entity) => entity.client_credential !== true, hint: "It is stored encrypted. Empty: the stored one stays, or none is needed" },
    { label: "Models", at: "models", as: "list", hint: "Separated by commas; empty: all that the provider lists" },
    queue("10000"),
    { label: "Pool", at: "pool", as: "choice", choices: kOffOn, hint: "Each address of the host is a separate server", write: (entity, text) => ({ ...entity, pool: text === "true", address_concurrency: 0 }) },
    { label: "Concurrent requests per address", at: "address_concurrency", as: "number", when: (entity) => entity.pool === true, hint: "Empty or 0: no limit" },
    { label: "Enabled", at: "enabled", as: "choice", choices: kOnOff },
  ],
  aliases: [
    { label: "Name", at: "name", required: true, fixed: true, placeholder: "chat", hint: "The model name that clients request" },
    {
      label: "Models",
      at: "targets",
      as: "models",
      many: true,
      required: true,
      hint: "Separated by commas",
      read: (entity) => targetsOf(entity).map((target) => target.model).join(", "),
      write: (entity, text) => {
        const old = targetsOf(entity);
        const ordered = old.length < 2 || inOrder(old);
        // The form shows the times of the first target, so a new one gets them too.
        const times = Object.fromEntries(Object.entries(old[0] ?? {}).filter(([name]) => kTargetTimes.some(({ at }) => at.endsWith(`.${name}`))));
        const made = parts(text, ",").map((model, i) => ({ ...(old.find((target) => target.model === model) ?? times), model, ...(ordered && { order: i }) }));
        return { ...entity, targets: made };
      },
    },
    {
      label: "Routing strategy",
      at: "strategy",
      as: "choice",
      choices: { order: "Fallback: in order", weighted: "Load balancing by weight", latency: "Lowest latency", cost: "Lowest cost" },
      read: (entity) => (inOrder(targetsOf(entity)) || targetsOf(entity).length < 2 ? "order" : String(entity.strategy || "weighted")),
      write: (entity, text) => ({
        ...entity,
        strategy: text === "order" ? "weighted" : text,
        targets: targetsOf(entity).map((target, i) => ({ ...target, order: text === "order" ? i : 0 })),
      }),
    },
    { label: "Context window fallbacks", at: "context_window_fallbacks", as: "list", hint: "Models for prompts that are too long" },
    { label: "Content policy fallbacks", at: "content_policy_fallbacks", as: "list", hint: "Models for prompts that a provider's filter rejects" },
    { label: "Automatic prompt caching", at: "auto_cache", as: "choice", choices: kOffOn },
    queue("the provider's"),
    ...kTargetTimes,
  ],
  capacities: [
    { label: "Name", at: "name", required: true, fixed: true, placeholder: "sonnet" },
    { label: "Models", at: "models", as: "list", required: true, placeholder: "anthropic/claude-sonnet-4*", hint: "provider/model or provider/prefix*, separated by commas. They share the quota" },
    { label: "Requests per minute", at: "requests_per_minute", as: "number", hint: "Empty or 0: learned from the provider" },
    { label: "Tokens per minute", at: "tokens_per_minute", as: "number" },
    { label: "Input tokens per minute", at: "input_tokens_per_minute", as: "number" },
    { label: "Output tokens per minute", at: "output_tokens_per_minute", as: "number" },
    { label: "Concurrent requests", at: "concurrent_requests", as: "number", hint: "Empty or 0: no limit" },
    { label: "Per credential", at: "per_credential", as: "choice", choices: kOnOff, hint: "No: all credentials share one quota" },
    { label: "Output weight", at: "output_weight", as: "number", placeholder: "1", hint: "How much an output token counts in the tokens per minute" },
    { label: "Utilization", at: "utilization", as: "number", placeholder: "0.95", hint: "The part of the quota that Aurora uses" },
    { label: "Enabled", at: "enabled", as: "choice", choices: kOnOff },
  ],
  models: [
    { label: "Provider", at: "provider", required: true, fixed: true },
    { label: "Name", at: "id", required: true, fixed: true, hint: "The model name that clients request" },
    { label: "Upstream model name", at: "upstream_id", hint: "Empty: the same" },
    { label: "Base model", at: "base_model", hint: "For a deployment: the model whose price and capabilities it has" },
    { label: "Display name", at: "display_name" },
    { label: "Enabled", at: "enabled", as: "choice", choices: kOnOff },
  ],
  "model-overrides": [
    { label: "Model", at: "selector", as: "models", required: true, fixed: true, hint: "provider/model, or provider/ for all of its models" },
    { label: "Allowed user paths", at: "user_paths", as: "list", placeholder: "/team, /lab", hint: "User paths, separated by commas; each with everything below it" },
    { label: "Enabled", at: "enabled", as: "choice", choices: kOnOff },
  ],
  guardrails: [
    { label: "Name", at: "name", required: true, fixed: true },
    {
      label: "Type",
      at: "type",
      as: "choice",
      choices: {
        regex_block: "Regex block",
        pii_redact: "PII redaction",
        prompt_injection: "Prompt injection",
        length_limit: "Length limit",
        llm_judge: "LLM judge",
        webhook: "Webhook",
        system_prompt: "System prompt",
      },
      write: (entity, text) => ({ ...entity, type: text, config: {}, direction: text === "system_prompt" ? "input" : entity.direction }),
    },
    { label: "Patterns", at: "config.patterns", as: "lines", required: true, when: ofType("regex_block"), hint: "One per line, in RE2 syntax" },
    { label: "PII entities", at: "config.entities", as: "list", when: ofType("pii_redact"), hint: "email, phone, credit_card, iban, ip_address, us_ssn; empty: all" },
    { label: "Maximum characters", at: "config.max_characters", as: "number", when: ofType("length_limit") },
    { label: "Model", at: "config.model", as: "models", required: true, when: ofType("llm_judge") },
    { label: "Question", at: "config.prompt", as: "long", required: true, when: ofType("llm_judge"), hint: "{{text}} is replaced by the content. A response of yes blocks it" },
    { label: "URL", at: "config.url", required: true, when: ofType("webhook"), placeholder: "https://…" },
    { label: "System prompt", at: "config.text", as: "long", required: true, when: ofType("system_prompt") },
    {
      label: "Applies to",
      at: "direction",
      as: "choice",
      choices: { input: "Requests", output: "Responses", both: "Both" },
      when: (entity) => entity.type !== "system_prompt",
    },
    userPath("Empty: all keys"),
  ],
  workflows: [
    { label: "Name", at: "name" },
    userPath("Empty: all keys"),
    { label: "Provider", at: "provider", hint: "Empty: any" },
    { label: "Model", at: "model", hint: "Empty: any; needs a provider" },
    {
      label: "Guardrails",
      at: "guardrails",
      hint: "Names, separated by commas, in their order",
      read: (entity) => ((entity.guardrails ?? []) as { ref: string }[]).map((one) => one.ref).join(", "),
      write: (entity, text) => ({ ...entity, guardrails: parts(text, ",").map((ref, i) => ({ ref, step: i + 1 })) }),
    },
    { label: "Guardrails check the requests", at: "features.guardrails", as: "choice", choices: kOnOff, hint: "Yes without names above: those of the user path" },
    { label: "Try another model if one fails", at: "features.fallback", as: "choice", choices: kOnOff },
    { label: "Use the response cache", at: "features.cache", as: "choice", choices: kOnOff },
    { label: "Log prompts and responses", at: "features.audit", as: "choice", choices: kOnOff },
  ],
  "rate-limits": [
    scope,
    { label: "Requests per minute", at: "requests_per_minute", as: "number", hint: "Empty or 0: no limit" },
    { label: "Tokens per minute", at: "tokens_per_minute", as: "number" },
    { label: "Requests per day", at: "requests_per_day", as: "number" },
    { label: "Tokens per day", at: "tokens_per_day", as: "number" },
    { label: "Concurrent requests", at: "concurrent_requests", as: "number" },
  ],
  budgets: [
    { ...scope, hint: "All keys with this path or one below it share it; /team/* gives each person their own. A single key has its budget on the page API keys" },
    { label: "US dollars", column: "Limit", usd: true, at: "limit_usd", as: "number", required: true },
    { label: "In", column: "Period", at: "period", as: "choice", choices: kPeriods, fixed: true },
    { label: "Alert threshold in percent", at: "alert_percent", as: "number", placeholder: "80" },
    { label: "Reject models without a price", at: "reject_unpriced", as: "choice", choices: kOnOff, hint: "A budget cannot count what they cost" },
  ],
  "model-budgets": [
    { ...scope, hint: "All keys with this path or one below it share it; /team/* gives each person their own" },
    { label: "Name", at: "name", required: true, fixed: true, placeholder: "opus" },
    { label: "Models", at: "models", as: "list", required: true, placeholder: "claude-opus-*", hint: "Patterns, with commas" },
    { label: "US dollars", column: "Limit", usd: true, at: "limit_usd", as: "number", required: true },
    { label: "In", column: "Period", at: "period", as: "choice", choices: kPeriods },
    { label: "Alert threshold in percent", at: "alert_percent", as: "number", placeholder: "80" },
  ],
  credits: [
    { ...scope, hint: "The team or person whose budget it raises" },
    { label: "Name", at: "name", required: true, fixed: true, placeholder: "launch" },
    { label: "US dollars", column: "Amount", usd: true, at: "amount_usd", as: "number", required: true },
    { label: "Reason", at: "reason", required: true, hint: "It is recorded in the audit log" },
    { label: "Period of the budget", column: "Period", at: "period", as: "choice", choices: kPeriods, fixed: true },
    { label: "Model budget", at: "model_budget", hint: "Its name, to raise it instead of the budget for all models" },
  ],
  "session-caps": [
    { ...scope, hint: "It applies to each session of the keys with this path or one below it" },
    { label: "US dollars", column: "Limit", usd: true, at: "limit_usd", as: "number" },
    { label: "Requests", at: "max_requests", as: "number" },
    { label: "Header", at: "header", placeholder: "x-session-id", hint: "Claude Code and Codex need none" },
    { label: "Reject requests without a session", column: "Id required", at: "require_session", as: "choice", choices: kOffOn },
  ],
  "mcp-servers": [
    { label: "Name", at: "name", required: true, fixed: true },
    { label: "URL", at: "url", required: true, placeholder: "https://wiki.example.com/mcp" },
    { label: "Secret", at: "secret", as: "secret", hint: "Sent as a bearer token, and stored encrypted" },
    { label: "Header", at: "header", placeholder: "X-Api-Key", hint: "For a secret that is no bearer token" },
    { label: "Called as", at: "as_person", as: "choice", choices: kAsPerson, hint: "The person needs sign-in" },
    { label: "OAuth token endpoint", at: "token_url", hint: "For client credentials or an exchange" },
    { label: "OAuth client id", at: "client_id" },
    { label: "OAuth scopes", at: "oauth_scope" },
    { label: "Enabled", at: "enabled", as: "choice", choices: kOnOff },
  ],
  webhooks: [
    { label: "Name", at: "name", required: true, fixed: true },
    { label: "URL", at: "url", required: true, placeholder: "https://hooks.example.com/aurora", hint: "Stored encrypted. The shortened form keeps the stored one" },
    { label: "Format", at: "format", as: "choice", choices: { standard: "Standard Webhooks", slack: "Slack" } },
    { label: "Signing secret", at: "secret", as: "secret", hint: "whsec_ and the base64 of 24 to 64 bytes. Slack needs none" },
    { label: "Events", at: "events", as: "list", placeholder: "budget_alert, node_failed", hint: "Separated by commas; empty: all" },
    { label: "Enabled", at: "enabled", as: "choice", choices: kOnOff },
  ],
  "model-pricing": [
    { label: "Model", at: "selector", as: "models", required: true, placeholder: "provider/model" },
    { label: "Input", column: "Input / 1M", usd: true, at: "input_per_mtok", as: "number", required: true, hint: "US dollars per million tokens" },
    { label: "Output", column: "Output / 1M", usd: true, at: "output_per_mtok", as: "number", required: true },
    { label: "Cached input", column: "Cached / 1M", usd: true, at: "cached_input_per_mtok", as: "number", hint: "Empty: as other input" },
    { label: "Per request", usd: true, at: "per_request", as: "number", hint: "US dollars, in addition to the tokens" },
  ],
} satisfies Record<string, readonly FieldSpec[]>;
