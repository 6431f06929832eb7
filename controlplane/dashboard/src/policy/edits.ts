// What an edit means beyond the field that it changes. `of` is the stored entity, or null for a new one.
import { ApiError } from "../api/client";
import type { Edit } from "../forms/edits";
import { nameInFiles, type Entity, type Kind } from "./kinds";
import { asEntity, asList, editable, isRedacted } from "./rules";

// The name under which a provider's key or a guardrail's header is stored. As a symbol it follows its row through edits,
// and JSON omits it.
const kStoredId = Symbol();
type KeyRow = Entity & { [kStoredId]?: unknown };

const headersOf = (guardrail: Entity): KeyRow[] => asList(asEntity(guardrail.config).headers).map(asEntity);

// A changed price counts from now on, unless it is scheduled or the user enters a time.
export function draftOf(kind: Kind, of: Entity): Entity {
  const scheduled = Date.parse(String(of.effective_from)) > Date.now();
  const draft = editable(kind.message, of);
  if (kind.path === "providers") return { ...draft, credentials: asList(draft.credentials).map((row) => ({ ...asEntity(row), [kStoredId]: asEntity(row).id })) };
  if (kind.path === "guardrails") return withMarkedHeaders(draft);
  return { ...draft, effective_from: scheduled ? of.effective_from : undefined };
}

// A provider's first key has a name that nobody has to think of, and one that was left empty is none. The API keeps a
// stored secret by its name, so a row must not take over the name of a key that was removed.
function completeKeys(rows: KeyRow[], stored: Entity[]): Entity[] {
  const given = rows.filter((row) => Object.values(row).some((value) => value !== undefined));
  const taken = [...given, ...stored];
  const free = taken.map((_, i) => (i === 0 ? "main" : `key-${i + 1}`)).filter((id) => !taken.some((row) => row.id === id));
  return given.map((row, i) => {
    const namesake = stored.find(({ id }) => id === row.id);
    const renamed = (row[kStoredId] ?? row.id) !== row.id || (row.redacted_value !== undefined && row.redacted_value !== namesake?.redacted_value);
    if (renamed && row.api_key === undefined) {
      throw new ApiError(400, "invalid_argument", `Key ${i + 1} has a new name, so enter its secret again.`, "");
    }
    return { ...row, id: row.id ?? free.shift() };
  });
}

// The API keeps a header's value by its name, and two values can have the same redacted form.
export function checkRenamedHeaders(guardrail: Entity): void {
  const renamed = headersOf(guardrail).findIndex((row) => (row[kStoredId] ?? row.name) !== row.name && isRedacted(String(row.value)));
  if (renamed >= 0) throw new ApiError(400, "invalid_argument", `Header ${renamed + 1} has a new name, so enter its value again.`, "");
}

export function withMarkedHeaders(entity: Entity): Entity {
  const headers = headersOf(entity).map((row) => ({ ...row, [kStoredId]: row.name }));
  return headers.length === 0 ? entity : { ...entity, config: { ...asEntity(entity.config), headers } };
}

// Returns what to send.
export function complete(kind: Kind, entity: Entity, of: Entity | null): Entity {
  checkRenamedHeaders(entity);
  if (kind.path === "providers" && Array.isArray(entity.credentials)) {
    return { ...entity, credentials: completeKeys(entity.credentials.map(asEntity), asList(of?.credentials).map(asEntity)) };
  }
  // The API leaves the budget unchanged if its amount is absent.
  if (kind.path === "teams" && ["budget_usd", "person_budget_usd"].some((name) => typeof of?.[name] === "number" && typeof entity[name] !== "number")) {
    throw new ApiError(400, "invalid_argument", 'An empty amount would keep the budget. To remove it, delete it under "Budgets and limits".', "");
  }
  if (kind.path === "credits" && entity.period !== of?.period && entity.expires_at === of?.expires_at) {
    return { ...entity, expires_at: undefined }; // It is the end of the previous period.
  }
  if (kind.path === "mcp-servers" && !entity.url_query && typeof entity.url === "string") {
    return { ...entity, url: entity.url.replace(/\?$/, "") }; // That mark stands for the stored query.
  }
  return entity;
}

// A catalog may be too large to be sent twice, and its time of change stands for its models.
export function editOf(kind: Kind, before: Entity | null, after: Entity | null): Edit {
  return { kind: nameInFiles(kind), before: before !== null && kind.path === "catalog" ? { ...before, models: undefined } : before, after };
}
