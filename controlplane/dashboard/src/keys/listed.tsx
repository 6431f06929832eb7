// A key as the reports list it.
import type { KeyUsage } from "../api/responses.gen";
import { Badge, type Tone } from "../components/basics";

export const kStates: Record<string, { tone: Tone; text: string }> = {
  active: { tone: "ok", text: "Active" },
  disabled: { tone: "idle", text: "Disabled" },
  expired: { tone: "idle", text: "Expired" },
  revoked: { tone: "bad", text: "Revoked" },
};

export const badgeOf = ({ state }: KeyUsage) => <Badge tone={kStates[state]?.tone ?? "idle"}>{kStates[state]?.text ?? state}</Badge>;
