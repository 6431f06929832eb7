// The keys and admin tokens that an auditor would ask about. Source: docs/reference/access-review.md.
import type { ReactNode } from "react";

import { useList } from "../api/list";
import type { ReviewAccessResponse, ReviewedCredential } from "../api/responses.gen";
import { Chip, Tile, Time } from "../components/basics";
import { Link, PageHead } from "../components/shell";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { count } from "../format";
import { useParam } from "../router";
import { queryOf } from "../traffic/api";
import { CsvButton, readList } from "../traffic/csv";
import { Missing } from "../traffic/missing";
import { AccessTabs } from "../traffic/tabs";

const kCsvColumns = ["kind", "name", "user_path", "owner", "last_used_at", "concerns", "created_at", "id"];

export default function Review(): ReactNode {
  const [concern, setConcern] = useParam("concern", "");
  const list = useList<ReviewAccessResponse>("access/review", { key: ["review"], sort: "name", parameters: { concern } });
  const { credentials = [], concerns = [], nodes = [], notes = [], keys = 0, admin_tokens = 0 } = list.query.data?.data ?? {};
  const titleOf = (name: string): string => concerns.find((each) => each.concern === name)?.title ?? name;
  const columns: Column<ReviewedCredential>[] = [
    {
      title: "Name",
      sort: "name",
      cell: ({ kind, id, name }) => (
        <Link to={kind === "key" ? `/keys?${queryOf({ q: id })}` : `/access?${queryOf({ q: name })}`} className="cell-cut name">
          {name || id}
        </Link>
      ),
    },
    { title: "Kind", sort: "kind", roomy: true, cell: ({ kind }) => (kind === "key" ? "API key" : "Admin token") },
    { title: "User path", sort: "user_path", roomy: true, cell: (one) => <Cut text={one.user_path} /> },
    { title: "Owner", sort: "owner", roomy: true, cell: (one) => <Cut text={one.owner} /> },
    { title: "Last used", sort: "last_used_at", latestFirst: true, roomy: true, cell: (one) => <Time at={one.last_used_at} missing="–" /> },
    { title: "Concerns", cell: (one) => <span className="names">{one.concerns.map((name) => <Chip key={name}>{titleOf(name)}</Chip>)}</span> },
  ];
  const read = () => readList<ReviewAccessResponse>("access/review", { concern, search: list.search }, (page) => page.credentials);
  return (
    <>
      <PageHead title="Access" about="The working keys and admin tokens that an auditor would ask about." />
      <AccessTabs current="/review" />
      <dl className="tiles">
        {concerns.map((each) => (
          <Tile key={each.concern} label={each.title} note={`${count(each.keys)} of ${count(keys)} keys${admin_tokens > 0 ? `, ${count(each.admin_tokens)} of ${count(admin_tokens)} tokens` : ""}`}>
            {count(each.keys + each.admin_tokens)}
          </Tile>
        ))}
      </dl>
      <div className="section-head">
        <div className="toolbar">
          <Search label="Search keys and tokens" of={list} />
          <select aria-label="Concern" value={concern} onChange={({ target }) => setConcern(target.value)}>
            <option value="">Any concern</option>
            {concerns.map((each) => (
              <option key={each.concern} value={each.concern}>
                {each.title}
              </option>
            ))}
          </select>
        </div>
        <CsvButton name="access-review" scope={`${concern}-${list.search}`} columns={kCsvColumns} read={read} />
      </div>
      <Missing nodes={nodes} what="A key that was used only there counts as unused." />
      <ListTable list={list} label="Keys and tokens" columns={columns} rows={credentials} id={({ kind, id }) => `${kind} ${id}`} mark={({ name }) => ({ "data-credential": name })} empty={{ title: "Nothing to review", text: "No working key or token has such a concern." }} />
      {notes.map((note) => (
        <p key={note} className="muted small-text wrap-any">
          {note}
        </p>
      ))}
    </>
  );
}
