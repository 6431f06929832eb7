// Files for spreadsheets, made in the browser of the API's answers.
import { useMutation } from "@tanstack/react-query";

import { get, type ApiError } from "../api/client";
import { boundsOf, type Range } from "../api/range";
import type { ListAuditResponse, ListUsageResponse, NodePart } from "../api/responses.gen";
import { saveFile } from "../components/download";
import { count } from "../format";
import { queryOf } from "./api";

export interface Sheet {
  rows: object[];
  nodes: NodePart[];
  cut: string; // what the file lacks because of a limit; "" = nothing
}

const kPageSize = "1000";
const kEntriesMax = 10_000;
const kFilterInNameMax = 40;

// By the rules of tools/aurora-ctl/csv.cc. Clients choose some of these texts, and a spreadsheet must not run them.
function cell(value: unknown, column: number): string {
  // A spreadsheet that splits at semicolons or tabs begins a cell behind each of them, and with each line.
  const text = String(value ?? "").replace(/[;\t\r\n](?=[ "]*[=+\-@\uff1d\uff0b\uff0d\uff20])/g, "$&'");
  const number = column > 0 && /^-\d+(\.\d*)?([eE][-+]?\d+)?$/.test(text);
  const safe = !number && /^ *[=+\-@\t\r\n\uff1d\uff0b\uff0d\uff20]/.test(text) ? `'${text}` : text;
  return /[,"\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

function save(name: string, columns: string[], rows: object[]): void {
  const lines = [columns, ...rows.map((row) => columns.map((column) => (row as Record<string, unknown>)[column]))];
  // Without the byte order mark, Excel misreads names that are not ASCII. Scripts know the other files without it.
  const mark = columns[0] === "month" && columns.includes("person") ? "\ufeff" : "";
  saveFile(name, new Blob([mark, ...lines.map((line) => `${line.map(cell).join(",")}\r\n`)], { type: "text/csv;charset=utf-8" }));
}

// Reads a log from its latest entry on, as far as a page's memory should hold it. `pick` makes rows of the entries.
export async function readLog<Page extends ListUsageResponse | ListAuditResponse>(path: string, query: Record<string, string>, pick: (entries: Page["entries"][number][]) => object[]): Promise<Sheet> {
  const entries: Page["entries"][number][] = [];
  const nodes: NodePart[] = [];
  let token = "";
  do {
    const { data } = await get<Page>(`${path}?${queryOf({ ...query, page_size: kPageSize, page_token: token })}`);
    entries.push(...data.entries);
    nodes.push(...data.nodes);
    token = data.next_page_token;
  } while (token !== "" && entries.length < kEntriesMax);
  return { rows: pick(entries), nodes, cut: token === "" ? "" : `It is truncated to the latest ${count(entries.length)} entries: choose a shorter time.` };
}

// Reads all pages of a list. `pick` makes the rows of one page.
export async function readList<Page extends { next_page_token: string; nodes?: NodePart[] }>(path: string, query: Record<string, string>, pick: (page: Page) => object[]): Promise<Sheet> {
  const sheet: Sheet = { rows: [], nodes: [], cut: "" };
  let token = "";
  do {
    const { data } = await get<Page>(`${path}?${queryOf({ ...query, page_size: kPageSize, page_token: token })}`);
    sheet.rows = sheet.rows.concat(pick(data));
    sheet.nodes.push(...(data.nodes ?? []));
    token = data.next_page_token;
  } while (token !== "");
  return sheet;
}

function lacks({ cut, nodes }: Sheet): string {
  const names = (parts: NodePart[]) => [...new Set(parts.map((node) => node.node_id))].join(", ");
  const silent = names(nodes.filter((node) => !node.gone && (node.trouble !== "" || typeof node.as_of === "string")));
  const gone = names(nodes.filter((node) => node.gone));
  return [cut, silent && `It may be incomplete, because ${silent} did not respond.`, gone && `It lacks requests that ${gone} served.`].filter(Boolean).join(" ");
}

// Says which time and filters a file covers, so that two different exports do not get the same name.
export function scopeOf(range: Range, filter: Record<string, string>): string {
  const { since, until } = boundsOf(range);
  const stamp = (time: string) => time.slice(0, 16).replace("T00:00", "").replace(":", "");
  const filters = Object.entries(filter).map(([name, value]) => (value === "true" ? name : value.slice(0, kFilterInNameMax)));
  return [...filters, stamp(since), "to", stamp(until || new Date().toISOString())].join("-");
}

interface Props {
  name: string; // of the file, without its ending
  scope: string; // follows the name
  columns: string[];
  read: () => Promise<Sheet>;
  label?: string;
  small?: boolean;
}

export function CsvButton({ name, scope, columns, read, label = "Save as CSV", small = false }: Props) {
  const run = useMutation<{ rows: number; lacks: string }, ApiError>({
    mutationFn: async () => {
      const sheet = await read();
      // The name says so too, because the file is passed on without the page.
      const words = `aurora-${name}-${scope}-${lacks(sheet) === "" ? "" : "incomplete"}`.split(/[^\p{L}\p{N}_]+/u);
      save(`${words.filter(Boolean).join("-")}.csv`, columns, sheet.rows);
      return { rows: sheet.rows.length, lacks: lacks(sheet) };
    },
  });
  const said = run.error !== null ? `No file: ${run.error.message}` : run.data && `The file has ${count(run.data.rows)} ${run.data.rows === 1 ? "row" : "rows"}. ${run.data.lacks}`;
  return (
    <span className="names">
      <button type="button" className={small ? "small" : undefined} aria-label={`${label}: ${name.replaceAll("-", " ")}`} onClick={() => run.isPending || run.mutate()}>
        {run.isPending ? "Reading…" : label}
      </button>
      <span role="status" className={run.error !== null || run.data?.lacks ? "small-text lacking" : "small-text muted"}>
        {said}
      </span>
    </span>
  );
}
