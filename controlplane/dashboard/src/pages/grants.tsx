// What a key, a person or a team can reach, and who can reach a model or a provider.
// Source: docs/reference/access-review.md.
import type { FormEvent, ReactNode } from "react";

import { useList } from "../api/list";
import type { AccessGrant, ListAccessResponse } from "../api/responses.gen";
import { PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { count } from "../format";
import { pushParams, useParam } from "../router";
import { useTeam } from "../session";
import { CsvButton, readList } from "../traffic/csv";
import { AccessTabs } from "../traffic/tabs";

// By the parameter of the call.
const kQuestions: Record<string, string> = {
  user_path: "What can this team reach?",
  person: "What can this person reach?",
  auth_key_id: "What can this key id reach?",
  provider: "Who can reach this provider?",
  model: "Who can reach this model or tool?",
};

const listCell = (names: string[]): ReactNode => <Cut text={names.join(", ")} />;

const kTeamColumns: Column<AccessGrant>[] = [{ title: "Keys", sort: "keys", number: true, cell: (grant) => count(grant.keys) }];
const kKeyColumns: Column<AccessGrant>[] = [
  { title: "Key", sort: "auth_key_name", cell: ({ auth_key_name: name, sign_in }) => <Cut text={sign_in === "" ? name : `${name} (sign-in of ${sign_in})`} /> },
  { title: "User path", sort: "user_path", roomy: true, cell: (grant) => <Cut text={grant.user_path} /> },
];

function columnsOf(by: string): Column<AccessGrant>[] {
  return [
    { title: "Model or tool", sort: "model", cell: (grant) => <Cut text={grant.model} /> },
    { title: "Provider", sort: "provider", roomy: true, cell: (grant) => <Cut text={grant.provider} /> },
    ...(by === "user_path" ? kTeamColumns : kKeyColumns),
    { title: "Requested as", roomy: true, cell: (grant) => listCell(grant.names) },
    { title: "Guardrails", roomy: true, cell: (grant) => listCell(grant.guardrails) },
    { title: "Budgets", roomy: true, cell: (grant) => listCell(grant.budgets) },
  ];
}

export default function Grants(): ReactNode {
  const team = useTeam();
  const [asked] = useParam("by", "user_path");
  const [name] = useParam("of", team || "/");
  const by = asked in kQuestions ? asked : "user_path";
  const list = useList<ListAccessResponse>("access", { key: ["grants"], sort: "", parameters: { [by]: name } });
  const { grants = [], notes = [] } = list.query.data?.data ?? {};
  const ask = (event: FormEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    pushParams({ by: String(form.get("by")), of: String(form.get("of")).trim(), q: "", sort: "" });
  };
  const csvColumns = [...(by === "user_path" ? ["keys"] : ["auth_key_name", "auth_key_id", "user_path", "sign_in"]), "provider", "model", "names", "guardrails", "budgets"];
  const read = () => readList<ListAccessResponse>("access", { [by]: name, search: list.search }, (page) => page.grants);
  return (
    <>
      <PageHead title="Access" about="Who can use what, fallbacks included. It is decided as for a real request." />
      <AccessTabs current="/grants" />
      <div className="section-head">
        <form key={`${by} ${name}`} className="toolbar" onSubmit={ask}>
          <select name="by" aria-label="Question" defaultValue={by}>
            {Object.entries(kQuestions).map(([value, label]) => (
              <option key={value} value={value}>
                {label}
              </option>
            ))}
          </select>
          <input name="of" aria-label="Name" required autoComplete="off" defaultValue={name} />
          <button type="submit">Show</button>
        </form>
        <div className="toolbar">
          <Search label="Search the result" of={list} />
          <CsvButton name="access" scope={`${name}-${list.search}`} columns={csvColumns} read={read} />
        </div>
      </div>
      <ListTable list={list} label="Access" columns={columnsOf(by)} rows={grants} id={(grant) => JSON.stringify(grant)} mark={({ provider, model }) => ({ "data-grant": `${provider}/${model}` })} empty={{ title: "No access", text: "No such request would be admitted." }} />
      {notes.map((note) => (
        <p key={note} className="muted small-text wrap-any">
          {note}
        </p>
      ))}
    </>
  );
}
