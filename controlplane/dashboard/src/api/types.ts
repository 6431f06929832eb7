// The answers of the admin API, with the fields that the dashboard uses. Those of policy are generated.
import type { AuthKey } from "../policy/schema.gen";

export interface Session {
  signed_in: boolean;
  token_accepted: boolean;
  expires_at?: string;
  csrf_token?: string;
  /** The OpenID provider at which people may sign in. */
  issuer?: string;
  name?: string;
  role?: string;
  user_path?: string;
  /** All paths of a team administrator. */
  user_paths?: string[];
  rights?: string[];
}

export interface ClusterOff {
  enabled: false;
}

export interface ClusterOn {
  enabled: true;
  cluster_id: string;
  node_id: string;
  node_name: string;
  region: string;
  zone: string;
  failover_mode: string;
  role: string;
  leader_id: string;
  stand_in_id?: string;
  term: number;
  node_count: number;
  healthy_count: number;
  state: string;
  reasons: string[];
  warnings?: string[];
  converged: boolean;
  max_lag_ms: number;
}

export type ClusterStatus = ClusterOff | ClusterOn;

export interface ClusterNode {
  node_id: string;
  node_name: string;
  region: string;
  zone: string;
  status: string;
  role: string;
  is_leader: boolean;
  drained?: boolean;
  cordoned?: boolean;
  may_serve_stale?: boolean;
  traffic_reason?: string; // why its /traffic fails
  data_plane: string;
  advertise_url: string;
  gossip_addr: string;
  sync_addr: string;
  last_heartbeat: string | null;
  lag_ms: number;
  version: string;
}

export interface Voter {
  node_id: string;
  leaving: boolean;
  self: boolean;
  leader: boolean;
  connected: boolean;
  note: string;
}

// The state as the answering node sees it.
export interface FailoverStatus {
  enabled: boolean;
  state?: string;
  active?: boolean;
  leader_id?: string;
  quorum?: number;
  voters?: Voter[];
  drained?: boolean;
  explain?: string[];
  switches?: number;
}

export interface Transferred {
  leader_id?: string;
  took_ms?: number;
}

export interface FailureAlarm {
  entity: string;
  message: string;
  change_id: string;
  undoable: boolean;
}

export interface NodeStatus {
  alarms?: FailureAlarm[];
  node_id: string;
  node_name: string;
  version: string;
  data_plane: string;
  traffic_reason?: string;
  applied_seq: number;
  committed_seq: number;
  store_state: string;
  auth_keys: number;
  providers: number;
  models: number;
  uptime_seconds: number;
  reasons: string[];
  warnings?: string[];
}

export interface NodeEvent {
  seq: number;
  at: string;
  severity: string;
  type: string;
  message: string;
}

export interface Propagation {
  members: number;
  enforced: number;
  pending: string[];
  unreachable: string[];
  not_serving: string[];
  gone?: string[];
  left?: { node_ids: string[] };
  removed?: { node_ids: string[] };
  not_in_bucket?: string;
}

export type { AuthKey };

export type WrittenKey = AuthKey & { value?: string; warnings?: string[]; propagation: Propagation };

export interface ConfigValue {
  key: string;
  value: string;
  source: string;
}
