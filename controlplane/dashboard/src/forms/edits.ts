// The request that saves what a form has made of some entities (docs/reference/admin-api.md#edits).
import type { ReviewedRequest } from "../plans/review";

export const kWait = "wait=all&timeout_ms=3000";

export interface Edit {
  kind: string;
  before: object | null; // as the form has read it; null: it is new
  after: object | null; // null: it is deleted
}

export const saving = (edits: Edit[], options: { disable_keys?: boolean } = {}): ReviewedRequest => ({ method: "POST", path: `edits?${kWait}`, body: { edits, ...options } });

// A form chooses the id of what it creates, so that the node recognizes a second submission.
// crypto.randomUUID is absent without HTTPS.
export function newId(): string {
  const hex = Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");
  return hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-8$4-");
}
