// A key as the reports list it.
import { Badge, type Tone } from "../components/basics";
import type { LimitState } from "../traffic/api";

export interface Key {
  id: string;
  name: string;
  description: string;
  user_path: string;
  owner?: string;
  redacted_value: string;
  state: string;
  created_at: string | null;
  expires_at: string | null;
  last_used_at: string | null;
  requests: number;
  cost_nano_usd: number;
  unpriced: number;
  estimated?: number;
  budget: LimitState | null;
}

export const kStates: Record<string, { tone: Tone; text: string }> = {
  active: { tone: "ok", text: "Active" },
  disabled: { tone: "idle", text: "Disabled" },
  expired: { tone: "idle", text: "Expired" },
  revoked: { tone: "bad", text: "Revoked" },
};

export const badgeOf = ({ state }: Key) => <Badge tone={kStates[state]?.tone ?? "idle"}>{kStates[state]?.text ?? state}</Badge>;
