// The MCP servers as the node that responds finds them now, and their tools.
import { useState } from "react";

import { kOnce, usePolled } from "../api/hooks";
import { kPageSize } from "../api/list";
import type { ListMcpToolsResponse, McpServerState, McpTool } from "../api/responses.gen";
import { Badge, Empty, Skeleton, Trouble, type Tone } from "../components/basics";
import { Menu, type MenuItem } from "../components/menu";
import { Link } from "../components/shell";
import { Cut, Pager, Search, Table, type Column } from "../components/table";
import { ApproveDialog } from "../policy/approve";
import { sectionOf } from "../policy/kinds";
import { SectionHead } from "../policy/section";
import { queryOf } from "../traffic/api";

type ToolRow = McpTool & { server: string };

const kStates: Record<string, [Tone, string]> = {
  approved: ["ok", "Approved"],
  new: ["warn", "New, hidden"],
  changed: ["bad", "Changed, hidden"],
};

const kServerColumns: Column<McpServerState>[] = [
  { title: "Server", cell: (server) => <Cut text={server.name} /> },
  { title: "Health", cell: ({ error }) => <Badge tone={error === "" ? "ok" : "bad"}>{error === "" ? "Working" : "Failing"}</Badge> },
  { title: "Tools", number: true, cell: (server) => server.tools.length },
  { title: "Protocol", roomy: true, cell: (server) => server.protocol_version },
  { title: "Time, ms", number: true, roomy: true, cell: (server) => server.took_ms },
  { title: "Problem", cell: ({ error, warnings }) => <span className="reason">{error || warnings.join("; ") || "–"}</span> },
];

const kToolColumns: Column<ToolRow>[] = [
  { title: "Tool", sort: "name", cell: (tool) => <Cut wide text={tool.merged_name || tool.name} /> },
  { title: "Pin", sort: "state", cell: ({ state }) => <Badge tone={kStates[state]?.[0] ?? "idle"}>{kStates[state]?.[1] ?? "None"}</Badge> },
  { title: "Description", roomy: true, cell: (tool) => <Cut wide text={tool.description} /> },
];

const callsOf = (server: string, model = ""): MenuItem => ({ label: "Calls", to: `/requests?${queryOf({ provider: `mcp:${server}`, model })}` });

// Each call makes the node ask all servers again, so the complete list is searched, sorted and paged here.
function arranged(all: ToolRow[], search: string, sort: string): ToolRow[] {
  const words = search.toLowerCase().split(" ");
  const textOf = (tool: ToolRow) => `${tool.server} ${tool.name} ${tool.merged_name} ${tool.state} ${tool.description}`.toLowerCase();
  const keyOf = (tool: ToolRow) => (sort.endsWith("state") ? tool.state : tool.merged_name || tool.name);
  const order = new Intl.Collator("en", { numeric: true });
  return all.filter((tool) => words.every((word) => textOf(tool).includes(word))).sort((a, b) => (sort.startsWith("-") ? -1 : 1) * order.compare(keyOf(a), keyOf(b)));
}

function Listing({ servers }: { servers: McpServerState[] }) {
  const [{ search, sort, page: turnedTo }, setView] = useState({ search: "", sort: "name", page: 0 });
  const [approving, setApproving] = useState<ToolRow | null>(null);
  const setSort = (by: string) => setView({ search, sort: by, page: 0 });
  const all = servers.flatMap((server) => server.tools.map((tool) => ({ ...tool, server: server.name })));
  const found = arranged(all, search, sort);
  const pages = Math.max(1, Math.ceil(found.length / kPageSize));
  const page = Math.min(turnedTo, pages - 1);
  const turn = (to: number) => (to < 0 || to >= pages ? undefined : () => setView({ search, sort, page: to }));
  const menuOf = (tool: ToolRow) => {
    const isHidden = tool.state === "new" || tool.state === "changed";
    const approve: MenuItem[] = isHidden ? [{ label: "Approve…", needs: "write", run: () => setApproving(tool) }] : [];
    return <Menu of={tool.name} items={[...approve, callsOf(tool.server, tool.name)]} />;
  };
  return (
    <>
      <Table label="MCP servers" columns={kServerColumns} rows={servers} id={(server) => server.name} mark={(server) => ({ "data-server": server.name })} menu={({ name }) => <Menu of={name} items={[callsOf(name)]} />} sort="" setSort={setSort} />
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search tools" of={{ search, setSearch: (words) => setView({ search: words, sort, page: 0 }) }} />
        </div>
      </div>
      <Table label="Tools" columns={kToolColumns} rows={found.slice(page * kPageSize, (page + 1) * kPageSize)} id={(tool) => `${tool.server}/${tool.name}`} mark={(tool) => ({ "data-tool": tool.merged_name })} menu={menuOf} sort={sort} setSort={setSort} />
      <Pager list={{ page, previous: turn(page - 1), next: turn(page + 1) }} total={found.length} label="Tools" />
      {approving !== null && <ApproveDialog server={approving.server} of={approving} onClose={() => setApproving(null)} />}
    </>
  );
}

export default function Tools() {
  const query = usePolled<ListMcpToolsResponse>(["policy", "mcp-servers", "tools"], "mcp-tools", kOnce);
  const servers = query.data?.data.servers;
  return (
    <>
      <SectionHead section={sectionOf("mcp-servers")} current="">
        <button type="button" disabled={query.isFetching} onClick={() => void query.refetch()}>
          Refresh now
        </button>
      </SectionHead>
      {query.error !== null && <Trouble error={query.error} />}
      {query.isPending && <Skeleton label="Asking the servers" />}
      {servers?.length === 0 && (
        <div className="card">
          <Empty title="No MCP server is enabled">
            <Link to="/policy?kind=mcp-servers">Add a server, and its tools appear here.</Link>
          </Empty>
        </div>
      )}
      {servers !== undefined && servers.length > 0 && <Listing servers={servers} />}
    </>
  );
}
