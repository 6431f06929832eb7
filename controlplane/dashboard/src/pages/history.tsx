import { useState } from "react";

import type { Change } from "../api/responses.gen";
import { Badge, Empty, Skeleton, Time, Trouble } from "../components/basics";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { PageHead } from "../components/shell";
import { absolute, count } from "../format";
import { useHistory } from "../history/api";
import { UndoButton } from "../history/undo";

const kKeys = [["history"]];
const kShownFirst = 50;
const kShownMax = 1000;

function State({ of }: { of: Change }) {
  if (of.state === "undone") return <Badge tone="idle">Undone</Badge>;
  if (of.state === "permanent") return <Badge tone="idle">Permanent</Badge>;
  return (
    <span className="names">
      {of.overwritten !== undefined && (
        <Badge tone="bad" title={of.overwritten}>
          Overwritten on another node
        </Badge>
      )}
      {of.state === "partly_undone" && <Badge tone="warn">Partly undone</Badge>}
      {of.state === "watched" && of.watched_until !== null && <Badge tone="info">Reverts on errors until {absolute(of.watched_until)}</Badge>}
      <UndoButton change={of.id} />
    </span>
  );
}

function Entities({ of }: { of: Change }) {
  return (
    <details className="small-text">
      <summary>{count(of.entity_count)} entities</summary>
      <ul className="plain wrap-any">
        {of.entities.map(({ kind, name, action, fields, permanent }) => (
          <li key={`${kind} ${name}`}>
            {action} {kind} <span className="mono">{name}</span> <span className="muted">{[fields.join(", "), permanent].filter(Boolean).join("; ")}</span>
          </li>
        ))}
        {of.entity_count > of.entities.length && <li>and {count(of.entity_count - of.entities.length)} more</li>}
      </ul>
    </details>
  );
}

function Row({ of }: { of: Change }) {
  const notes = [of.undoes && `undoes ${of.undoes}`, of.undone_by && `undone by ${of.undone_by}`, of.entity_count === 1 && of.entities[0]?.permanent];
  return (
    <li>
      <div className="card-top">
        <strong className="wrap-any">{of.summary}</strong>
        <State of={of} />
      </div>
      <div className="small-text muted wrap-any">
        <span className="mono">{of.id}</span> · <Time at={of.at} /> · {[of.actor, ...notes].filter(Boolean).join(" · ")}
      </div>
      {of.entity_count > 1 && <Entities of={of} />}
    </li>
  );
}

export default function History() {
  const refresh = useRefresh();
  const [size, setSize] = useState(kShownFirst);
  const history = useHistory(size, refresh);
  const changes = history.data?.data.changes;
  return (
    <>
      <PageHead title="History" about="Recent changes of policy on all nodes.">
        <RefreshBar refresh={refresh} query={history} keys={kKeys} />
      </PageHead>
      <StaleNotice refresh={refresh} query={history} />
      {changes === undefined && (history.error === null ? <Skeleton label="Loading changes" rows={8} /> : <Trouble error={history.error} retry={() => void history.refetch()} />)}
      {changes?.length === 0 && <Empty title="Nothing was changed recently" />}
      {changes !== undefined && changes.length > 0 && (
        <ol className="card cards" aria-label="Changes">
          {changes.map((change) => (
            <Row key={change.id} of={change} />
          ))}
        </ol>
      )}
      {history.data?.data.next_page_token && (
        <div className="pager">
          <span className="muted">Only the latest {count(changes?.length ?? 0)} are shown.</span>
          {size < kShownMax && (
            <button type="button" onClick={() => setSize(Math.min(4 * size, kShownMax))}>
              Load older changes
            </button>
          )}
        </div>
      )}
    </>
  );
}
