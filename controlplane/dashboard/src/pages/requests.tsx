import { useState } from "react";

import { useSettled } from "../api/list";
import { boundsOf } from "../api/range";
import type { ListUsageResponse, UsageEntry } from "../api/responses.gen";
import { Badge, Empty, Skeleton, Time, Trouble } from "../components/basics";
import { NodeFilter } from "../components/nodechoice";
import { RangeChoice, useRange } from "../components/range";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link, PageHead } from "../components/shell";
import { Cut } from "../components/table";
import { count, millis } from "../format";
import { useNarrow } from "../media";
import { pushParams, useParam } from "../router";
import { useSession } from "../session";
import { CsvButton, readLog, scopeOf } from "../traffic/csv";
import { findingText } from "../traffic/findings";
import { Missing } from "../traffic/missing";
import { costOf, failed, idOf, RequestDrawer, statusOf, unpriced } from "../traffic/request";
import { RequestCard } from "../traffic/requestcard";
import { isSearching, SearchProgress, useRequestSearch } from "../traffic/search";
import { Sessions } from "../traffic/sessions";
import { RequestTabs, TeamRequestTabs } from "../traffic/tabs";
import { useWhose, WhoseChoices } from "../traffic/whose";

const kKeys = [["requests"], ["usage"]];
// Those of `aurora-ctl requests list -o csv`, and whether an empty cost means that there was no price.
const kColumns = [
  ...["started_at", "status", "provider", "model", "input_tokens", "output_tokens", "latency_us", "auth_key_name", "error", "request_id"],
  ...["auth_key_id", "outcome", "endpoint", "cache_hit", "node_id", "user_path", "cost_nano_usd", "guardrails", "unpriced", "alias", "queue_ms", "queue_cause", "session"],
  ...["credential_id", "cached_input_tokens", "cache_creation_input_tokens", "prompt_cache_savings_nano_usd", "findings", "tags", "cost_source", "team", "person", "client_address"],
  ...["client_program", "server", "log_id"],
];

const kOutcomes: Record<string, string> = {
  "": "All",
  true: "Failed",
  rejected: "Rejected",
  client_error: "Client errors",
  provider_error: "Provider errors",
  failed_attempt: "With a failed attempt",
  rescued: "Rescued",
  unpriced: "Unpriced",
};

const kWithout: Record<string, string> = { subpath: "Without the paths below", auth_key: "Without a key", provider: "Without a provider", alias: "Without an alias", tag: "Without a tag" };

const kOrders: Record<string, string> = { "": "Latest first", "-latency": "Slowest first", "-cost": "Most expensive first" };

const kUnknownCost = { cost_nano_usd: "", prompt_cache_savings_nano_usd: "" };

const rowsOf = (entries: UsageEntry[]) => entries.map((entry) => ({ ...entry, ...(unpriced(entry) && kUnknownCost), unpriced: unpriced(entry), tags: entry.tags?.join(","), findings: (entry.findings ?? []).map(findingText).join("; ") }));

function Row({ of, open }: { of: UsageEntry; open: () => void }) {
  return (
    <tr className="row" data-request={of.request_id}>
      <th scope="row" className="nowrap">
        <button type="button" className="link" onClick={open}>
          <Time at={of.started_at} />
          <span className="visually-hidden">, details</span>
        </button>
      </th>
      <td>
        <span className="branch">
          <Badge tone={failed(of) ? "bad" : "ok"}>{statusOf(of)}</Badge>
          {failed(of) ? <span className="reason muted">{of.error || of.outcome.replaceAll("_", " ")}</span> : <span className="muted">{of.attempts > 1 && `${of.attempts} attempts`}</span>}
        </span>
      </td>
      <td>
        <Cut wide text={of.provider === "" ? of.model : `${of.alias === "" ? "" : `${of.alias} → `}${of.provider}/${of.model}`} />
      </td>
      <td>
        <Cut text={of.auth_key_name} />
      </td>
      <td>
        <Cut text={of.user_path} />
      </td>
      <td className="number">{count(of.input_tokens + of.output_tokens)}</td>
      <td className="number">{costOf(of)}</td>
      <td className="number">
        {of.queue_ms ? <span className="muted">{millis(of.queue_ms)} queued of </span> : null}
        {millis(of.latency_us / 1000)}
      </td>
    </tr>
  );
}

