// How much of a budget or limit is used.
import type { LimitState } from "../api/responses.gen";
import { Tile } from "../components/basics";
import { titleOf, toneOf } from "../components/verdict";
import { count, spentNano, usd } from "../format";

export const isRejecting = ({ verdict }: LimitState) => toneOf(verdict) === "bad";

export const amountOf = (limit: LimitState, value: number) => (limit.unit === "micro_usd" ? usd(value / 1e6) : count(value));
export const periodOf = ({ window }: LimitState) => (window === "total" ? "in total" : `per ${window}`);
export const spentOf = (limit: LimitState) => limit.max - limit.left - (limit.set_aside ?? 0);
export const whoseOf = (limit: LimitState) => (limit.auth_key_id === "" ? limit.user_path : limit.auth_key_name || limit.auth_key_id) + (limit.model_budget ? ` (${limit.model_budget})` : "");

// Each person has such a limit for themselves, so it has no use of its own.
export const isPerPerson = (limit: LimitState) => limit.user_path.endsWith("/*");

function runsOutOf({ exhausted_at, window, time_zone: timeZone = "UTC" }: LimitState): string {
  if (!exhausted_at) return "";
  const at = new Date(exhausted_at);
  if (window === "hour" || window === "day") return `at ${at.toLocaleTimeString("en-GB", { timeStyle: "short", timeZone })} ${timeZone}`;
  return `on ${at.toLocaleDateString("en-GB", { day: "numeric", month: "short", timeZone })}`;
}

// In the zone in which the limit's periods begin.
export function resetOf({ resets_at, time_zone, window }: LimitState): string {
  if (!resets_at) return window === "total" ? "Never resets" : "";
  const timeZone = time_zone || "UTC";
  return `Resets ${new Date(resets_at).toLocaleString("en-GB", { day: "numeric", month: "short", hour: "2-digit", minute: "2-digit", timeZone })} ${timeZone}`;
}

export function BudgetTiles({ of }: { of: LimitState }) {
  return (
    <>
      <Tile label="Budget now" tone={toneOf(of.verdict)} note={`${amountOf(of, spentOf(of))} of ${amountOf(of, of.max)} ${periodOf(of)}${of.imported ? `, ${amountOf(of, of.imported)} of it imported` : ""}. ${resetOf(of)}`}>
        {Math.floor(100 * of.used)}%
      </Tile>
      {Boolean(of.forecast) && !isRejecting(of) && (
        <Tile label="Forecast" tone={of.exhausted_at ? "warn" : undefined} note={of.exhausted_at ? `The budget runs out ${runsOutOf(of)}` : `By the end of the ${of.window}`}>
          {amountOf(of, of.forecast ?? 0)}
        </Tile>
      )}
    </>
  );
}

// A spend that omits unpriced requests says so.
export function spendCell(sum: { cost_nano_usd: number; unpriced: number; estimated?: number }) {
  return (
    <>
      {spentNano(sum)}
      {sum.unpriced > 0 && sum.cost_nano_usd > 0 && <div className="muted tiny-text">+ {count(sum.unpriced)} unpriced</div>}
    </>
  );
}

export function UsedBar({ of }: { of: LimitState }) {
  return (
    <svg className={`meter used-${toneOf(of.verdict)}`} width="56" height="6" aria-hidden="true">
      <rect width={`${100 * of.used}%`} height="6" />
    </svg>
  );
}

// `shared`: it belongs to a path above the row.
export function BudgetCell({ of, shared = false }: { of: LimitState | null; shared?: boolean }) {
  if (of === null) return <span className="muted">–</span>;
  return (
    <>
      <span className="used" title={`${amountOf(of, spentOf(of))} of ${amountOf(of, of.max)} ${periodOf(of)}${shared ? `, shared by ${of.user_path}` : ""}`}>
        <span className="roomy">
          <UsedBar of={of} />
        </span>
        <span className={isRejecting(of) ? "share exhausted" : "share"}>{Math.floor(100 * of.used)}%</span>
        <span className="muted roomy">
          of {amountOf(of, of.max)}
          {of.window === "total" ? " in total" : `/${of.window}`}
          {shared && " (team)"}
        </span>
      </span>
      <div className="muted tiny-text cramped">
        of {amountOf(of, of.max)} {periodOf(of)}
      </div>
      {toneOf(of.verdict) !== "ok" && <div className="lacking tiny-text">{titleOf(of.verdict)}</div>}
      <div className="muted tiny-text">{resetOf(of)}</div>
    </>
  );
}
