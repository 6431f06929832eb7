// People as the admin API reports them. A person is the last segment of a user path.
import type { Listed } from "../api/list";
import { queryOf, type LimitState, type NodePart } from "../traffic/api";

export interface Block {
  user_path: string; // "": everywhere
  reason: string;
  actor: string;
  blocked_at: string | null;
  active: boolean;
}

export interface Person {
  name: string;
  user_paths: string[];
  teams: string[];
  keys: number;
  requests: number;
  errors: number;
  cost_nano_usd: number;
  unpriced: number;
  estimated: number;
  last_used_at: string | null;
  budget: LimitState | null;
  state: string;
  blocks: Block[];
}

export interface People extends Listed {
  people: Person[];
  nodes: NodePart[];
}

export const personOf = (path: string) => path.slice(path.lastIndexOf("/") + 1);
export const pageOf = (name: string, period = "this_month") => `/people?${queryOf({ name, period: period === "this_month" ? "" : period })}`;
