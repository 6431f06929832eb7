// The request log, grouped by agent session.
import type { Refresh } from "../api/hooks";
import type { Range } from "../api/range";
import type { GetUsageSummaryResponse } from "../api/responses.gen";
import { Empty, Skeleton, Trouble } from "../components/basics";
import { Link } from "../components/shell";
import { Cut } from "../components/table";
import { count } from "../format";
import { useUsage, type UsageQuery } from "../usage/api";
import { spendCell } from "../usage/budget";
import { Missing } from "./missing";

const kSessionsMax = "100";

export function Sessions({ filter, range, refresh, open }: { filter: UsageQuery; range: Range; refresh: Refresh; open: (session: string) => void }) {
  // A range without a start means the whole log, as in the list of requests.
  const whole = { ...range, since: range.since || "1970-01-01T00:00:00Z" };
  const usage = useUsage({ ...filter, group_by: "session,user_path,auth_key", sort: "-cost_nano_usd", page_size: kSessionsMax }, whole, refresh);
  if (usage.data === undefined) return usage.error === null ? <Skeleton label="Loading sessions" rows={8} /> : <Trouble error={usage.error} retry={() => void usage.refetch()} />;
  return (
    <>
      <Missing nodes={usage.data.data.nodes} />
      <div className="card">
        <SessionTable summary={usage.data.data} open={open} />
      </div>
    </>
  );
}

function SessionTable({ summary: { groups, total_groups }, open }: { summary: GetUsageSummaryResponse; open: (session: string) => void }) {
  if (groups.length === 0) {
    return (
      <Empty title="No sessions">
        <p>
          Claude Code and Codex name their sessions. Other clients send x-session-id, or the header of their <Link to="/policy?kind=session-caps">session cap</Link>.
        </p>
      </Empty>
    );
  }
  return (
    <div className="table-wrap" tabIndex={0} role="region" aria-label="Sessions">
      <table className="dense">
        {total_groups > groups.length && <caption className="muted">{`The ${kSessionsMax} most expensive of ${count(total_groups)} sessions`}</caption>}
        <thead>
          <tr>
            <th scope="col">Session</th>
            <th scope="col">Key</th>
            <th scope="col">Team or user</th>
            {["Requests", "Rejected", "Tokens", "Cost"].map((title) => (
              <th key={title} scope="col" className="number">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {groups.map(({ values: [session = "", path = ""], ...group }) => (
            <tr key={group.group} className="row" data-session={session}>
              <th scope="row" className="nowrap">
                <button type="button" className="link" onClick={() => open(session)}>
                  {session}
                </button>
              </th>
              <td>
                <Cut text={group.name ?? ""} />
              </td>
              <td>
                <Cut text={path} />
              </td>
              <td className="number">{count(group.requests)}</td>
              <td className="number">{count(group.rejected)}</td>
              <td className="number">{count(group.total_tokens)}</td>
              <td className="number">{spendCell(group)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
