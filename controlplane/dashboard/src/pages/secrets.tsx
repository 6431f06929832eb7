// The distinct secrets that guardrails have found in prompts. Source: docs/reference/leaked-secrets.md.
// A secret that is looked up goes into the body of one call, and never into the address.
import { useMutation } from "@tanstack/react-query";
import { useState, type FormEvent, type ReactNode } from "react";

import { post, type ApiError } from "../api/client";
import { useList } from "../api/list";
import { boundsOf } from "../api/range";
import type { FoundSecret, ListFoundSecretsResponse } from "../api/responses.gen";
import { Badge, Field, Time, Trouble } from "../components/basics";
import { CancelButton, Dialog } from "../components/dialog";
import { RangeChoice, useRange } from "../components/range";
import { Link, PageHead } from "../components/shell";
import { Cut, ListTable, Search, Table, type Column } from "../components/table";
import { count } from "../format";
import { queryOf } from "../traffic/api";
import { CsvButton, readList, scopeOf } from "../traffic/csv";
import { Missing } from "../traffic/missing";
import { AccessTabs } from "../traffic/tabs";

const kCsvColumns = ["fingerprint", "kind", "reached_provider", "providers", "requests", "first_seen_at", "last_seen_at", "senders", "first_request_id"];

const sendersText = ({ senders }: FoundSecret): string => senders.map(({ auth_key_name, auth_key_id, user_path }) => (auth_key_name || auth_key_id) + (user_path && ` at ${user_path}`)).join(", ");

const kColumns: Column<FoundSecret>[] = [
  { title: "Kind", sort: "kind", cell: (secret) => <Cut text={secret.kind} /> },
  { title: "Fingerprint", roomy: true, cell: (secret) => <span className="mono">{secret.fingerprint}</span> },
  { title: "Reached", cell: ({ reached_provider, providers }) => (reached_provider ? <Badge tone="bad">{providers.join(", ")}</Badge> : <Badge tone="ok">No provider</Badge>) },
  { title: "Sent by", roomy: true, cell: (secret) => <Cut wide text={sendersText(secret)} /> },
  { title: "Requests", sort: "requests", number: true, roomy: true, cell: (secret) => count(secret.requests) },
  {
    title: "First seen",
    sort: "first_seen_at",
    latestFirst: true,
    roomy: true,
    cell: (secret) => (
      <Link to={`/requests?${queryOf({ id: secret.first_request_id })}`}>
        <Time at={secret.first_seen_at} />
      </Link>
    ),
  },
  { title: "Last seen", sort: "last_seen_at", latestFirst: true, cell: (secret) => <Time at={secret.last_seen_at} /> },
];

function Gaps({ of }: { of: ListFoundSecretsResponse }): ReactNode {
  return (
    <>
      <Missing nodes={of.nodes} />
      {(of.complete_since || of.requests_with_more > 0) && (
        <div className="notice tone-warn" role="status">
          <div>
            {of.requests_with_more > 0 && `${count(of.requests_with_more)} requests had further secrets, which exceeded a bound and are not listed. `}
            {of.complete_since && (
              <>
                The log is too long for this range. Requests before <Time at={of.complete_since} /> are not all counted.
              </>
            )}
          </div>
        </div>
      )}
    </>
  );
}

function LookupDialog({ onClose }: { onClose: () => void }): ReactNode {
  const find = useMutation<ListFoundSecretsResponse, ApiError, string>({ mutationFn: async (secret) => (await post<ListFoundSecretsResponse>("usage/secrets/find", { secret })).data, gcTime: 0 });
  const submit = (event: FormEvent<HTMLFormElement>): void => {
    event.preventDefault();
    find.mutate(String(new FormData(event.currentTarget).get("secret")));
  };
  return (
    <Dialog drawer title="Was this secret seen?" onClose={onClose} edited={false}>
      <form className="fields" onSubmit={submit}>
        <Field label="Secret" hint="It is sent once, and not stored.">
          {(id, hint) => <textarea id={id} name="secret" required rows={3} autoComplete="off" spellCheck={false} aria-describedby={hint} />}
        </Field>
        {find.error !== null && <Trouble error={find.error} />}
        <div className="dialog-actions">
          <CancelButton />
          <button type="submit" className="primary">
            Find
          </button>
        </div>
      </form>
      {find.data !== undefined && <Gaps of={find.data} />}
      {find.data?.secrets.length === 0 && <p role="status">No guardrail has recorded it in the last 30 days. Only secrets that a guardrail for sensitive data detects are recorded.</p>}
      {Boolean(find.data?.secrets.length) && <Table label="Matches" columns={kColumns} rows={find.data?.secrets ?? []} id={(secret) => secret.fingerprint} sort="" setSort={() => {}} />}
    </Dialog>
  );
}

export default function Secrets(): ReactNode {
  const [finding, setFinding] = useState(false);
  const time = useRange("30d");
  const list = useList<ListFoundSecretsResponse>("usage/secrets", { key: ["secrets"], sort: "", range: time.range });
  const report = list.query.data?.data;
  const read = () => readList<ListFoundSecretsResponse>("usage/secrets", { ...boundsOf(time.range), search: list.search }, (page) => page.secrets.map((secret) => ({ ...secret, senders: sendersText(secret) })));
  return (
    <>
      <PageHead title="Access" about="Each distinct secret that guardrails have found in prompts. Rotate those that have reached a provider.">
        <button type="button" onClick={() => setFinding(true)}>
          Find by secret…
        </button>
      </PageHead>
      <AccessTabs current="/secrets" />
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search by kind or sender" of={list} />
          <RangeChoice of={time} />
        </div>
        <CsvButton name="secrets" scope={scopeOf(time.range, {})} columns={kCsvColumns} read={read} />
      </div>
      {report !== undefined && <Gaps of={report} />}
      <ListTable
        list={list}
        label="Secrets in prompts"
        columns={kColumns}
        rows={report?.secrets ?? []}
        id={(secret) => secret.fingerprint}
        mark={(secret) => ({ "data-secret": secret.kind })}
        empty={{ title: "No secrets in this range", text: "A guardrail for sensitive data records them, with any action." }}
      />
      {finding && <LookupDialog onClose={() => setFinding(false)} />}
    </>
  );
}
