// What policy.proto declares about each field (proto/aurora/v1/options.proto), and what follows for an entity's JSON.
import type { Entity } from "./kinds";
import { kMessages, type MessageName } from "./schema.gen";

export interface FieldRule {
  name: string;
  type: "string" | "bool" | "integer" | "double" | "enum" | "time" | "json" | "secret" | "message";
  list?: boolean;
  nullable?: boolean;
  optional?: boolean;
  oneof?: string;
  message?: MessageName;
  label: string;
  help?: string;
  default?: string;
  example?: string;
  required?: boolean;
  format?: string;
  min?: number;
  max?: number;
  max_items?: number;
  zero?: "LITERAL" | "REJECTED" | "HONOURED";
  choices?: string[];
  choice_labels?: string[];
  common?: number;
  fixed?: boolean;
  when?: string;
  column?: string;
  suggest_models?: boolean;
  omit?: string;
}

export interface MessageRule {
  label: string;
  internal: string[];
  fields: FieldRule[];
}

export const memberOf = (field: FieldRule): string => field.oneof ?? field.name;
export const isNumber = (field: FieldRule): boolean => field.type === "integer" || field.type === "double";
export const isRequired = (field: FieldRule): boolean => field.required === true && field.default === undefined;
export const isRedacted = (secret: string): boolean => secret === "****" || secret.includes("…");
export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

// These two tolerate whatever was typed into the JSON editor.
export const asEntity = (value: unknown): Entity => (typeof value === "object" && value !== null ? (value as Entity) : {});
export const asList = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);

// The common fields come first, and the others keep the order of their declaration.
export const fieldsOf = (message: MessageName): FieldRule[] => [...kMessages[message].fields].sort((a, b) => (a.common ?? 1000) - (b.common ?? 1000));

// Returns the label of each value.
export function choicesOf(field: FieldRule): Map<string, string> {
  if (field.type === "bool") return new Map(Object.entries({ true: "Yes", false: "No" }));
  return new Map(field.choices?.map((choice, i) => [choice, field.choice_labels?.[i] ?? choice]));
}

// Returns whether the field has a meaning beside the other values of `entity`.
export function applies(field: FieldRule, entity: Entity): boolean {
  if (field.oneof !== undefined) return entity.type === field.name;
  if (field.when === undefined) return true;
  const [sibling = "", values = ""] = field.when.split(/!?=/);
  return values.split("|").includes(String(entity[sibling])) !== field.when.includes("!=");
}

// Returns whether the value differs from the default.
export function isSet(field: FieldRule, value: unknown): boolean {
  if (value === undefined || value === null || value === "") return false;
  if (field.list) return field.nullable === true || asList(value).length > 0;
  if (field.message !== undefined) return fieldsOf(field.message).some((inner) => isSet(inner, asEntity(value)[memberOf(inner)]));
  return String(value) !== field.default && (value !== 0 || field.optional === true);
}

export function hintOf(field: FieldRule, syntax?: string): string | undefined {
  const fallback = field.default === undefined ? undefined : `Default: ${choicesOf(field).get(field.default) ?? field.default}`;
  return [field.help, syntax, fallback].filter(Boolean).join(". ") || undefined;
}

// Returns the labels by the paths that errors name, the most specific path first.
export function labelsOf(message: MessageName, entity: Entity, path = "", above = ""): Record<string, string> {
  const labels: Record<string, string> = {};
  for (const field of fieldsOf(message).filter((each) => each.oneof === undefined || applies(each, entity))) {
    const [at, value, inner] = [path + memberOf(field), entity[memberOf(field)], field.message];
    if (inner !== undefined && field.list) {
      asList(value).forEach((row, i) => Object.assign(labels, labelsOf(inner, asEntity(row), `${at}[${i}].`, `${above}${kMessages[inner].label} ${i + 1}, `)));
    } else if (inner !== undefined) {
      Object.assign(labels, labelsOf(inner, asEntity(value), `${at}.`, above));
    }
    labels[at] = above + field.label;
  }
  return labels;
}

// Removes what the node sets. Fields of a newer node stay, so that a save does not lose them.
export const editable = (message: MessageName, entity: object): Entity => Object.fromEntries(Object.entries(entity).filter(([name]) => !kMessages[message].internal.includes(name)));
