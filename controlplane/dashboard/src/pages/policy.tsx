import { useState } from "react";

import { useList, type Listed } from "../api/list";
import { ActionButton } from "../components/action";
import { Time } from "../components/basics";
import { Menu } from "../components/menu";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { count, exactUsd } from "../format";
import { KeyName } from "../keys/name";
import { DeleteDialog, EditDialog } from "../policy/dialogs";
import { readField, type FieldSpec } from "../policy/fields";
import { addOf, kKinds, labelOf, sectionOf, type Entity, type Kind } from "../policy/kinds";
import { SectionHead } from "../policy/section";
import { PolicyWarnings } from "../policy/warnings";
import { GuardrailTrial } from "../policy/trial";
import { useParam } from "../router";
import { CatalogPrice } from "../traffic/prices";
import { Reprice } from "../traffic/reprice";
import { Whereto } from "../traffic/whereto";
import { QuotaCharts } from "../usage/quota";

type Opened = { action: "edit" | "delete" | "try" | "where"; of: Entity | null } | null;

const kFieldColumns = 4;
// The field that a list is sorted by at first, where that is not "name".
const kNamedBy: Record<string, string> = { models: "id", "model-overrides": "selector", "model-pricing": "selector", workflows: "scope", budgets: "scope", "rate-limits": "scope", "model-budgets": "scope", credits: "scope", "session-caps": "scope" };

function shownOf(field: FieldSpec, entity: Entity): string {
  const value = field.when === undefined || field.when(entity) ? readField(field, entity) : "";
  if (field.as === "number") return value === "" || value === "0" ? "" : field.usd === true ? exactUsd(Number(value)) : Number(value) >= 1000 ? count(Number(value)) : value;
  return field.choices?.[value] ?? value.replaceAll("\n", ", ");
}

// A scope such as "path:/team" as people say it.
function Name({ kind, entity }: { kind: Kind; entity: Entity }) {
  const scope = String(entity.scope ?? "");
  if (kind.path === "model-pricing") return <>{String(entity.selector)}</>;
  if (!kind.scoped) return <>{labelOf(kind, entity)}</>;
  return scope.startsWith("key:") ? (
    <>
      key <KeyName id={scope.slice(4)} />
    </>
  ) : (
    <>{scope.replace("path:", "")}</>
  );
}

// The first fields of the kind's form that have values are its columns. Those that depend on the type of the entity share one.
function columnsOf(kind: Kind, namedBy: string, rows: Entity[]): Column<Entity>[] {
  const shown = kind.fields.filter((field) => (field.fixed !== true || field.as === "choice") && field.as !== "secret" && field.at !== namedBy && field.at !== "name");
  const common = shown.filter((field) => field.when === undefined && rows.some((entity) => shownOf(field, entity) !== "")).slice(0, kFieldColumns);
  const typed = shown.filter((field) => field.when !== undefined);
  const settingsOf = (entity: Entity) => typed.flatMap((field) => (shownOf(field, entity) === "" ? [] : [`${field.label}: ${shownOf(field, entity)}`])).join(" · ");
  const sortOf = ({ at, read }: FieldSpec) => (read === undefined && rows.some((entity) => at in entity) ? at : undefined);
  const changed = rows.some((entity) => "updated_at" in entity) ? "updated_at" : "created_at";
  return [
    {
      title: kind.scoped ? "Team or key" : "Name",
      sort: namedBy,
      cell: (entity) => (
        <span className="cell-cut name wide" title={kind.name(entity)}>
          <Name kind={kind} entity={entity} />
        </span>
      ),
    },
    ...(kind.scoped && "name" in kind.sample ? [{ title: "Name", sort: "name", cell: (entity: Entity) => <Cut text={String(entity.name)} /> }] : []),
    ...common.map((field, i) => ({ title: field.column ?? field.label, sort: sortOf(field), number: field.as === "number", roomy: i > 1, cell: (entity: Entity) => <Cut wide={i === 0} text={shownOf(field, entity)} /> })),
    ...(kind.path === "model-pricing" ? [{ title: "Effective from", sort: "effective_from", latestFirst: true, roomy: true, cell: (entity: Entity) => <span title={String(entity.effective_from)}>{String(entity.effective_from).slice(0, 10)}</span> }] : []),
    ...(kind.path === "credits" ? [{ title: "Expires (UTC)", sort: "expires_at", latestFirst: true, roomy: true, cell: (entity: Entity) => String(entity.expires_at).slice(0, 16).replace("T", " ") }] : []),
    ...(typed.length === 0 ? [] : [{ title: "Settings", roomy: true, cell: (entity: Entity) => <Cut text={settingsOf(entity)} /> }]),
    { title: "Changed", sort: changed, latestFirst: true, roomy: true, cell: (entity) => (entity.source === "environment" ? "In the node's settings" : <Time at={String(entity[changed] ?? "")} missing="–" />) },
  ];
}

export default function Policy() {
  const [path] = useParam("kind", "aliases");
  const [opened, setOpened] = useState<Opened>(null);
  const kind = kKinds.find((each) => each.path === path) ?? kKinds[1]!;
  const namedBy = kNamedBy[kind.path] ?? "name";
  const list = useList<Listed & Record<string, unknown>>(kind.path, { key: ["policy", kind.path], sort: namedBy });
  const entities = (list.query.data?.data[kind.list] ?? []) as Entity[];
  const menuOf = (of: Entity) =>
    of.source !== "environment" && (
      <Menu
        of={labelOf(kind, of)}
        items={[
          { label: "Edit…", needs: "write", team: kind.scoped, run: () => setOpened({ action: "edit", of }) },
          { label: "Delete…", needs: "write", team: kind.scoped, danger: true, run: () => setOpened({ action: "delete", of }) },
        ]}
      />
    );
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
          <Search label="Search" of={list} />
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
      </div>
      <ListTable
        list={list}
        label={kind.label}
        columns={columnsOf(kind, namedBy, entities)}
        rows={entities}
        id={kind.name}
        mark={(entity) => ({ "data-entity": kind.name(entity) })}
        menu={menuOf}
        empty={{ title: `No stored ${kind.one} yet`, text: kind.about }}
      />
      {kind.path === "capacities" && entities.length > 0 && <QuotaCharts names={entities.map(kind.name)} />}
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
