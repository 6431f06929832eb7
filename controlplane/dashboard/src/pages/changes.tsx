import { useMutation, useQuery } from "@tanstack/react-query";
import { useEffect, useState } from "react";

import { get, type ApiError, type Answer } from "../api/client";
import { useSettled } from "../api/list";
import { boundsOf } from "../api/range";
import type { AuditRecord, ListAuditResponse, VerifyAuditResponse } from "../api/responses.gen";
import type { AuditDetails, ChangedField } from "../api/types";
import { Badge, Empty, Skeleton, Time, Trouble } from "../components/basics";
import { ChangedFields } from "../components/changed";
import { RangeChoice, useRange } from "../components/range";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { PageHead } from "../components/shell";
import { Search } from "../components/table";
import { count } from "../format";
import { useParam } from "../router";
import { useChanges } from "../traffic/api";
import { CsvButton, readLog, scopeOf, type Sheet } from "../traffic/csv";
import { Missing } from "../traffic/missing";
import { ChangeTabs } from "../traffic/tabs";

const kKeys = [["audit"]];
const kShown = 50;
const kColumns = ["seq", "at", "actor", "action", "kind", "id", "address", "detail", "node_id", "auth_key_name", "change"];

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === "object" && value !== null && !Array.isArray(value);

// The members that differ, by their path.
function differences(path: string, before: unknown, after: unknown): ChangedField[] {
  if (JSON.stringify(before) === JSON.stringify(after)) return [];
  const [was, is] = [before ?? {}, after ?? {}];
  if (!isObject(was) || !isObject(is) || (before === undefined && after === undefined)) return [{ field: path, before, after }];
  const names = [...new Set([...Object.keys(was), ...Object.keys(is)])];
  return names.flatMap((name) => differences(path === "" ? name : `${path}.${name}`, was[name], is[name]));
}

function ChangeDetails({ change }: { change: AuditRecord }) {
  const details = useQuery<Answer<AuditDetails>, ApiError>({
    queryKey: ["audit", change.node_id, change.seq, change.at],
    queryFn: async ({ signal }) => {
      const read = (node: string) => get<AuditDetails>(`audit/log/${change.seq}?node_id=${encodeURIComponent(node)}`, signal);
      // An earlier disk of the node has used the same numbers.
      const newest = await read(change.node_id);
      return newest.data.entry.at === change.at ? newest : read(`${change.node_id}@${change.at}`);
    },
    staleTime: Infinity, // an entry never changes
  });
  if (details.error !== null) return <Trouble error={details.error} retry={() => void details.refetch()} />;
  if (details.data === undefined) return <Skeleton label="Loading the change" rows={2} />;
  const rows = differences("", details.data.data.before, details.data.data.after);
  if (rows.length === 0) return <div className="small-text muted">No entity was changed.</div>;
  return <ChangedFields of={rows} />;
}

// Asks for the details once they are opened.
function WhatChanged({ change }: { change: AuditRecord }) {
  const [open, setOpen] = useState(false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary className="small-text">What changed</summary>
      {open ? <ChangeDetails change={change} /> : null}
    </details>
  );
}

// These kinds are records of the node, whose names tell an administrator nothing.
const kKindsInWords: Record<string, string> = { WorkflowScope: "the active workflow of", PersonBlock: "person", SignOut: "person", PersonalKeys: "personal keys of", PlaceholderKey: "the key for placeholders", AppliedFile: "the record of the settings file" };
const kApplied = /^(applied [^;]*)(?:; |$)/;

function inWords({ action, kind, id, detail, auth_key_name }: AuditRecord) {
  if (auth_key_name) return { action, what: `${kind} of the key ${auth_key_name}`, id, detail };
  if (kind !== "ApplySet") return { action, what: kKindsInWords[kind] ?? kind, id, detail };
  // An undo also writes this record, and the entries of 0.6.0 do not have the number.
  return { action: kApplied.exec(detail)?.[1] ?? "changed the list of documents", what: "of the owner", id, detail: detail.replace(kApplied, "") };
}

function Entry({ change }: { change: AuditRecord }) {
  const { action, what, id, detail } = inWords(change);
  return (
    <li>
      <div className="card-top">
        <span className="wrap-any">
          <strong>{action}</strong> {what} <span className="mono">{id}</span>
        </span>
        <span className="muted small-text">
          <Time at={change.at} />
        </span>
      </div>
      <div className="small-text muted wrap-any">
        {change.actor}
        {change.address === "" ? "" : ` from ${change.address}`} on {change.node_id}
        {detail === "" ? "" : ` · ${detail}`}
      </div>
      <WhatChanged change={change} />
    </li>
  );
}

