// The MCP servers as the node that responds finds them now, and their tools.
import { useState } from "react";

import { kOnce, usePolled } from "../api/hooks";
import { Badge, Empty, Skeleton, Trouble, type Tone } from "../components/basics";
import { Menu } from "../components/menu";
import { Link } from "../components/shell";
import { Cut, Table, type Column } from "../components/table";
import { sectionOf } from "../policy/kinds";
import { SectionHead } from "../policy/section";
import { queryOf } from "../traffic/api";

interface Tool {
  name: string;
  merged_name: string;
  description: string;
  state: string;
}

interface Server {
  name: string;
  protocol_version: string;
  error: string;
  tools: Tool[];
  warnings: string[];
  took_ms: number;
}

type ToolRow = Tool & { server: string };

const kShownMax = 200;
const kStates: Record<string, [Tone, string]> = {
  approved: ["ok", "Approved"],
  new: ["warn", "New, hidden"],
  changed: ["bad", "Changed, hidden"],
};

const kServerColumns: Column<Server>[] = [
  { title: "Server", cell: (server) => <Cut text={server.name} /> },
  { title: "Health", cell: ({ error }) => <Badge tone={error === "" ? "ok" : "bad"}>{error === "" ? "Working" : "Failing"}</Badge> },
  { title: "Tools", number: true, cell: (server) => server.tools.length },
  { title: "Protocol", roomy: true, cell: (server) => server.protocol_version },
  { title: "Time, ms", number: true, roomy: true, cell: (server) => server.took_ms },
  { title: "Problem", roomy: true, cell: ({ error, warnings }) => <Cut wide text={error === "" ? warnings.join("; ") : error} /> },
];

const kToolColumns: Column<ToolRow>[] = [
  { title: "Tool", sort: "name", value: (tool) => tool.merged_name, cell: (tool) => <Cut wide text={tool.merged_name || tool.name} /> },
  { title: "Pin", sort: "state", value: (tool) => tool.state, cell: ({ state }) => <Badge tone={kStates[state]?.[0] ?? "idle"}>{kStates[state]?.[1] ?? "None"}</Badge> },
  { title: "Description", roomy: true, cell: (tool) => <Cut wide text={tool.description} /> },
];

const menuOf = (server: string, model = "") => <Menu of={model || server} items={[{ label: "Calls", to: `/requests?${queryOf({ provider: `mcp:${server}`, model })}` }]} />;

function Listing({ servers }: { servers: Server[] }) {
  const [search, setSearch] = useState("");
  const [sort, setSort] = useState("name");
  const all = servers.flatMap((server) => server.tools.map((tool) => ({ ...tool, server: server.name })));
  const found = all.filter((tool) => `${tool.server} ${tool.name} ${tool.state} ${tool.description}`.toLowerCase().includes(search.trim().toLowerCase()));
  return (
    <>
      <Table label="MCP servers" columns={kServerColumns} rows={servers} id={(server) => server.name} mark={(server) => ({ "data-server": server.name })} menu={(server) => menuOf(server.name)} sort="" setSort={setSort} />
      <div className="section-head">
        <div className="toolbar">
          <input type="search" aria-label="Search tools" placeholder="Search tools" value={search} onChange={(event) => setSearch(event.target.value)} />
        </div>
      </div>
      <Table label="Tools" columns={kToolColumns} rows={found.slice(0, kShownMax)} id={(tool) => `${tool.server}/${tool.name}`} mark={(tool) => ({ "data-tool": tool.merged_name })} menu={(tool) => menuOf(tool.server, tool.name)} sort={sort} setSort={setSort} />
      {found.length > kShownMax && <p className="muted">{`${kShownMax} of ${found.length} tools. Search to find the others.`}</p>}
      {all.some(({ state }) => state === "new" || state === "changed") && (
        <p className="muted">
          Review a hidden tool, then run <code>aurora-ctl mcp-servers approve SERVER TOOL</code>.
        </p>
      )}
    </>
  );
}

export default function Tools() {
  const query = usePolled<{ servers: Server[] }>(["policy", "mcp-servers", "tools"], "mcp-tools", kOnce);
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
