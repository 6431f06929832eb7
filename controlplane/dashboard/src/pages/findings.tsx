// What guardrails have found, by rule and team, and what monitors would have done.
import { useQuery } from "@tanstack/react-query";
import { useState } from "react";

import { get } from "../api/client";
import { useList } from "../api/list";
import type { FindingGroup, ListFindingsResponse } from "../api/responses.gen";
import type { ListOf } from "../api/types";
import { ActionButton } from "../components/action";
import { Time } from "../components/basics";
import { RangeChoice, useRange } from "../components/range";
import { Link, PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { count } from "../format";
import { EnforceDialog } from "../policy/enforce";
import { sectionOf, type Entity } from "../policy/kinds";
import { SectionHead } from "../policy/section";
import { useParam } from "../router";
import { useSession } from "../session";
import { Effect, effectOf } from "../traffic/findings";
import { Missing } from "../traffic/missing";
import { TeamRequestTabs } from "../traffic/tabs";
import { filterOfPath, requestsOf } from "../usage/behind";

const kOther = "(other)"; // the paths that did not fit into the report

const totalText = (total: FindingGroup): string => `${count(total.requests)} ${total.requests === 1 ? "request" : "requests"} ${effectOf(total)}`;

function Monitors({ totals, path }: { totals: FindingGroup[]; path: string }) {
  const [opened, setOpened] = useState<Entity | null>(null);
  const stored = useQuery({ queryKey: ["policy", "guardrails", "all"], queryFn: ({ signal }) => get<ListOf<"guardrails", Entity>>("guardrails?page_size=1000", signal) });
  const monitors = stored.data?.data.guardrails.filter(({ action, enabled }) => action === "monitor" && enabled !== false) ?? [];
  const outcomeOf = ({ name }: Entity): string => totals.filter((total) => total.guardrail === name && total.monitored).map(totalText).join(", ") || "no findings";
  return (
    <>
      {monitors.map((monitor) => (
        <div key={String(monitor.name)} className="notice" data-monitor={String(monitor.name)}>
          <div className="wrap-any">
            <strong>{String(monitor.name)}</strong> is only monitoring. In this range{path && `, at ${path}`}: {outcomeOf(monitor)}.
          </div>
          <ActionButton needs="write" className="small" onClick={() => setOpened(monitor)}>
            Enforce…
          </ActionButton>
        </div>
      ))}
      {opened !== null && <EnforceDialog of={opened} onClose={() => setOpened(null)} />}
    </>
  );
}

export default function Findings() {
  const { state } = useSession();
  const team = state.kind === "in" && state.role === "team"; // It may not read guardrails.
  const time = useRange("24h");
  const [path, setPath] = useParam("path", "");
  const [group, setGroup] = useParam("group", "team");
  const list = useList<ListFindingsResponse>("usage/findings", { key: ["findings"], sort: "-requests", parameters: { user_path: path, group_by: group }, range: time.range });
  const report = list.query.data?.data;
  const top = path || (state.kind === "in" && team ? state.userPath : "");
  const requestsCell = ({ guardrail, rule, effect, user_path, requests }: FindingGroup) => {
    if (user_path === kOther) return count(requests);
    const whose = group === "rule" ? { user_path: path } : filterOfPath(user_path, group === "team" ? top : user_path);
    return <Link to={requestsOf({ guardrail, rule, effect, ...whose }, time.range)}>{count(requests)}</Link>;
  };
  const teamOf = ({ user_path }: FindingGroup) =>
    user_path.startsWith("/") && user_path !== path ? (
      <button type="button" className="link" onClick={() => setPath(user_path, true)}>
        <Cut text={user_path} />
      </button>
    ) : (
      <Cut text={user_path} />
    );
  const columns: Column<FindingGroup>[] = [
    { title: "Guardrail", sort: "guardrail", cell: (row) => <Cut text={row.guardrail} /> },
    { title: "Rule", sort: "rule", cell: (row) => <Cut text={row.rule} /> },
    ...(group === "rule" ? [] : [{ title: "Team or user", sort: "user_path", cell: teamOf }]),
    { title: "Effect", sort: "effect", cell: (row) => <Effect of={row} /> },
    { title: "Requests", sort: "requests", number: true, cell: requestsCell },
    { title: "Last seen", sort: "last_seen_at", latestFirst: true, roomy: true, cell: (row) => <Time at={row.last_seen_at} /> },
  ];
  return (
    <>
      {team ? <PageHead title="Findings" about="What guardrails have found in your team's requests." /> : <SectionHead section={sectionOf("guardrails")} current="/findings" />}
      {team ? <TeamRequestTabs current="/findings" /> : report !== undefined && <Monitors totals={report.guardrails} path={path} />}
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search findings" of={list} />
          <select aria-label="Group by" value={group} onChange={({ target }) => setGroup(target.value)}>
            <option value="team">By rule and team</option>
            <option value="user_path">By rule and user</option>
            <option value="rule">By rule</option>
          </select>
          <RangeChoice of={time} />
          {path !== "" && (
            <button type="button" onClick={() => setPath("", true)}>
              Only {path} ✕
            </button>
          )}
        </div>
        <button type="button" disabled={list.query.isFetching} onClick={() => void list.query.refetch()}>
          Refresh
        </button>
      </div>
      <Missing nodes={report?.nodes ?? []} />
      {report?.complete_since && (
        <div className="notice tone-warn" role="status">
          <div>
            The log is too long for this range. Requests before <Time at={report.complete_since} /> are not all counted.
          </div>
        </div>
      )}
      <ListTable
        list={list}
        label="Findings"
        columns={columns}
        rows={report?.findings ?? []}
        id={(row) => JSON.stringify([row.guardrail, row.rule, row.user_path, row.effect, row.monitored])}
        mark={(row) => ({ "data-finding": `${row.rule} ${row.user_path}`.trim() })}
        empty={{ title: "No findings in this range", text: "A guardrail with the action Monitor shows here what it would do, without changing a request." }}
      />
    </>
  );
}
