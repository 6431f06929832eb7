// The kinds of policy that the page shows: where the admin API has them, and how an entity is named there.
// tests/docs/kinds_test.cc compares the lists of this file with shared/schema/kinds.h.
import type { MessageName } from "./schema.gen";

export type Entity = Record<string, unknown>;

export interface Kind {
  path: string; // below /admin/api/v1/
  list: string; // the member of the answer with the entities
  label: string;
  one: string; // "Add a …"
  about: string;
  name: (entity: Entity) => string; // in the path
  scoped: boolean; // it limits a user path or a key, and teams may edit it
  message: MessageName;
  sample: Entity;
}

const text = (value: unknown) => (typeof value === "string" ? value : "");

export const kKinds: readonly Kind[] = [
  {
    path: "providers",
    list: "providers",
    label: "Providers",
    one: "provider",
    about: "Where requests go. In JSON, a credential without an api_key keeps the stored one.",
    name: (e) => text(e.name),
    scoped: false,
    message: "ProviderSpec",
    sample: { name: "", type: "openai", base_url: "", credentials: [{}], models: [], enabled: true },
  },
  {
    path: "aliases",
    list: "aliases",
    label: "Aliases",
    one: "alias",
    about: "One name for several models. If one fails, Aurora falls back to the next.",
    name: (e) => text(e.name),
    scoped: false,
    message: "AliasSpec",
    sample: { name: "", strategy: "weighted", targets: [{}] },
  },
  {
    path: "models",
    list: "models",
    label: "Stored models",
    one: "model",
    about: "Models are discovered automatically. Add one that is missing, or that clients know by another name.",
    name: (e) => `${text(e.provider)}/${text(e.id)}`,
    scoped: false,
    message: "ModelSpec",
    sample: { provider: "", id: "", upstream_id: "", enabled: true },
  },
  {
    path: "model-overrides",
    list: "model_overrides",
    label: "Access to models",
    one: "rule",
    about: "Who may use a provider or a model. Without a rule, every key may.",
    name: (e) => text(e.selector),
    scoped: false,
    message: "ModelOverrideSpec",
    sample: { selector: "", enabled: true },
  },
  {
    path: "capacities",
    list: "capacities",
    label: "Capacity",
    one: "capacity",
    about: "A provider's quota for some of its models. Requests beyond it wait or use a fallback.",
    name: (e) => text(e.name),
    scoped: false,
    message: "CapacitySpec",
    sample: { name: "", models: [] },
  },
  {
    path: "guardrails",
    list: "guardrails",
    label: "Guardrails",
    one: "guardrail",
    about: "Checks that block or rewrite requests and responses.",
    name: (e) => text(e.name),
    scoped: false,
    message: "GuardrailSpec",
    sample: { name: "", type: "sensitive_data", action: "monitor", direction: "input", user_path: "/", config: {} },
  },
  {
    path: "workflows",
    list: "workflows",
    label: "Workflows",
    one: "workflow",
    about: "Which guardrails and features apply to whose requests. A save adds a version and makes it the active one.",
    name: (e) => text(e.id),
    scoped: false,
    message: "WorkflowSpec",
    sample: { name: "", provider: "", model: "", user_path: "", features: { guardrails: true }, guardrails: [] },
  },
  {
    path: "rate-limits",
    list: "rate_limits",
    label: "Rate limits",
    one: "rate limit",
    about: "Limits shared by all keys at or below a user path.",
    name: (e) => text(e.scope),
    scoped: true,
    message: "RateLimitSpec",
    sample: { scope: "" },
  },
  {
    path: "budgets",
    list: "budgets",
    label: "Budgets",
    one: "budget",
    about: "What a key or a user path may spend in an hour, a day, a week, a month or in total.",
    name: (e) => `${text(e.scope)}@${text(e.period)}`,
    scoped: true,
    message: "BudgetSpec",
    sample: { scope: "", period: "month" },
  },
  {
    path: "model-budgets",
    list: "model_budgets",
    label: "Model budgets",
    one: "model budget",
    about: "What a team may spend on some models. When it is spent, an alias goes on to its other targets.",
    name: (e) => `${text(e.scope)}@${text(e.name)}`,
    scoped: true,
    message: "ModelBudgetSpec",
    sample: { scope: "", name: "", period: "month" },
  },
  {
    path: "credits",
    list: "credits",
    label: "Credits",
    one: "credit",
    about: "A one-time increase of a budget. It ends with the period.",
    name: (e) => `${text(e.scope)}@${text(e.name)}`,
    scoped: true,
    message: "CreditSpec",
    sample: { scope: "", name: "", period: "month" },
  },
  {
    path: "calendars",
    list: "calendars",
    label: "Time zone",
    one: "calendar",
    about: "The time zone in which the days, weeks and months of budgets begin. Without one it is UTC.",
    name: (e) => text(e.name),
    scoped: false,
    message: "CalendarSpec",
    sample: { name: "default" },
  },
  {
    path: "session-caps",
    list: "session_caps",
    label: "Session caps",
    one: "session cap",
    about: "What one session of an agent may use, so that a loop stops.",
    name: (e) => text(e.scope),
    scoped: true,
    message: "SessionCapSpec",
    sample: { scope: "" },
  },
  {
    path: "mcp-servers",
    list: "mcp_servers",
    label: "Servers",
    one: "MCP server",
    about: "Servers whose tools agents call through /mcp. A key needs permission for each tool.",
    name: (e) => text(e.name),
    scoped: false,
    message: "McpServerSpec",
    sample: { name: "", url: "" },
  },
  {
    path: "webhooks",
    list: "webhooks",
    label: "Webhooks",
    one: "webhook",
    about: "Where Aurora sends budget alerts, failing providers and lost nodes.",
    name: (e) => text(e.name),
    scoped: false,
    message: "WebhookSpec",
    sample: { name: "", format: "standard" },
  },
  {
    path: "model-pricing",
    list: "model_pricing",
    label: "Prices",
    one: "price",
    about: "Most models have a catalog price. A price stored here overrides it from now on. For a discount, enter only a multiplier.",
    name: (e) => `${text(e.selector)}@${text(e.effective_from)}`,
    scoped: false,
    message: "PricingSpec",
    sample: { selector: "" },
  },
  {
    path: "catalog",
    list: "catalog",
    label: "Catalogs",
    one: "catalog",
    about: "The sizes and prices of a service's models. A stored catalog adds to the built-in one of that service.",
    name: (e) => text(e.name),
    scoped: false,
    message: "CatalogSpec",
    sample: { name: "" },
  },
  {
    path: "teams",
    list: "teams",
    label: "Declared teams",
    one: "team",
    about: "A name for a user path, with a monthly budget for the team and for each person in it.",
    name: (e) => text(e.path),
    scoped: true,
    message: "TeamSpec",
    sample: { path: "" },
  },
];

