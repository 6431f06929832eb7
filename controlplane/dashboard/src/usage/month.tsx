// The choice of a calendar month, and its export for finance.
import { monthRange } from "../api/range";
import type { UsageGroup } from "../api/responses.gen";
import { CsvButton, type Sheet } from "../traffic/csv";
import { readSheet, type UsageQuery } from "./api";

const kMonthsOffered = 25;
const kColumns = ["month", "team", "person", "model", "requests", "input_tokens", "output_tokens", "cost_usd", "unpriced_requests", "estimated_requests", "estimated_cost_usd"];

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

export function MonthExport({ period, filter }: { period: string; filter: UsageQuery }) {
  const month = rangeOf(period).since.slice(0, 7);
  const scope = [month, ...Object.values(filter)].join("-");
  const read = async (): Promise<Sheet> => {
    const sheet = await readSheet("nearest_team,person,model", rangeOf(period), filter);
    const rows = (sheet.rows as UsageGroup[]).map((row) => ({ ...row, month, team: row.values[0], unpriced_requests: row.unpriced, estimated_requests: row.estimated, estimated_cost_usd: (row.estimated_cost_nano_usd ?? 0) / 1e9 }));
    return { ...sheet, rows };
  };
  return <CsvButton key={scope} label="Export the month as CSV" name="usage" scope={scope} columns={kColumns} read={read} />;
}
