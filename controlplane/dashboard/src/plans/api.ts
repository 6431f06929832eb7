// What a write would do to recent requests (docs/reference/plans.md).
import { call } from "../api/client";
import type { PlanChangeResponse } from "../api/responses.gen";

export interface WriteRequest {
  method: string;
  path: string;
  body?: unknown;
  on?: string; // the node that shall do it
}

export const ineffectiveOf = ({ warnings = [] }: PlanChangeResponse): string[] => warnings.filter((warning) => warning.includes(": it has no effect"));

export const planOf = async ({ method, path, body, on = "" }: WriteRequest): Promise<PlanChangeResponse> => (await call<PlanChangeResponse>(method, `plan/${path}`, body, undefined, on)).data;
