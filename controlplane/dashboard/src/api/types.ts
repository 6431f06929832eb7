// How REST arranges the messages of responses.gen.ts where it does not show one as it is.
import type { AuthKey } from "../policy/schema.gen";
import type { AppliedDocument, ApplyResponse, GetAuditResponse, GetFailoverStatusResponse, GetSyncStatusResponse, ListEntitiesResponse, Propagation } from "./responses.gen";

// While clustering is off, the response has only this field.
type OrOff<T> = (T & { enabled: true }) | (Partial<T> & { enabled: false });

export type FailoverStatus = OrOff<GetFailoverStatusResponse>;
export type SyncStatus = OrOff<GetSyncStatusResponse>;

// These stand beside the fields of an entity that was written. `value` is a new secret.
export interface Written {
  value?: string;
  warnings?: string[];
  propagation: Propagation;
}

// A list of a kind that has no calls of its own.
export type ListOf<Name extends string, Spec> = Omit<ListEntitiesResponse, "entities" | "explicit_zero" | "in_force"> & Record<Name, Spec[]>;

export type { AuthKey };
export type WrittenKey = AuthKey & Written;

// An entity that a message holds as text is JSON in REST.
type WithEntities<T> = Omit<T, "before" | "after"> & { before: unknown; after: unknown };

export type ChangedField = WithEntities<{ field: string }>;
export type AuditDetails = WithEntities<GetAuditResponse>;
export type Applied = WithEntities<AppliedDocument> & { changes: ChangedField[] };
export type ApplyResult = Omit<ApplyResponse, "documents"> & { documents: Applied[] };
