// How much of a budget or limit is used.
import type { Tone } from "../components/basics";
import { count, usd } from "../format";
import type { LimitState } from "../traffic/api";

export const kNearlyUsed = 0.8;
const kOneRequestMicroUsd = 50_000;

// A budget rejects requests before it reaches 0, once their estimates no longer fit.
export const isUsedUp = ({ used, unit, left }: LimitState) => used >= 1 || (unit === "micro_usd" && used >= kNearlyUsed && left < kOneRequestMicroUsd);

export const amountOf = (limit: LimitState, value: number) => (limit.unit === "micro_usd" ? usd(value / 1e6) : count(value));
export const spentOf = (limit: LimitState) => limit.max - limit.left - (limit.set_aside ?? 0);
export const whoseOf = (limit: LimitState) => (limit.auth_key_id === "" ? limit.user_path : limit.auth_key_name || limit.auth_key_id) + (limit.model_budget ? ` (${limit.model_budget})` : "");

export function stateOfLimit(limit: LimitState): { tone: Tone; text: string } {
  return isUsedUp(limit) ? { tone: "bad", text: "Used up" } : limit.used >= kNearlyUsed ? { tone: "warn", text: "Nearly used up" } : { tone: "ok", text: "OK" };
}

export function UsedBar({ of }: { of: LimitState }) {
  return (
    <svg className={`meter used-${stateOfLimit(of).tone}`} width="56" height="6" aria-hidden="true">
      <rect width={`${100 * of.used}%`} height="6" />
    </svg>
  );
}

// `shared`: it belongs to a path above the row.
export function BudgetCell({ of, shared = false }: { of: LimitState | null; shared?: boolean }) {
  if (of === null) return <span className="muted">–</span>;
  return (
    <span className="used" title={`${amountOf(of, spentOf(of))} of ${amountOf(of, of.max)} per ${of.window}${shared ? `, shared by ${of.user_path}` : ""}`}>
      <span className="roomy">
        <UsedBar of={of} />
      </span>
      <span className={isUsedUp(of) ? "share exhausted" : "share"}>{Math.floor(100 * of.used)}%</span>
      <span className="muted roomy">
        of {amountOf(of, of.max)}/{of.window}
        {shared && " (team)"}
      </span>
    </span>
  );
}
