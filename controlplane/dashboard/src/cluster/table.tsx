// The nodes as a table, or as cards on a narrow screen. The URL holds sorting, filter and grouping.
import {
  columnFilteringFeature,
  createColumnHelper,
  createFilteredRowModel,
  FlexRender,
  globalFilteringFeature,
  tableFeatures,
  useTable,
  type Row,
  type SortingState,
} from "@tanstack/react-table";
import { Fragment, useMemo, useState } from "react";

import type { ClusterNode } from "../api/responses.gen";
import { Chip, Empty, Time } from "../components/basics";
import { kSorting } from "../components/table";
import { rankOf, titleOf, toneOf, VerdictBadge } from "../components/verdict";
import { millis } from "../format";
import { useNarrow } from "../media";
import { useParam } from "../router";
import { nameOf } from "./nodes";

const kFeatures = tableFeatures({ ...kSorting, columnFilteringFeature, globalFilteringFeature, filteredRowModel: createFilteredRowModel() });
type NodeRow = Row<typeof kFeatures, ClusterNode>;

const column = createColumnHelper<typeof kFeatures, ClusterNode>();
// A larger cluster is grouped by zone, and each group shows only its hubs and unhealthy nodes until it is expanded.
const kFlatMax = 24;
const kUnhealthyShown = 10;

function Name({ node, open }: { node: ClusterNode; open: (id: string) => void }) {
  return (
    <span className="names">
      <button type="button" className="link" onClick={() => open(node.node_id)} aria-haspopup="dialog">
        {nameOf(node)}
      </button>
      {nameOf(node) !== node.node_id && <span className="muted mono">{node.node_id}</span>}
      {node.is_leader && (
        <Chip title="It holds the lease" lead>
          Leader
        </Chip>
      )}
      {node.role === "witness" && <Chip title="It votes but serves no requests">Witness</Chip>}
      {node.role === "leaf" && <Chip title="It serves requests, and gets policy and limits from two hubs">Leaf</Chip>}
      {node.role === "active" && !node.is_leader && <Chip>Active</Chip>}
      {node.role === "standby" && <Chip>Standby</Chip>}
      {node.drained === true && <Chip title="It does not lead until it is undrained or restarted">Drained</Chip>}
      {node.cordoned === true && <Chip title="It takes traffic only while no other node is ready">Cordoned</Chip>}
    </span>
  );
}

const dash = <span className="muted">–</span>;

function columns(open: (id: string) => void) {
  return column.columns([
    column.accessor("node_id", { header: "Node", cell: ({ row }) => <Name node={row.original} open={open} /> }),
    column.accessor((node) => rankOf(node.verdict), { id: "health", header: "Health", cell: ({ row }) => <VerdictBadge of={row.original.verdict} /> }),
    column.accessor("region", { header: "Region", cell: (cell) => cell.getValue() || dash }),
    column.accessor("zone", { header: "Zone", cell: (cell) => cell.getValue() || dash }),
    column.accessor("sync_addr", {
      header: "Sync address",
      cell: (cell) => (cell.getValue() === "" ? dash : <span className="mono">{cell.getValue()}</span>),
    }),
    column.accessor("last_heartbeat", {
      id: "heartbeat",
      header: "Last heartbeat",
      sortFn: (a, b) => Date.parse(a.original.last_heartbeat ?? "0") - Date.parse(b.original.last_heartbeat ?? "0"),
      cell: (cell) => (
        <span className="nowrap">
          <Time at={cell.getValue()} />
        </span>
      ),
    }),
    column.accessor("lag_ms", { id: "lag", header: "Lag", cell: (cell) => millis(cell.getValue()) }),
    column.accessor("data_plane", { id: "plane", header: "Data plane", cell: (cell) => cell.getValue() || dash }),
    column.accessor("version", { header: "Version", cell: (cell) => cell.getValue() || dash }),
  ]);
}

function parseSort(text: string): SortingState {
  return text === "" ? [] : [{ id: text.replace(/^-/, ""), desc: text.startsWith("-") }];
}

interface Group {
  name: string; // "" if there are no groups
  rows: NodeRow[];
  shown: NodeRow[];
}

const isHealthy = (row: NodeRow) => toneOf(row.original.verdict) === "ok";

function groupOf(node: ClusterNode, by: string): string {
  const region = node.region || "No region";
  return by === "zone" ? `${region} / ${node.zone || "no zone"}` : by === "region" ? region : "";
}

// The order of the rows stays within each group.
function grouped(rows: NodeRow[], by: string, expanded: string[]): Group[] {
  const groups = new Map<string, NodeRow[]>();
  for (const row of rows) {
    const name = groupOf(row.original, by);
    groups.set(name, [...(groups.get(name) ?? []), row]);
  }
  return [...groups]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([name, all]) => {
      const whole = name === "" || rows.length <= kFlatMax || expanded.includes(name);
      const unhealthy = all.filter((row) => !isHealthy(row)).slice(0, kUnhealthyShown);
      return { name, rows: all, shown: all.filter((row) => whole || row.original.role !== "leaf" || unhealthy.includes(row)) };
    });
}

function GroupTitle({ group, expand }: { group: Group; expand: (name: string) => void }) {
  const hidden = group.rows.length - group.shown.length;
  return (
    <>
      {group.name} · {group.rows.filter(isHealthy).length} of {group.rows.length} healthy
      {hidden > 0 && (
        <>
          {" · "}
          <button type="button" className="link" onClick={() => expand(group.name)}>
            Show {hidden} more
          </button>
        </>
      )}
    </>
  );
}

