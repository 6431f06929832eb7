// Dialogs with one table of usage: the targets of an alias, and the client addresses of a key.
import { useState, type ReactNode } from "react";

import { kOnce } from "../api/hooks";
import { lastHours } from "../api/range";
import type { UsageGroup } from "../api/responses.gen";
import { Dialog, Empty, Skeleton, Time, Trouble } from "../components/basics";
import { Cut, Table, type Column } from "../components/table";
import { count, millis, percent, usd } from "../format";
import { CsvButton, scopeOf } from "../traffic/csv";
import { Missing } from "../traffic/missing";
import { readSheet, useUsage, type UsageQuery } from "./api";

const kHours = { "Last hour": 1, "Last 24 hours": 24, "Last 7 days": 7 * 24, "Last 30 days": 30 * 24 };
const kRowsMax = 200;

interface Props {
  title: string;
  file: string;
  groupBy: string;
  filter: UsageQuery;
  keep?: (group: UsageGroup) => boolean;
  columns: Column<UsageGroup>[];
  csvColumns: string[];
  onClose: () => void;
}

function Breakdown({ title, file, groupBy, filter, keep = () => true, columns, csvColumns, onClose }: Props): ReactNode {
  const [hours, setHours] = useState(24);
  const range = lastHours(hours);
  const query = useUsage({ ...filter, group_by: groupBy, page_size: String(kRowsMax) }, range, kOnce);
  const summary = query.data?.data;
  const rows = summary?.groups.filter(keep) ?? [];
  return (
    <Dialog drawer title={title} onClose={onClose}>
      <div className="section-head">
        <select aria-label="Range" value={hours} onChange={({ target }) => setHours(Number(target.value))}>
          {Object.entries(kHours).map(([label, value]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
        <CsvButton name={file} scope={scopeOf(range, filter)} columns={csvColumns} read={() => readSheet(groupBy, range, filter, (groups) => groups.filter(keep))} small />
      </div>
      {query.error !== null && <Trouble error={query.error} retry={() => void query.refetch()} />}
      {query.isPending && <Skeleton label="Loading" />}
      <Missing nodes={summary?.nodes ?? []} />
      {summary !== undefined && rows.length === 0 && <Empty title="No requests in this range" />}
      {rows.length > 0 && <Table label={title} columns={columns} rows={rows} id={({ group }) => `=${group}`} mark={({ values }) => ({ "data-group": values.join("/") })} sort="" setSort={() => {}} />}
      {summary !== undefined && summary.total_groups > kRowsMax && <p className="muted">These have the most requests of {count(summary.total_groups)}. The file has all.</p>}
    </Dialog>
  );
}

function costPerRequest({ cost_usd, requests, errors, unpriced }: UsageGroup): string {
  const priced = requests - errors - unpriced;
  return priced > 0 ? usd(cost_usd / priced) : unpriced > 0 ? "unpriced" : "–";
}

const kTargetColumns: Column<UsageGroup>[] = [
  { title: "Target", cell: ({ values }) => <Cut text={values.join("/")} /> },
  { title: "Attempts", number: true, cell: (group) => count(group.attempts) },
  { title: "Failed", number: true, cell: ({ failed_attempts: failed, attempts }) => `${count(failed)} (${percent(failed, attempts)})` },
  { title: "Errors", number: true, cell: (group) => count(group.errors) },
  { title: "Truncated", number: true, cell: (group) => count(group.truncated) },
  { title: "Refused", number: true, cell: (group) => count(group.refused) },
  { title: "First token", number: true, cell: ({ first_token_ms: ms }) => (ms === 0 ? "–" : millis(ms)) },
  { title: "Per request", number: true, cell: costPerRequest },
];

export const AliasTargets = ({ alias, onClose }: { alias: string; onClose: () => void }): ReactNode => (
  <Breakdown
    title={`Targets of ${alias}`}
    file="targets"
    groupBy="provider,model"
    filter={{ alias, with_attempts: "true" }}
    keep={({ attempts }) => attempts > 0}
    columns={kTargetColumns}
    csvColumns={["provider", "model", "attempts", "failed_attempts", "requests", "errors", "truncated", "refused", "first_token_ms", "cost_usd", "unpriced"]}
    onClose={onClose}
  />
);

const kAddressColumns: Column<UsageGroup>[] = [
  { title: "Address", cell: ({ group }) => <Cut text={group} /> },
  { title: "Requests", number: true, cell: (group) => count(group.requests) },
  { title: "Errors", number: true, cell: (group) => count(group.errors) },
  { title: "Last request", cell: (group) => <Time at={group.last_used_at} /> },
];

export const KeyAddresses = ({ id, name, onClose }: { id: string; name: string; onClose: () => void }): ReactNode => (
  <Breakdown title={`Client addresses of ${name}`} file="client-addresses" groupBy="client_address" filter={{ auth_key_id: id }} columns={kAddressColumns} csvColumns={["client_address", "requests", "errors", "cost_usd", "last_used_at"]} onClose={onClose} />
);
