// What a write would do to recent requests (docs/reference/plans.md).
import { call } from "../api/client";

export interface WriteRequest {
  method: string;
  path: string;
  body?: unknown;
  on?: string; // the node that shall do it
}

export interface Effect {
  type: string;
  reason: string;
  requests: number;
  estimated: boolean;
  callers: { auth_key_name: string; user_path: string; requests: number }[];
  total_callers: number;
}

export interface PlannedTraffic {
  requests: number;
  affected: number;
  repriced: number;
  cost_before_usd: number;
  cost_after_usd: number;
  effects: Effect[];
}

export interface Plan {
  harmful: boolean;
  entities: { kind: string; name: string; result: string; not_evaluated: string[] }[];
  problems: { kind: string; name: string; message: string }[];
  traffic: PlannedTraffic | null;
  unknown: string[];
  warnings?: string[];
  restores_secrets?: boolean;
}

export const ineffectiveOf = ({ warnings = [] }: Plan): string[] => warnings.filter((warning) => warning.includes(": it has no effect"));

export const planOf = async ({ method, path, body, on = "" }: WriteRequest, headers: Record<string, string> = {}): Promise<Plan> => (await call<Plan>(method, `plan/${path}`, body, undefined, on, headers)).data;
