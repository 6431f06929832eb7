// Shows what the server has concluded (docs/reference/verdicts.md). No page derives a state itself.
import type { ReactNode } from "react";

import type { Verdict } from "../api/responses.gen";
import { Badge, type Tone } from "./basics";

// During an upgrade, the response may come from a node that has no verdicts.
type Reported = Verdict | null | undefined;

const kTones: Record<string, Tone> = { critical: "bad", warning: "warn", info: "info", ok: "ok" };
const kWorstFirst: Tone[] = ["bad", "warn", "info", "ok", "idle"];

export const toneOf = (verdict: Reported): Tone => kTones[verdict?.severity ?? ""] ?? "idle";
export const titleOf = (verdict: Reported): string => verdict?.title ?? "Unknown";
export const rankOf = (verdict: Reported): number => kWorstFirst.indexOf(toneOf(verdict));
export const explanationOf = (verdict: Reported): string => [verdict?.reason, verdict?.advice].filter(Boolean).join(" ");

export function VerdictBadge({ of }: { of: Reported }): ReactNode {
  return (
    <Badge tone={toneOf(of)} title={explanationOf(of) || undefined}>
      {titleOf(of)}
    </Badge>
  );
}