// Each entry has a hash over the one before it, so a changed or missing one is found.
function Check() {
  const check = useMutation<Answer<VerifyAuditResponse>, ApiError>({ mutationFn: () => get<VerifyAuditResponse>("audit/verify") });
  const found = check.data?.data;
  const wrong = found?.logs.filter((log) => log.wrong > 0).map((log) => log.node_id) ?? [];
  const entries = found?.logs.reduce((sum, log) => sum + log.entries, 0) ?? 0;
  return (
    <>
      {check.error !== null && <Trouble error={check.error} />}
      {found !== undefined && (
        <span role="status">
          <Badge tone={!found.good ? "bad" : found.complete ? "ok" : "warn"}>
            {!found.good ? `Entries of ${wrong.join(", ")} were changed or removed` : `All ${count(entries)} entries are intact${found.complete ? "" : "; a node did not respond"}`}
          </Badge>
        </span>
      )}
      <button type="button" disabled={check.isPending} onClick={() => check.mutate()}>
        {check.isPending ? "Checking…" : "Verify integrity"}
      </button>
    </>
  );
}

function readChanges(query: Record<string, string>): Promise<Sheet> {
  const read = (with_changes: string) => readLog<ListAuditResponse>("audit/log", { ...query, with_changes }, (entries) => entries);
  // During an upgrade, the call may reach a node of 0.6.0, which rejects the parameter.
  return read("true").catch((error: ApiError) => (error.message.includes("with_changes") ? read("") : Promise.reject(error)));
}

export default function Changes() {
  const refresh = useRefresh();
  const time = useRange("all");
  const [actor, setActor] = useParam("actor", "");
  const [id, setId] = useParam("id", "");
  const [search, setSearch] = useParam("q", "");
  const filter = { search: useSettled(search).trim(), actor: useSettled(actor).trim(), id: useSettled(id).trim() };
  const log = useChanges({ ...filter, page_size: String(kShown) }, time.range, refresh);
  const asked = JSON.stringify([filter, time.range]);
  const [more, setMore] = useState({ asked, wanted: kShown });
  const wanted = more.asked === asked ? more.wanted : kShown;
  const shown = log.data?.data.entries ?? [];
  // A node searches only a part of a long log in one call, so a page may be short although more matches follow.
  const searching = log.isPlaceholderData || (log.hasNextPage && log.error === null && shown.length < wanted);
  const { isFetching, fetchNextPage, dataUpdatedAt } = log;
  useEffect(() => {
    if (searching && !isFetching) void fetchNextPage();
  }, [searching, isFetching, fetchNextPage, dataUpdatedAt]);
  const showMore = () => {
    setMore({ asked, wanted: shown.length + kShown });
    if (!isFetching) void fetchNextPage();
  };
  return (
    <>
      <PageHead title="Audit log" about="Changes made on all nodes.">
        <RefreshBar refresh={refresh} query={log} keys={kKeys} />
      </PageHead>
      <ChangeTabs current="/changes" />
      <StaleNotice refresh={refresh} query={log} />
      <div className="section-head">
        <div className="toolbar">
          <Search label="Filter" of={{ search, setSearch }} />
          <Search label="Who changed it" of={{ search: actor, setSearch: setActor }} />
          <Search label="Id of the entity" of={{ search: id, setSearch: setId }} />
          <RangeChoice of={time} />
        </div>
        <div className="toolbar">
          <CsvButton key={asked} name="changes" scope={scopeOf(time.range, filter)} columns={kColumns} read={() => readChanges({ ...filter, ...boundsOf(time.range) })} />
          <Check />
        </div>
      </div>
      <Missing nodes={log.data?.data.nodes ?? []} />
      {log.data === undefined ? (
        log.error === null ? (
          <Skeleton label="Loading changes" rows={8} />
        ) : (
          <Trouble error={log.error} retry={() => void log.refetch()} />
        )
      ) : (
        <div className="card" aria-busy={searching}>
          {shown.length === 0 ? (
            <Empty title={searching ? "Searching…" : search + actor + id !== "" ? "No matches" : time.chosen === "all" ? "Nothing was changed yet" : "Nothing was changed in this time"} />
          ) : (
            <ol className="cards">
              {shown.map((change) => (
                <Entry key={`${change.node_id} ${change.seq} ${change.at}`} change={change} />
              ))}
            </ol>
          )}
        </div>
      )}
      {log.hasNextPage && (shown.length > 0 || !searching) && (
        <div className="pager">
          <span className="muted" role="status">
            Only the latest {count(shown.length)} are shown.
          </span>
          <button type="button" onClick={showMore}>
            {log.isFetchingNextPage ? "Loading…" : "Load older changes"}
          </button>
        </div>
      )}
      {log.isFetchNextPageError && <Trouble error={log.error} />}
    </>
  );
}
