// Calls the admin API from the browser with the session's cookie, and its CSRF token for changes. It stores nothing.
import { kAdminPath, kBasePath } from "../paths";
import { parseJson } from "./json";
import { ofShownTeam } from "./team";

// The code of a write that was not sent, because the person did not confirm its plan.
export const kDeclined = "declined";

export class ApiError extends Error {
  constructor(
    readonly status: number, // 0: no answer at all
    readonly code: string,
    message: string,
    readonly node: string,
    readonly param: string | null = null,
    readonly request = "", // its id, if a provider may have been asked
  ) {
    super(message);
  }

  // This version of the node does not know the path; it does not mean that an entity is missing.
  get notInThisVersion(): boolean {
    return (this.status === 404 && this.code === "unknown_path") || this.status === 405 || this.status === 501;
  }
}

export interface Answer<T> {
  data: T;
  node: string; // the node that answered; "" if unknown
  at: number;
  change?: string; // the id under which a write can be undone
}

let csrfToken = "";
let onSignedOut: () => void = () => {};

export function setCsrfToken(token: string): void {
  csrfToken = token;
}

export function whenSignedOut(run: () => void): void {
  onSignedOut = run;
}

const kDeadlineMs = 20_000;

// A body that is text is a file in YAML or JSON. `on`: the node that shall answer; "" = whichever is reached.
function headersOf(method: string, body: unknown, on = ""): Record<string, string> {
  const headers: Record<string, string> = { accept: "application/json" };
  if (body !== undefined) headers["content-type"] = typeof body === "string" ? "application/yaml" : "application/json";
  if (on !== "") headers["x-aurora-node"] = on;
  if (method !== "GET" && csrfToken !== "") headers["x-aurora-csrf"] = csrfToken;
  return headers;
}

async function ask(method: string, path: string, body: unknown, headers: Record<string, string>, signal: AbortSignal): Promise<Response> {
  return fetch(`${kAdminPath}/api/v1/${ofShownTeam(path)}`, {
    method,
    // The path of the session's cookie follows from this header, which not every proxy sets.
    headers: kBasePath === "" ? headers : { ...headers, "x-forwarded-prefix": kBasePath },
    body: body === undefined || typeof body === "string" ? body : JSON.stringify(body),
    credentials: "same-origin",
    cache: "no-store",
    redirect: "error",
    signal,
  });
}

const noAnswer = () => new ApiError(0, "no_answer", "The node does not respond. It may be down, or this browser may be offline.", "");

function failure(response: Response, parsed: unknown, path: string): ApiError {
  const error = (parsed as { error?: { code?: string; message?: string; param?: string | null } } | null)?.error ?? {};
  if (response.status === 401 && path !== "session" && path !== "playground") onSignedOut();
  return new ApiError(response.status, error.code ?? "", error.message ?? `HTTP ${response.status}`, response.headers.get("x-aurora-node") ?? "", error.param, response.headers.get("x-request-id") ?? "");
}

export async function call<T>(method: string, path: string, body?: unknown, signal?: AbortSignal, on = "", headers: Record<string, string> = {}): Promise<Answer<T>> {
  const deadline = AbortSignal.timeout(kDeadlineMs);
  let response: Response;
  let text: string;
  try {
    response = await ask(method, path, body, { ...headersOf(method, body, on), ...headers }, signal === undefined ? deadline : AbortSignal.any([signal, deadline]));
    text = await response.text();
  } catch (error) {
    if (signal?.aborted) throw error;
    throw noAnswer();
  }
  const node = response.headers.get("x-aurora-node") ?? "";
  let parsed: unknown = null;
  try {
    parsed = text === "" ? {} : parseJson(text);
  } catch {
    throw new ApiError(response.status || 502, "not_json", `The response was not JSON (HTTP ${response.status}).`, node);
  }
  if (!response.ok) throw failure(response, parsed, path);
  return { data: parsed as T, node, at: Date.now(), change: response.headers.get("aurora-change") ?? undefined };
}

// Posts, and returns the answer while its body still comes.
export async function send(path: string, body: unknown, headers: Record<string, string>, signal: AbortSignal): Promise<Response> {
  let response: Response;
  try {
    response = await ask("POST", path, body, { ...headersOf("POST", body), ...headers }, signal);
  } catch (error) {
    if (signal.aborted) throw error;
    throw noAnswer();
  }
  if (!response.ok) throw failure(response, await response.json().catch(() => null), path);
  return response;
}

export const get = <T>(path: string, signal?: AbortSignal, on = "") => call<T>("GET", path, undefined, signal, on);
export const post = <T>(path: string, body: unknown = {}) => call<T>("POST", path, body);
