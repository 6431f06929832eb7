// The compact table of every list, with its search field and pager.
import { createSortedRowModel, rowSortingFeature, sortFn_alphanumeric, sortFn_text, tableFeatures, useTable, type ColumnDef, type RowData, type SortingState } from "@tanstack/react-table";
import { useMemo, type ReactNode } from "react";

import { kPageSize, type List, type Listed } from "../api/list";
import { count } from "../format";
import { Empty, Skeleton, Trouble } from "./basics";

// A column of strings chooses one of these functions by its values. Without them, it would sort "node-10" before "node-2".
export const kSorting = tableFeatures({
  rowSortingFeature,
  sortedRowModel: createSortedRowModel(),
  sortFns: { alphanumeric: sortFn_alphanumeric, text: sortFn_text },
});

export interface Column<Row> {
  title: string;
  cell: (row: Row) => ReactNode;
  sort?: string; // the field by which the node sorts
  value?: (row: Row) => string | number; // for a list that is complete here, and so is sorted here
  number?: boolean; // aligned right, and the largest first
  latestFirst?: boolean;
  roomy?: boolean; // a phone has no room for it
  wide?: boolean; // a laptop has none either
}

interface TableProps<Row> {
  label: string;
  columns: Column<Row>[]; // the first one names the row
  rows: Row[];
  id: (row: Row) => string;
  mark?: (row: Row) => Record<`data-${string}`, string>;
  menu?: (row: Row) => ReactNode;
  sort: string;
  setSort: (sort: string) => void;
  busy?: boolean;
}

const classOf = <Row,>({ number, roomy, wide }: Column<Row>) => [number === true && "number", roomy === true && "roomy", wide === true && "wide-only"].filter(Boolean).join(" ") || undefined;

export function Table<Row extends RowData>({ label, columns, rows, id, mark, menu, sort, setSort, busy = false }: TableProps<Row>) {
  const definitions = columns.map(
    (column): ColumnDef<typeof kSorting, Row> => ({
      id: column.sort ?? column.title,
      accessorFn: column.value ?? (() => 0),
      enableSorting: column.sort !== undefined,
      sortDescFirst: column.number === true || column.latestFirst === true,
    }),
  );

  // The table compares the entries of its state by identity, and takes a new one for a change.
  const field = sort.replace(/^-/, "");
  const hasField = definitions.some((column) => column.id === field);
  const sorting = useMemo((): SortingState => (hasField ? [{ id: field, desc: sort.startsWith("-") }] : []), [hasField, field, sort]);

  const table = useTable({
    features: kSorting,
    data: rows,
    columns: definitions,
    state: { sorting },
    onSortingChange: (update) => {
      const [by] = typeof update === "function" ? update(sorting) : update;
      if (by !== undefined) setSort(`${by.desc ? "-" : ""}${by.id}`);
    },
    manualSorting: columns.every((column) => column.value === undefined),
    enableSortingRemoval: false,
    enableMultiSort: false,
    autoResetAll: false,
    getRowId: id,
  });
  return (
    <div className="table-wrap" tabIndex={0} role="region" aria-label={label} aria-busy={busy}>
      <table className="dense">
        <thead>
          <tr>
            {table.getAllColumns().map((state, i) => {
              const column = columns[i]!;
              const order = state.getIsSorted();
              return (
                <th key={state.id} scope="col" className={classOf(column)} aria-sort={order === false ? undefined : order === "asc" ? "ascending" : "descending"}>
                  {state.getCanSort() ? (
                    <button type="button" className="sort" onClick={state.getToggleSortingHandler()}>
                      {column.title}
                      {order !== false && (
                        <span className="sort-mark" aria-hidden="true">
                          {order === "asc" ? "↑" : "↓"}
                        </span>
                      )}
                    </button>
                  ) : (
                    column.title
                  )}
                </th>
              );
            })}
            {menu !== undefined && (
              <th scope="col">
                <span className="visually-hidden">Actions</span>
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {table.getRowModel().rows.map(({ id: key, original: row }) => (
            <tr key={key} className="row" {...mark?.(row)}>
              {columns.map((column, i) =>
                i === 0 ? (
                  <th key={column.title} scope="row">
                    {column.cell(row)}
                  </th>
                ) : (
                  <td key={column.title} className={classOf(column)}>
                    {column.cell(row)}
                  </td>
                ),
              )}
              {menu !== undefined && <td className="row-menu">{menu(row)}</td>}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Search({ label, of }: { label: string; of: { search: string; setSearch: (search: string) => void } }) {
  return <input type="search" placeholder={label} aria-label={label} maxLength={80} value={of.search} onChange={(event) => of.setSearch(event.target.value)} />;
}

interface Turning {
  page: number; // from 0
  previous: (() => void) | undefined;
  next: (() => void) | undefined;
}

export function Pager({ list, total, label }: { list: Turning; total: number; label: string }) {
  const first = list.page * kPageSize;
  return (
    <nav className="table-foot" aria-label={`Pages of ${label.toLowerCase()}`}>
      <span className="muted" role="status">
        {total <= kPageSize ? `${count(total)} in all` : `${count(first + 1)}–${count(Math.min(total, first + kPageSize))} of ${count(total)}`}
      </span>
      {(list.previous !== undefined || total > kPageSize) && (
        <span className="row-actions">
          <button type="button" className="small" disabled={list.previous === undefined} onClick={list.previous}>
            Previous
          </button>
          <button type="button" className="small" disabled={list.next === undefined} onClick={list.next}>
            Next
          </button>
        </span>
      )}
    </nav>
  );
}

interface ListProps<T, Row> extends Omit<TableProps<Row>, "sort" | "setSort" | "busy"> {
  list: List<T>;
  empty: { title: string; text: ReactNode }; // if there is nothing, without a search
}

export function ListTable<T extends Listed, Row extends RowData>({ list, empty, ...table }: ListProps<T, Row>) {
  const { query } = list;
  const trouble = query.error !== null && <Trouble error={query.error} retry={() => void query.refetch()} />;
  if (query.data === undefined) return trouble || <Skeleton label={`Loading ${table.label.toLowerCase()}`} rows={6} />;
  return (
    <>
      {trouble}
      <div className="card">
        {table.rows.length === 0 && list.page === 0 ? (
          <Empty title={list.search === "" ? empty.title : "No matches"}>
            <p>{list.search === "" ? empty.text : "Change the search to see the others."}</p>
          </Empty>
        ) : (
          <>
            <Table {...table} sort={list.sort} setSort={list.setSort} busy={query.isPlaceholderData} />
            <Pager list={list} total={query.data.data.total ?? 0} label={table.label} />
          </>
        )}
      </div>
    </>
  );
}

// One line, cut where the column ends. The title has the whole text.
export function Cut({ text, wide = false }: { text: string; wide?: boolean }) {
  return text === "" ? (
    <span className="muted">–</span>
  ) : (
    <span className={wide ? "cell-cut wide" : "cell-cut"} title={text}>
      {text}
    </span>
  );
}
