// What guardrails have found in one request. The values are not recorded.
import type { Finding } from "../api/responses.gen";
import { Badge, type Tone } from "../components/basics";

type Outcome = Pick<Finding, "effect" | "monitored"> & { rule?: string };

const kTones: Record<string, Tone> = { allowed: "idle", redacted: "ok", withheld: "warn", blocked: "bad", failed: "warn" };

export function effectOf({ effect, monitored, rule }: Outcome): string {
  if (effect === "failed") return rule === "unrestored_placeholder" ? "not restored" : "not checked";
  return monitored ? `would be ${effect}` : effect;
}

export const findingText = (of: Finding): string => `${of.guardrail}${of.rule && `: ${of.rule}`}${of.position && ` in ${of.position}`} ${effectOf(of)}`;

export function Effect({ of }: { of: Outcome }) {
  return <Badge tone={of.monitored && of.effect !== "failed" ? "info" : (kTones[of.effect] ?? "idle")}>{effectOf(of)}</Badge>;
}

export function FindingList({ of = [] }: { of?: Finding[] }) {
  if (of.length === 0) return null;
  return (
    <ul className="steps" aria-label="Findings">
      {of.map((finding, i) => (
        <li key={i} className="wrap-any">
          {findingText(finding)}
        </li>
      ))}
    </ul>
  );
}