export default function Requests() {
  const refresh = useRefresh();
  const narrow = useNarrow();
  const { state } = useSession();
  const team = state.kind === "in" && state.role === "team"; // it may not see what runs
  const [errors] = useParam("errors", "");
  const [status] = useParam("status", "");
  const [alias, setAlias] = useParam("alias", "");
  const [provider, setProvider] = useParam("provider", "");
  const [model, setModel] = useParam("model", "");
  const [path, setPath] = useParam("path", "");
  const [key, setKey] = useParam("key", "");
  const [person, setPerson] = useParam("person", "");
  const [tag, setTag] = useParam("tag", "");
  const [node, setNode] = useParam("node", "");
  const time = useRange("all");
  const [opened, setOpened] = useParam("id", "");
  const [search, setSearch] = useParam("q", "");
  const [group, setGroup] = useParam("group", "");
  const [session, setSession] = useParam("session", "");
  const [without, setWithout] = useParam("without", "");
  const [sort, setSort] = useParam("sort", "");
  const whose = useWhose(useSettled(path).trim(), time.range);
  const finding = { guardrail: useParam("guardrail", "")[0], rule: useParam("rule", "")[0], effect: useParam("effect", "")[0] };
  const found = Object.values(finding).filter(Boolean).join(", ");
  const canGroup = found === "" && status === "" && without === "" && sort === ""; // Totals do not have these filters.
  const grouped = group === "session" && session === "" && canGroup;
  const filter = { ...finding, errors, status, without, sort, alias, session, ...whose.filter, person: person || (whose.filter.person ?? ""), search: useSettled(search).trim(), provider: useSettled(provider), model: useSettled(model), tag: useSettled(tag).trim(), auth_key_id: key, node_id: node };
  // Pages belong to the filter under which they were turned. Another filter begins with the latest requests.
  const asked = JSON.stringify([filter, time.range]);
  const [turned, setTurned] = useState({ asked, tokens: [""] });
  if (turned.asked !== asked) setTurned({ asked, tokens: [""] });
  const { tokens } = turned;
  const setTokens = (next: string[]) => setTurned({ asked, tokens: next });
  const token = tokens[tokens.length - 1] ?? "";
  const { log, page } = useRequestSearch({ ...filter, page_token: token }, time.range, refresh);
  const entries = page?.entries ?? [];
  const next = page?.next_page_token ?? "";
  const text = (label: string, value: string, set: (value: string) => void) => (
    <input type="search" className="short" placeholder={label} aria-label={label} value={value} onChange={(event) => set(event.target.value.trim())} />
  );
  return (
    <>
      <PageHead title="Requests" about="What all nodes have served.">
        <RefreshBar refresh={refresh} query={log} keys={kKeys} />
      </PageHead>
      {team ? <TeamRequestTabs current="/requests" /> : <RequestTabs current="/requests" />}
      <StaleNotice refresh={refresh} query={log} />
      <div className="section-head">
        <div className="toolbar">
          <input type="search" placeholder="Id, key, person or status" aria-label="Search requests" value={search} onChange={(event) => setSearch(event.target.value)} />
          <select aria-label="Outcome" value={status || errors} onChange={({ target: { value } }) => pushParams(value === "true" ? { errors: value, status: "" } : { errors: "", status: value })}>
            {Object.entries(kOutcomes).map(([value, label]) => (
              <option key={value} value={value}>
                {label}
              </option>
            ))}
          </select>
          {text("Provider", provider, setProvider)}
          {text("Model", model, setModel)}
          <input type="search" className="short" placeholder="Team or user" aria-label="Team or user" value={path} onChange={(event) => setPath(event.target.value)} />
          <input type="search" className="short" placeholder="Tag" aria-label="Tag" value={tag} onChange={(event) => setTag(event.target.value)} />
          <NodeFilter node={node} choose={setNode} answered={page?.nodes.filter((part) => !part.gone) ?? []} mayList={!team} />
          <RangeChoice of={time} />
          <select aria-label="Order" value={sort} onChange={({ target }) => setSort(target.value)}>
            {Object.entries(kOrders).map(([value, label]) => (
              <option key={value} value={value}>
                {label}
              </option>
            ))}
          </select>
          {session === "" ? (
            <button type="button" aria-pressed={grouped} disabled={!canGroup} onClick={() => setGroup(grouped ? "" : "session")}>
              {grouped ? "By session ✕" : "By session"}
            </button>
          ) : (
            <button type="button" title={session} onClick={() => setSession("")}>
              Of one session only ✕
            </button>
          )}
          {found !== "" && (
            <button type="button" onClick={() => pushParams({ guardrail: "", rule: "", effect: "" })}>
              Finding: {found} ✕
            </button>
          )}
          {without !== "" && (
            <button type="button" onClick={() => setWithout("")}>
              {kWithout[without] ?? without} ✕
            </button>
          )}
          {alias !== "" && (
            <button type="button" onClick={() => setAlias("")}>
              Alias {alias} ✕
            </button>
          )}
          {person !== "" && (
            <button type="button" title={person} onClick={() => setPerson("")}>
              Of one person only ✕
            </button>
          )}
          {key !== "" && (
            <button type="button" onClick={() => setKey("")}>
              Of one key only ✕
            </button>
          )}
        </div>
        <CsvButton key={asked} name="requests" scope={scopeOf(time.range, filter)} columns={kColumns} read={() => readLog<ListUsageResponse>("usage/log", { ...filter, sort: "", ...boundsOf(time.range) }, rowsOf)} />
      </div>
      <WhoseChoices of={whose} choose={setPath} />
      {!grouped && <Missing nodes={page?.nodes ?? []} what="Those requests are not listed here." />}
      {!grouped && <SearchProgress page={page} />}
      {grouped ? (
        <Sessions filter={filter} range={time.range} refresh={refresh} open={(id) => setSession(id, true)} />
      ) : page === undefined || whose.pending || (isSearching(page) && entries.length === 0) ? (
        log.error === null ? (
          <Skeleton label="Loading requests" rows={8} />
        ) : (
          <Trouble error={log.error} retry={() => void log.refetch()} />
        )
      ) : (
        <div className="card">
          {entries.length === 0 ? (
            <Empty title={time.chosen === "all" && Object.values(filter).every((value) => value === "") ? "No requests yet" : "No matching requests"}>
              <p>
                Requests appear here within a second after they end. <Link to="/playground">Send one in the playground</Link>
              </p>
            </Empty>
          ) : narrow ? (
            <ul className="cards">
              {entries.map((entry) => (
                <RequestCard key={`${entry.node_id} ${entry.id}`} of={entry} open={() => setOpened(idOf(entry), true)} />
              ))}
            </ul>
          ) : (
            <div className="table-wrap" tabIndex={0} role="region" aria-label="Requests" aria-busy={log.isPlaceholderData}>
              <table className="dense">
                <thead>
                  <tr>
                    <th scope="col">Time</th>
                    <th scope="col">Status</th>
                    <th scope="col">Model</th>
                    <th scope="col">Key</th>
                    <th scope="col">Team or user</th>
                    <th scope="col" className="number">
                      Tokens
                    </th>
                    <th scope="col" className="number">
                      Cost
                    </th>
                    <th scope="col" className="number">
                      Latency
                    </th>
                  </tr>
                </thead>
                <tbody>
                  {entries.map((entry) => (
                    <Row key={`${entry.node_id} ${entry.id}`} of={entry} open={() => setOpened(idOf(entry), true)} />
                  ))}
                </tbody>
              </table>
            </div>
          )}
        </div>
      )}
      {!grouped && (next !== "" || tokens.length > 1) && (
        <nav className="pager" aria-label="Pages of requests">
          <button type="button" disabled={tokens.length === 1} onClick={() => setTokens(tokens.slice(0, -1))}>
            Newer
          </button>
          <button type="button" disabled={next === ""} onClick={() => setTokens([...tokens, next])}>
            Older
          </button>
        </nav>
      )}
      {opened !== "" && <RequestDrawer id={opened} onClose={() => setOpened("", true)} />}
    </>
  );
}
