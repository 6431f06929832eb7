// The models, keys, providers, teams or tags that cost the most, or that send the most input to prompt caches.
import { useState } from "react";

import type { Refresh } from "../api/hooks";
import type { Range } from "../api/range";
import type { UsageGroup } from "../api/responses.gen";
import { Empty, Skeleton, Trouble } from "../components/basics";
import { Link } from "../components/shell";
import { Cut, Table, type Column } from "../components/table";
import { compact, count, percent, spent } from "../format";
import { useTeam } from "../session";
import { CsvButton, scopeOf } from "../traffic/csv";
import { readSheet, sheetColumns, useUsage, type UsageQuery } from "./api";
import { filterOfPath, requestsOf } from "./behind";
import { hitRateOf, savingsOf } from "./promptcache";
import { partlyPriced } from "./timeline";

const kRowsAtFirst = 8;
const kRowsMax = 100;

// Returns the filter that selects exactly the requests of a group. `top`: the path that the report is about.
function filterOfGroup(groupBy: string, group: string, top: string): UsageQuery | undefined {
  if (groupBy === "subteam") return filterOfPath(group, top);
  if (group !== "") return { [groupBy === "auth_key" ? "auth_key_id" : groupBy]: group };
  // The log has the name that the client has sent, whether or not it is a model.
  return groupBy === "model" ? undefined : { without: groupBy };
}

interface View {
  title: string;
  file: string;
  measure: "cost_nano_usd" | "input_tokens"; // orders the rows at first, and sizes their bars
  columns: Column<UsageGroup>[];
}

const kSpend: View = {
  title: "Spend",
  file: "usage",
  measure: "cost_nano_usd",
  columns: [
    { title: "Requests", sort: "requests", number: true, cell: (group) => compact(group.requests) },
    { title: "Errors", sort: "errors", number: true, roomy: true, cell: (group) => percent(group.errors, group.requests) },
    { title: "Tokens", sort: "total_tokens", number: true, roomy: true, cell: (group) => compact(group.total_tokens) },
    {
      title: "Cost",
      sort: "cost_nano_usd",
      number: true,
      cell: (group) => (
        <>
          {spent(group)}
          {partlyPriced(group) && <div className="muted tiny-text">+ {compact(group.unpriced)} unpriced</div>}
        </>
      ),
    },
  ],
};

export const kPromptCache: View = {
  title: "Prompt cache",
  file: "prompt-cache",
  measure: "input_tokens",
  columns: [
    { title: "Input", sort: "input_tokens", number: true, roomy: true, cell: (group) => compact(group.input_tokens) },
    { title: "Hit rate", sort: "prompt_cache_hit_rate", number: true, cell: hitRateOf },
    { title: "Net savings", sort: "prompt_cache_savings_nano_usd", number: true, cell: (group) => savingsOf(group) || "–" },
  ],
};

interface Props {
  view?: View;
  optional?: boolean; // it is hidden while no request has a value
  what: string; // "model"
  groupBy: string;
  none: string; // the name of the group without a value
  filter: UsageQuery;
  range: Range;
  refresh: Refresh;
  choose: (group: string) => void;
}

export function Top({ view = kSpend, optional = false, what, groupBy, none, filter, range, refresh, choose }: Props) {
  const team = useTeam();
  const [more, setMore] = useState(false);
  const [sort, setSort] = useState(`-${view.measure}`);
  const title = `${view.title} by ${what}`;
  const query = useUsage({ ...filter, group_by: groupBy, sort, page_size: String(more ? kRowsMax : kRowsAtFirst) }, range, refresh);
  const summary = query.data?.data;
  const most = Math.max(1, ...(summary?.groups ?? []).map((group) => group[view.measure]));
  const top = filter.user_path || team;
  const linked = (column: Column<UsageGroup>): Column<UsageGroup> => ({
    ...column,
    cell: (group) => {
      const selected = filterOfGroup(groupBy, group.group, top);
      const to = selected && requestsOf({ ...filter, ...selected }, range, column.sort === "errors" ? "failed" : "");
      return (
        <>
          {column.cell(group)}
          {to && <Link to={to} className="figure" label={`${column.title} of ${group.name || group.group || none}: see the requests`} />}
        </>
      );
    },
  });
  const columns: Column<UsageGroup>[] = [
    {
      title: "Name",
      cell: (group) => (
        <>
          {group.group === "" ? (
            none
          ) : filterOfGroup(groupBy, group.group, top)?.without ? (
            <Cut text={`${group.group} itself`} />
          ) : (
            <button type="button" className="link cell-cut" onClick={() => choose(group.group)} title={`Show only ${group.name || group.group}`}>
              {group.name || group.group}
            </button>
          )}
          <svg className="meter" width="100%" height="3" aria-hidden="true">
            <rect width={`${(100 * group[view.measure]) / most}%`} height="3" />
          </svg>
        </>
      ),
    },
    ...view.columns.map(linked),
  ];
  const total = summary?.total_groups ?? 0;
  if (optional && query.error === null && !summary?.groups.some(({ group }) => group !== "")) return null;
  return (
    <div className="card top">
      <div className="section-head inset">
        <h2>{title}</h2>
        {total > 0 && <CsvButton key={JSON.stringify([range, filter])} name={`${view.file}-by-${what}`} scope={scopeOf(range, filter)} columns={sheetColumns(groupBy)} read={() => readSheet(groupBy, range, filter)} label="CSV" small />}
      </div>
      {query.error !== null && <Trouble error={query.error} />}
      {summary === undefined ? (
        query.error === null && <Skeleton label={`Loading ${title.toLowerCase()}`} rows={kRowsAtFirst} />
      ) : total === 0 ? (
        <Empty title="Nothing yet" />
      ) : (
        <Table label={title} columns={columns} rows={summary.groups} id={(group) => `=${group.group}`} sort={sort} setSort={setSort} busy={query.isPlaceholderData} />
      )}
      {total > kRowsAtFirst && (
        <div className="table-foot">
          <button type="button" className="link" aria-expanded={more} onClick={() => setMore(!more)}>
            {more ? `Show the first ${kRowsAtFirst}` : total > kRowsMax ? `Show ${kRowsMax} of ${count(total)}` : `Show all ${total}`}
          </button>
        </div>
      )}
    </div>
  );
}