// The kinds that a policy file can hold, in the order of an export.
export const kFileKinds = ["Provider", "Model", "Capacity", "Alias", "McpServer", "Guardrail", "Workflow", "Calendar", "Team", "AuthKey", "RateLimit", "Budget", "ModelBudget", "Credit", "SessionCap", "ModelOverride", "Pricing", "Catalog", "Webhook"];

// The pages on which the kinds stand together. `first`: a page of its own that comes before them.
export interface Section {
  title: string;
  about: string;
  kinds: readonly string[];
  first?: { path: string; label: string };
  last?: { path: string; label: string };
}

export const kSections: readonly Section[] = [
  { title: "Models", about: "Model names, access, prices and quotas.", kinds: ["aliases", "models", "model-overrides", "model-pricing", "capacities", "catalog"], first: { path: "/models", label: "Served" }, last: { path: "/retiring", label: "Retiring" } },
  { title: "Guardrails", about: "What is checked, replaced or blocked.", kinds: ["guardrails", "workflows"], last: { path: "/findings", label: "Findings" } },
  { title: "Budgets and limits", about: "What keys and teams may use.", kinds: ["budgets", "model-budgets", "credits", "session-caps", "rate-limits", "calendars"], first: { path: "/limits", label: "Budget usage" } },
  { title: "Teams", about: "Spend and budgets by user path. Months are in UTC.", kinds: ["teams"], first: { path: "/teams", label: "Spend" } },
  { title: "MCP", about: "Tools for agents.", kinds: ["mcp-servers"], first: { path: "/tools", label: "Tools" } },
  { title: "Webhooks", about: "Who is notified of events.", kinds: ["webhooks"] },
];

export const nameInFiles = (kind: Kind): string => kind.message.replace(/Spec$/, "");

// What the button says, and the title of the dialog.
export const addOf = (kind: Kind) => `Add ${/^([aeiou]|MCP)/.test(kind.one) ? "an" : "a"} ${kind.one}…`;

export const sectionOf = (kind: string) => kSections.find((section) => section.kinds.includes(kind)) ?? kSections[0]!;

// What people call the entity. A workflow's id is generated, so its scope stands for it.
export function labelOf(kind: Kind, entity: Entity): string {
  if (kind.path !== "workflows") return text(entity.name) || kind.name(entity);
  const scope = text(entity.name) === "" ? text(entity.scope) : `${text(entity.name)} (${text(entity.scope)})`;
  return entity.active === true ? scope : `${scope}, inactive`;
}
