// Links from a figure to the requests that it counts, and to their charts.
import { lastHours, monthRange, type Range } from "../api/range";
import type { LimitState } from "../api/responses.gen";
import { queryOf } from "../traffic/api";
import type { UsageQuery } from "./api";

const kSpanOfHours: Record<number, string> = { 1: "1h", 24: "24h", 168: "7d", 720: "30d" };
const kAllTime: Range = { hours: 0, since: "1970-01-02T00:00:00Z", until: "" };

// A range that the pages offer goes by its name.
function timesOf({ hours, since, until }: Range): Record<string, string> {
  if (hours > 0) {
    const range = kSpanOfHours[hours];
    return range === undefined ? { since: new Date(Date.now() - hours * 3_600_000).toISOString() } : { range };
  }
  const month = ["this_month", "last_month"].find((_, ago) => Date.parse(monthRange(ago).since) === Date.parse(since) && Date.parse(monthRange(ago).until) === Date.parse(until));
  return month === undefined ? { since, until } : { range: month };
}

const parametersOf = ({ auth_key_id: key = "", user_path: path = "", ...rest }: UsageQuery, range: Range): Record<string, string> => ({ ...rest, key, path, ...timesOf(range) });

// `outcome`: "failed", or a result that the request log knows, such as "rejected".
export function requestsOf(filter: UsageQuery, range: Range, outcome = ""): string {
  const chosen: Record<string, string> = outcome === "failed" ? { errors: "true" } : { status: outcome };
  return `/requests?${queryOf({ ...parametersOf(filter, range), ...chosen })}`;
}

export const chartsOf = (filter: UsageQuery, range: Range): string => `/overview?${queryOf(parametersOf(filter, range))}`;

export const causesOf = (filter: UsageQuery, range: Range): string => `/spend?${queryOf(parametersOf(filter, range))}`;

// A report by team has a row for each path below `top`, and one for the requests on `top` itself.
export function filterOfPath(path: string, top: string): UsageQuery {
  const isOwnRow = path === "" || path === "/" || path === top.replace(/^\/?(.*?)\/*$/, "/$1");
  return { user_path: path, without: isOwnRow ? "subpath" : "" };
}

// What a budget or limit counts now. A default on /team/* counts the requests of /team, each for its person.
export function countedBy({ auth_key_id, user_path, window, began_at, resets_at }: LimitState): [UsageQuery, Range] {
  const filter: UsageQuery = auth_key_id === "" ? { user_path: user_path.replace(/\/\*?$/, "") } : { auth_key_id };
  if (began_at) return [filter, { hours: 0, since: began_at, until: resets_at ?? "" }];
  return [filter, window === "total" ? kAllTime : lastHours(1)];
}
