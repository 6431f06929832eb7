// The fields of an API key, for a new one and for changes.
import type { ReactNode } from "react";

import { shownTeam } from "../api/team";
import type { AuthKey } from "../api/types";
import { Field } from "../components/basics";
import { kPeriods } from "../policy/fields";

export interface KeyText {
  name: string;
  description: string;
  path: string;
  models: string;
  tools: string;
  rpm: string;
  tpm: string;
  usd: string;
  period: string;
  header: string;
  fromBody: string;
  priority: string;
}

export interface Budget {
  scope: string;
  period: string;
  limit_usd: number;
  reject_unpriced?: boolean;
}

const numeral = (value: number | undefined) => (value === undefined || value === 0 ? "" : String(value));

export const textOf = (key: AuthKey | null, budget: Budget | undefined): KeyText => ({
  name: key?.name ?? "",
  description: key?.description ?? "",
  path: key?.user_path ?? shownTeam(),
  models: (key?.allowed_models ?? []).join(", "),
  tools: (key?.tools ?? []).join(", "),
  rpm: numeral(key?.rate_limits?.requests_per_minute),
  tpm: numeral(key?.rate_limits?.tokens_per_minute),
  usd: numeral(budget?.limit_usd),
  period: budget?.period ?? "month",
  header: key?.person_header ?? "",
  fromBody: String(key?.person_from_body ?? false),
  priority: key?.priority || "normal",
});

const kTexts: Record<string, readonly (keyof KeyText)[]> = {
  name: ["name"],
  description: ["description"],
  user_path: ["path"],
  allowed_models: ["models"],
  tools: ["tools"],
  rate_limits: ["rpm", "tpm"],
  person_header: ["header"],
  person_from_body: ["fromBody"],
  priority: ["priority"],
};

// What has changed. A key that may use no model at all stays like that, although its field is as empty as for any model.
export function changesOf(text: KeyText, of: AuthKey) {
  const before = textOf(of, undefined);
  const changed = Object.entries(bodyOf(text, of)).filter(([field]) => kTexts[field]?.some((part) => text[part] !== before[part]));
  return { name: text.name.trim(), ...Object.fromEntries(changed) };
}

// What the API takes. Limits that the form does not show stay.
export function bodyOf(text: KeyText, of: AuthKey | null) {
  const listOf = (names: string) => names.split(",").map((name) => name.trim()).filter(Boolean);
  const models = listOf(text.models);
  return {
    name: text.name.trim(),
    description: text.description.trim(),
    user_path: text.path.trim(),
    allowed_models: models.length > 0 ? models : null,
    tools: listOf(text.tools),
    rate_limits: { ...of?.rate_limits, requests_per_minute: Number(text.rpm) || 0, tokens_per_minute: Number(text.tpm) || 0 },
    person_header: text.header.trim(),
    person_from_body: text.fromBody === "true",
    priority: text.priority,
  };
}

export const kKeyLabels = {
  name: "Name",
  user_path: "Team or user",
  allowed_models: "Allowed models",
  tools: "Allowed MCP tools",
  "rate_limits.requests_per_minute": "Requests per minute",
  "rate_limits.tokens_per_minute": "Tokens per minute",
  description: "Description",
  person_header: "Person header",
  priority: "Priority",
};

export function KeyFields({ text, onChange, children }: { text: KeyText; onChange: (text: KeyText) => void; children?: ReactNode }) {
  const bound = (field: keyof KeyText) => ({
    value: text[field],
    onChange: (event: { target: { value: string } }) => onChange({ ...text, [field]: event.target.value }),
  });
  const plain = { autoComplete: "off", spellCheck: false };
  return (
    <>
      <Field label={kKeyLabels.name}>{(id) => <input id={id} {...bound("name")} {...plain} required maxLength={200} />}</Field>
      <div className="pair">
        <Field label={kKeyLabels.user_path} hint="A path, such as /search/app. Budgets of /search cover it too">
          {(id, hint) => <input id={id} aria-describedby={hint} {...bound("path")} {...plain} placeholder="/team" />}
        </Field>
        {children}
      </div>
      <div className="pair">
        <Field label="Budget in US dollars" hint="Empty: only the team's budget applies">
          {(id, hint) => <input id={id} aria-describedby={hint} type="number" min="0" step="any" {...bound("usd")} />}
        </Field>
        <Field label="Budget period">
          {(id) => (
            <select id={id} {...bound("period")}>
              {Object.entries(kPeriods).map(([period, label]) => (
                <option key={period} value={period}>
                  {label}
                </option>
              ))}
            </select>
          )}
        </Field>
      </div>
      <Field label={kKeyLabels.allowed_models} hint="Separated by commas; empty: any">
        {(id, hint) => <input id={id} aria-describedby={hint} {...bound("models")} {...plain} />}
      </Field>
      <Field label={kKeyLabels.tools} hint="Separated by commas; empty: none">
        {(id, hint) => <input id={id} aria-describedby={hint} {...bound("tools")} {...plain} placeholder="wiki/read, github/*" />}
      </Field>
      <div className="pair">
        <Field label={kKeyLabels["rate_limits.requests_per_minute"]} hint="Empty: no limit">
          {(id, hint) => <input id={id} aria-describedby={hint} type="number" min="0" {...bound("rpm")} />}
        </Field>
        <Field label={kKeyLabels["rate_limits.tokens_per_minute"]} hint="Empty: no limit">
          {(id, hint) => <input id={id} aria-describedby={hint} type="number" min="0" {...bound("tpm")} />}
        </Field>
      </div>
      <div className="pair">
        <Field label={kKeyLabels.person_header} hint="Says for whom a request is made">
          {(id, hint) => <input id={id} aria-describedby={hint} {...bound("header")} {...plain} placeholder="x-openwebui-user-email" />}
        </Field>
        <Field label="Person from the body" hint="The request's user field">
          {(id, hint) => (
            <select id={id} aria-describedby={hint} {...bound("fromBody")}>
              <option value="false">No</option>
              <option value="true">Yes</option>
            </select>
          )}
        </Field>
      </div>
      <Field label={kKeyLabels.priority} hint="Its share of a provider's quota while requests wait">
        {(id, hint) => (
          <select id={id} aria-describedby={hint} {...bound("priority")}>
            <option value="high">High</option>
            <option value="normal">Normal</option>
            <option value="low">Low</option>
          </select>
        )}
      </Field>
      <Field label={kKeyLabels.description}>{(id) => <input id={id} {...bound("description")} autoComplete="off" maxLength={1000} />}</Field>
    </>
  );
}
