import { useState } from "react";

import { useKeysPage, usePolicy } from "../api/hooks";
import { ActionButton } from "../components/action";
import { Empty, Skeleton, Time, Trouble } from "../components/basics";
import { DeleteDialog, EditDialog } from "../policy/dialogs";
import { readField } from "../policy/fields";
import { addOf, kKinds, labelOf, sectionOf, type Entity, type Kind } from "../policy/kinds";
import { SectionHead } from "../policy/section";
import { PolicyWarnings } from "../policy/warnings";
import { GuardrailTrial } from "../policy/trial";
import { useParam } from "../router";
import { CatalogPrice } from "../traffic/prices";
import { Reprice } from "../traffic/reprice";
import { Whereto } from "../traffic/whereto";

type Opened = { action: "edit" | "delete" | "try" | "where"; of: Entity | null } | null;

const kSummaryMax = 240;

// What the form would show, as one line.
function summaryOf(kind: Kind, entity: Entity): string {
  const said = kind.fields
    .filter((field) => field.fixed !== true && field.as !== "secret" && (field.when === undefined || field.when(entity)))
    .map((field) => ({ label: field.label, value: readField(field, entity), choices: field.choices ?? {} }))
    .filter(({ label, value }) => value !== "" && value !== "0" && !(label === "Enabled" && value === "true"))
    .map(({ label, value, choices }) => `${label}: ${choices[value] ?? value}`)
    .join(" · ");
  return said.length > kSummaryMax ? `${said.slice(0, kSummaryMax)}…` : said;
}

// "path:/team@month" as people say it.
function titleOf(kind: Kind, entity: Entity, keys: Map<string, string>): string {
  const scope = String(entity.scope ?? "");
  if (!kind.scoped) return labelOf(kind, entity);
  const whose = scope.startsWith("key:") ? `key ${keys.get(scope.slice(4)) ?? scope.slice(4)}` : scope.replace("path:", "");
  return entity.period === undefined ? whose : `${whose}, a ${String(entity.period)}`;
}

function Rows({ kind, entities, open }: { kind: Kind; entities: Entity[]; open: (opened: Opened) => void }) {
  const keys = new Map((useKeysPage("").data?.data.auth_keys ?? []).map((key) => [key.id, key.name]));
  return (
    <ul className="cards">
      {entities.map((entity) => {
        const name = kind.name(entity);
        const fixed = entity.source === "environment";
        const shown = titleOf(kind, entity, keys);
        return (
          <li key={name} data-entity={name}>
            <div className="card-top">
              <strong className="wrap-any">{shown}</strong>
              {fixed ? (
                <span className="muted small-text">From the node's own configuration</span>
              ) : (
                <span className="row-actions">
                  <ActionButton needs="write" team={kind.scoped} className="small" onClick={() => open({ action: "edit", of: entity })} aria-label={`Edit ${shown}`}>
                    Edit…
                  </ActionButton>
                  <ActionButton needs="write" team={kind.scoped} className="small" onClick={() => open({ action: "delete", of: entity })} aria-label={`Delete ${shown}`}>
                    Delete…
                  </ActionButton>
                </span>
              )}
            </div>
            <div className="small-text muted wrap-any">{summaryOf(kind, entity)}</div>
            {!fixed && (
              <div className="muted small-text">
                Changed <Time at={String(entity.updated_at ?? entity.created_at ?? "")} missing="–" />
              </div>
            )}
          </li>
        );
      })}
    </ul>
  );
}

export default function Policy() {
  const [path] = useParam("kind", "aliases");
  const [filter, setFilter] = useParam("q", "");
  const [opened, setOpened] = useState<Opened>(null);
  const kind = kKinds.find((each) => each.path === path) ?? kKinds[1]!;
  const query = usePolicy(kind.path);
  const all = (query.data?.data[kind.list] ?? []) as Entity[];
  const entities = all.filter((entity) => JSON.stringify(entity).toLowerCase().includes(filter.toLowerCase()));
  const close = () => setOpened(null);
  return (
    <>
      <SectionHead section={sectionOf(kind.path)} current={kind.path}>
        <ActionButton needs="write" team={kind.scoped} className="primary" onClick={() => setOpened({ action: "edit", of: null })}>
          {addOf(kind)}
        </ActionButton>
      </SectionHead>
      <PolicyWarnings />
      <div className="section-head">
        <div className="toolbar">
          <input type="search" placeholder="Filter" aria-label="Filter" value={filter} onChange={(event) => setFilter(event.target.value)} />
        </div>
        {kind.path === "aliases" && (
          <button type="button" onClick={() => setOpened({ action: "where", of: null })}>
            Where would a request go?
          </button>
        )}
        {kind.path === "guardrails" && (
          <button type="button" onClick={() => setOpened({ action: "try", of: null })}>
            Try them…
          </button>
        )}
        {all.length > 0 && (
          <span className="muted small-text" role="status">
            {entities.length} of {all.length} shown
          </span>
        )}
      </div>
      {query.data === undefined ? (
        query.error === null ? (
          <Skeleton label={`Loading ${kind.label}`} rows={6} />
        ) : (
          <Trouble error={query.error} retry={() => void query.refetch()} />
        )
      ) : (
        <div className="card">
          {entities.length === 0 ? (
            <Empty title={all.length === 0 ? `No ${kind.one} yet` : "No matches"}>
              <p>{all.length === 0 ? kind.about : "Change the filter to see the others."}</p>
            </Empty>
          ) : (
            <Rows kind={kind} entities={entities} open={setOpened} />
          )}
        </div>
      )}
      {kind.path === "model-pricing" && (
        <div className="two">
          <CatalogPrice />
          <Reprice />
        </div>
      )}
      {opened?.action === "edit" && <EditDialog kind={kind} of={opened.of} onClose={close} />}
      {opened?.action === "where" && <Whereto onClose={close} />}
      {opened?.action === "try" && <GuardrailTrial onClose={close} />}
      {opened?.action === "delete" && opened.of !== null && <DeleteDialog kind={kind} of={opened.of} onClose={close} />}
    </>
  );
}
