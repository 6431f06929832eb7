// The form of an API key: its own fields, and the amount and period of its budget.
import type { AuthKey } from "../api/types";
import type { Labels } from "../components/basics";
import type { Edit } from "../forms/edits";
import { EntityForm } from "../policy/form";
import { Input } from "../policy/inputs";
import type { Entity } from "../policy/kinds";
import { editable, fieldsOf, isSame, labelsOf, type FieldRule } from "../policy/rules";
import type { BudgetSpec } from "../policy/schema.gen";

export type Budget = BudgetSpec;

export interface KeyDraft {
  key: Entity;
  usd?: number; // absent: no budget
  period: string;
}

export const draftOf = (key: Entity, budget?: Budget): KeyDraft => ({ key, usd: budget?.limit_usd, period: budget?.period ?? "month" });

function editOfBudget(id: string, { usd, period }: KeyDraft, old: Budget | undefined): Edit | undefined {
  const isKept = usd === old?.limit_usd && (usd === undefined || period === old?.period);
  if (isKept) return undefined;
  const after = usd === undefined ? null : { ...editable("BudgetSpec", old ?? {}), scope: `key:${id}`, period, limit_usd: usd, enabled: true };
  return { kind: "Budget", before: old ?? null, after };
}

// Leaves out the one of the two that was not edited, so that another person's change of it is no conflict.
export function editsOf(id: string, draft: KeyDraft, of: AuthKey | null, oldBudget: Budget | undefined): Edit[] {
  const key = { kind: "AuthKey", before: of, after: { ...draft.key, id } };
  const budget = editOfBudget(id, draft, oldBudget);
  if (budget === undefined) return [key];
  return of !== null && isSame(draft.key, editable("AuthKeySpec", of)) ? [budget] : [key, budget];
}

const budgetField = (name: string, shown: Partial<FieldRule>): FieldRule => ({ ...fieldsOf("BudgetSpec").find((field) => field.name === name)!, required: false, help: undefined, ...shown });
const kAmount = budgetField("limit_usd", { label: "Budget in US dollars", default: "only the team's budget applies" });
const kPeriod = budgetField("period", { label: "Budget period", default: "month" });

export const labelsOfKey = (draft: KeyDraft): Labels => ({ ...labelsOf("AuthKeySpec", draft.key), limit_usd: kAmount.label, period: kPeriod.label });

export function KeyFields({ draft, onChange }: { draft: KeyDraft; onChange: (draft: KeyDraft) => void }) {
  return (
    <EntityForm message="AuthKeySpec" entity={draft.key} onChange={(key) => onChange({ ...draft, key })}>
      <Input field={kAmount} path="budget.limit_usd" value={draft.usd} onChange={(usd) => onChange({ ...draft, usd: typeof usd === "number" ? usd : undefined })} />
      <Input field={kPeriod} path="budget.period" value={draft.period} onChange={(period) => onChange({ ...draft, period: String(period) })} />
    </EntityForm>
  );
}