export function NodeTable({ nodes, opened, open }: { nodes: ClusterNode[]; opened: string; open: (id: string) => void }) {
  const [filter, setFilter] = useParam("q", "");
  const [health, setHealth] = useParam("health", "all");
  const [sort, setSort] = useParam("sort", "node_id");
  const [group, setGroup] = useParam("group", nodes.length > kFlatMax ? "zone" : "none");
  const [expanded, setExpanded] = useState<string[]>([]);
  const expand = (name: string) => setExpanded([...expanded, name]);
  const narrow = useNarrow();
  const shown = useMemo(
    () => nodes.filter((node) => health === "all" || (toneOf(node.verdict) === "ok") === (health === "healthy")),
    [nodes, health],
  );
  const defs = useMemo(() => columns(open), [open]);
  const sorting = useMemo(() => parseSort(sort), [sort]);
  const table = useTable({
    features: kFeatures,
    data: shown,
    columns: defs,
    state: { sorting, globalFilter: filter },
    globalFilterFn: (row, _, text: string) => {
      const n = row.original;
      return [n.node_id, n.node_name, n.region, n.zone, n.sync_addr, n.version, n.role, titleOf(n.verdict), n.drained ? "drained" : "", n.cordoned === true ? "cordoned" : ""]
        .join(" ")
        .toLowerCase()
        .includes(text.toLowerCase());
    },
    getRowId: (node) => node.node_id,
    enableSortingRemoval: false,
  });
  const groups = grouped(table.getRowModel().rows, group, expanded);
  const none = table.getRowModel().rows.length === 0;
  return (
    <section aria-labelledby="nodes-title">
      <div className="section-head">
        <h2 id="nodes-title">Nodes</h2>
        <div className="toolbar">
          <input type="search" placeholder="Filter nodes" aria-label="Filter nodes" value={filter} onChange={(e) => setFilter(e.target.value)} />
          <select aria-label="Health" value={health} onChange={(event) => setHealth(event.target.value)}>
            <option value="all">Any health</option>
            <option value="healthy">Healthy</option>
            <option value="unhealthy">Not healthy</option>
          </select>
          <select aria-label="Group" value={group} onChange={(event) => setGroup(event.target.value)}>
            <option value="none">No groups</option>
            <option value="region">By region</option>
            <option value="zone">By zone</option>
          </select>
        </div>
      </div>
      <div className="card">
        {none ? (
          <Empty title={nodes.length === 0 ? "No nodes yet" : "No matching nodes"}>
            {nodes.length > 0 && <p>Change the filter to see the other {nodes.length}.</p>}
          </Empty>
        ) : narrow ? (
          <Cards groups={groups} open={open} expand={expand} />
        ) : (
          <div className="table-wrap">
            <table>
              <caption className="visually-hidden">Nodes of the cluster; columns can be sorted</caption>
              <thead>
                <tr>
                  {table.getFlatHeaders().map((header) => {
                    const sorted = header.column.getIsSorted();
                    return (
                      <th
                        key={header.id}
                        scope="col"
                        className={header.id === "lag" ? "number" : undefined}
                        aria-sort={sorted === false ? undefined : sorted === "asc" ? "ascending" : "descending"}
                      >
                        <button
                          type="button"
                          className="sort"
                          onClick={() => setSort(sorted === "asc" ? `-${header.id}` : header.id)}
                        >
                          <FlexRender header={header} />
                          <span className="sort-mark" aria-hidden="true">
                            {sorted === false ? "" : sorted === "asc" ? "↑" : "↓"}
                          </span>
                        </button>
                      </th>
                    );
                  })}
                </tr>
              </thead>
              <tbody>
                {groups.map((each) => (
                  <Fragment key={each.name}>
                    {each.name !== "" && (
                      <tr className="group">
                        <th colSpan={defs.length} scope="colgroup">
                          <GroupTitle group={each} expand={expand} />
                        </th>
                      </tr>
                    )}
                    {each.shown.map((row) => (
                      <tr key={row.id} className="row" data-node={row.id} data-open={opened === row.id}>
                        {row.getAllCells().map((cell) => (
                          <td key={cell.id} className={cell.column.id === "lag" ? "number" : undefined}>
                            <FlexRender cell={cell} />
                          </td>
                        ))}
                      </tr>
                    ))}
                  </Fragment>
                ))}
              </tbody>
            </table>
          </div>
        )}
      </div>
    </section>
  );
}

function Cards({ groups, open, expand }: { groups: Group[]; open: (id: string) => void; expand: (name: string) => void }) {
  return (
    <ul className="cards">
      {groups.map((each) => (
        <Fragment key={each.name}>
          {each.name !== "" && (
            <li className="group">
              <GroupTitle group={each} expand={expand} />
            </li>
          )}
          {each.shown.map(({ original: node }) => (
            <li key={node.node_id} data-node={node.node_id}>
              <div className="card-top">
                <Name node={node} open={open} />
                <VerdictBadge of={node.verdict} />
              </div>
              <div className="card-facts">
                {(node.region !== "" || node.zone !== "") && <span>{[node.region, node.zone].filter(Boolean).join(" / ")}</span>}
                <span>
                  Heartbeat <Time at={node.last_heartbeat} />
                </span>
                <span>Lag {millis(node.lag_ms)}</span>
                <span>Data plane {node.data_plane}</span>
                {node.sync_addr !== "" && <span className="mono">{node.sync_addr}</span>}
              </div>
            </li>
          ))}
        </Fragment>
      ))}
    </ul>
  );
}
