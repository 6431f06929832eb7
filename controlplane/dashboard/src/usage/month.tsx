// The choice of a calendar month, and its export for finance.
import { get } from "../api/client";
import { monthRange } from "../api/range";
import type { ListPeopleResponse, ListTeamsResponse, UsageGroup } from "../api/responses.gen";
import { queryOf } from "../traffic/api";
import { CsvButton, type Sheet } from "../traffic/csv";
import { readSheet, type UsageQuery } from "./api";

const kMonthsOffered = 25;
const kGrouping = "nearest_team,person,model,provider";
const kSummed = ["requests", "input_tokens", "output_tokens", "cost_usd", "cost_nano_usd", "unpriced", "estimated", "estimated_cost_nano_usd", "cached_input_tokens", "cache_creation_input_tokens"] as const;
const kColumns = ["month", "team", "person", "model", "requests", "input_tokens", "output_tokens", "cost_usd", "unpriced_requests", "estimated_requests", "estimated_cost_usd", "provider", "cached_input_tokens", "cache_creation_input_tokens"];

export function Periods({ period, choose }: { period: string; choose: (period: string) => void }) {
  const months = Array.from({ length: kMonthsOffered - 2 }, (_, i) => new Date(monthRange(i + 2).since));
  return (
    <select aria-label="Month" value={period} onChange={(event) => choose(event.target.value)}>
      <option value="this_month">This month</option>
      <option value="last_month">Last month</option>
      {months.map((month) => (
        <option key={month.getTime()} value={month.toISOString().slice(0, 7)}>
          {month.toLocaleDateString("en-GB", { month: "long", year: "numeric", timeZone: "UTC" })}
        </option>
      ))}
    </select>
  );
}

function monthsAgo(period: string): number {
  const [year = NaN, month = NaN] = period.split("-").map(Number);
  const now = new Date();
  return (now.getUTCFullYear() - year) * 12 + now.getUTCMonth() + 1 - month || (period === "last_month" ? 1 : 0);
}

export const rangeOf = (period: string) => monthRange(monthsAgo(period));

export const periodAt = (time: string | null): string => (time === null || Date.parse(time) >= Date.parse(monthRange(0).since) ? "this_month" : time.slice(0, 7));

// The list on the page that its search or state has narrowed, with its parameters.
interface Narrowed {
  list: "usage/teams" | "people";
  parameters: Record<string, string>;
}

// Returns the paths or the names on all pages of the list.
async function readListed({ list, parameters }: Narrowed, period: string, filter: UsageQuery): Promise<Set<string>> {
  const found = new Set<string>();
  const ofList = list === "people" ? { sort: "name", recursive: "" } : { sort: "user_path", recursive: "true" };
  let page_token = "";
  do {
    const { data } = await get<Partial<ListTeamsResponse & ListPeopleResponse>>(`${list}?${queryOf({ ...filter, ...parameters, ...ofList, period, page_size: "1000", page_token })}`);
    for (const team of data.teams ?? []) found.add(team.user_path);
    for (const person of data.people ?? []) found.add(person.name);
    page_token = data.next_page_token ?? "";
  } while (page_token !== "");
  return found;
}

// A team's figures include the paths below it. Several of those may have one row in the file.
function sumBelow(paths: Set<string>, groups: UsageGroup[]): UsageGroup[] {
  const rows = new Map<string, UsageGroup>();
  for (const group of groups) {
    const segments = (group.values[4] ?? "").split("/");
    if (!segments.some((_, i) => paths.has(segments.slice(0, i + 1).join("/")))) continue;
    const id = JSON.stringify(group.values.slice(0, 4));
    const row = rows.get(id);
    if (row === undefined) rows.set(id, { ...group });
    else for (const field of kSummed) row[field] = (row[field] ?? 0) + (group[field] ?? 0);
  }
  return [...rows.values()];
}

async function readMonth(period: string, filter: UsageQuery, narrowed: Narrowed | undefined): Promise<Sheet> {
  if (narrowed === undefined) return readSheet(kGrouping, rangeOf(period), filter);
  const listed = await readListed(narrowed, period, filter);
  if (narrowed.list === "people") return readSheet(kGrouping, rangeOf(period), filter, (groups) => groups.filter(({ values }) => listed.has(values[1] ?? "")));
  return readSheet(`${kGrouping},user_path`, rangeOf(period), filter, (groups) => sumBelow(listed, groups));
}

// The file has the requests of the rows that the page lists.
export function MonthExport({ period, filter, of }: { period: string; filter: UsageQuery; of?: Narrowed }) {
  const month = rangeOf(period).since.slice(0, 7);
  const words = Object.values(of?.parameters ?? {}).filter(Boolean);
  const scope = [month, ...Object.values(filter), ...words].join("-");
  const read = async (): Promise<Sheet> => {
    const sheet = await readMonth(period, filter, words.length === 0 ? undefined : of);
    const rows = (sheet.rows as UsageGroup[]).map((row) => ({ ...row, month, team: row.values[0], unpriced_requests: row.unpriced, estimated_requests: row.estimated, estimated_cost_usd: (row.estimated_cost_nano_usd ?? 0) / 1e9 }));
    return { ...sheet, rows };
  };
  return <CsvButton key={scope} label="Export the month as CSV" name="usage" scope={scope} columns={kColumns} read={read} />;
}
