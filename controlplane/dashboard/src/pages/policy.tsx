import { useState } from "react";

import { useList, type Listed } from "../api/list";
import { ActionButton } from "../components/action";
import { Badge, Time } from "../components/basics";
import { Menu } from "../components/menu";
import { Cut, ListTable, Search, type Column } from "../components/table";
import { count, exactUsd } from "../format";
import { KeyName } from "../keys/name";
import { DeleteDialog, EditDialog } from "../policy/dialogs";
import { InFileMark, namedInFiles } from "../policy/infile";
import { addOf, kKinds, labelOf, sectionOf, type Entity, type Kind } from "../policy/kinds";
import { FindLimit } from "../policy/limitof";
import { applies, asEntity, asList, choicesOf, fieldsOf, isNumber, isSet, memberOf, type FieldRule } from "../policy/rules";
import { SectionHead } from "../policy/section";
import { isFallbackChain } from "../policy/targets";
import { PolicyWarnings } from "../policy/warnings";
import { GuardrailTrial } from "../policy/trial";
import { testWebhook } from "../policy/webhooktest";
import { useParam } from "../router";
import { CatalogPrice } from "../traffic/prices";
import { Reprice } from "../traffic/reprice";
import { Whereto } from "../traffic/whereto";
import { AliasTargets } from "../usage/breakdown";
import { QuotaCharts } from "../usage/quota";

type Opened = { action: "edit" | "delete" | "try" | "where" | "compare"; of: Entity | null } | null;

const kFieldColumns = 4;
// The field that a list is sorted by at first, where that is not "name".
const kNamedBy: Record<string, string> = { teams: "path", models: "id", "model-overrides": "selector", "model-pricing": "selector", workflows: "scope", budgets: "scope", "rate-limits": "scope", "model-budgets": "scope", credits: "scope", "session-caps": "scope" };

function shownOf(field: FieldRule, entity: Entity): string {
  const value = entity[memberOf(field)];
  if (!applies(field, entity) || value === undefined || value === null || (value === 0 && !field.optional) || (field.type === "secret" && field.name !== "url")) return "";
  if (field.message !== undefined) {
    const inner = fieldsOf(field.message);
    if (field.list) return asList(value).map((row) => shownOf(inner[0]!, asEntity(row))).filter(Boolean).join(", ");
    const set = inner.filter((each) => isSet(each, asEntity(value)[each.name]));
    return set.map((each) => `${each.label}: ${shownOf(each, asEntity(value))}`).join(" · ");
  }
  if (field.list) return asList(value).join(", ") || (field.nullable ? "None" : "");
  if (isNumber(field)) return field.format === "USD" ? exactUsd(Number(value)) : Number(value) >= 1000 ? count(Number(value)) : String(value);
  if (field.name === "strategy" && isFallbackChain(entity)) return "Fallback: in order";
  return choicesOf(field).get(String(value)) ?? String(value);
}

// A scope such as "path:/team" as people say it.
function Name({ kind, entity }: { kind: Kind; entity: Entity }) {
  const scope = String(entity.scope ?? "");
  if (kind.path === "model-pricing") return <>{String(entity.selector)}</>;
  if (!kind.scoped || scope === "") return <>{labelOf(kind, entity)}</>;
  return scope.startsWith("key:") ? (
    <>
      key <KeyName id={scope.slice(4)} />
    </>
  ) : (
    <>{scope.replace("path:", "")}</>
  );
}

const kPriceStates = { current: ["ok", "Current"], scheduled: ["info", "Scheduled"], replaced: ["idle", "Replaced"] } as const;

// `inForce`: the ids that the node has named. Undefined for other kinds, and from a node of 0.6.0.
function stateOfPrice(kind: Kind, price: Entity, inForce: string[] | undefined): keyof typeof kPriceStates | undefined {
  if (inForce === undefined) return undefined;
  const current = inForce.find((id) => id.slice(0, id.lastIndexOf("@")) === price.selector);
  if (current === kind.name(price)) return "current";
  return current !== undefined && kind.name(price) < current ? "replaced" : "scheduled";
}

function PriceBadge({ state }: { state: keyof typeof kPriceStates | undefined }) {
  return state !== undefined && <Badge tone={kPriceStates[state][0]}>{kPriceStates[state][1]}</Badge>;
}

// The first fields of the kind's form that have values are its columns. Those that depend on the type of the entity share one.
function columnsOf(kind: Kind, namedBy: string, rows: Entity[], inForce?: string[]): Column<Entity>[] {
  const shown = fieldsOf(kind.message).filter((field) => field.common !== undefined && (!field.fixed || field.type === "enum") && field.name !== namedBy && field.name !== "name");
  const common = shown.filter((field) => field.oneof === undefined && rows.some((entity) => shownOf(field, entity) !== "")).slice(0, kFieldColumns);
  const typed = shown.filter((field) => field.oneof !== undefined);
  const settingsOf = (entity: Entity) => typed.map((field) => shownOf(field, entity)).join("");
  const sortOf = ({ name, message }: FieldRule) => (message === undefined ? name : undefined);
  const changed = rows.some((entity) => "updated_at" in entity) ? "updated_at" : "created_at";
  return [
    {
      title: kind.scoped && namedBy === "scope" ? "Team or key" : "Name",
      sort: namedBy,
      cell: (entity) => (
        <>
          <span className="cell-cut name wide" title={kind.name(entity)}>
            <Name kind={kind} entity={entity} />
          </span>
          <PriceBadge state={stateOfPrice(kind, entity, inForce)} />
          <InFileMark {...namedInFiles(kind, entity)} />
        </>
      ),
    },
    ...(kind.scoped && "name" in kind.sample ? [{ title: "Name", sort: "name", cell: (entity: Entity) => <Cut text={String(entity.name)} /> }] : []),
    ...common.map((field, i) => ({ title: field.column ?? field.label, sort: sortOf(field), number: isNumber(field), roomy: i > 1, cell: (entity: Entity) => <Cut wide={i === 0} text={shownOf(field, entity)} /> })),
    ...(kind.path === "model-pricing" ? [{ title: "Effective from", sort: "effective_from", latestFirst: true, roomy: true, cell: (entity: Entity) => <span title={String(entity.effective_from)}>{String(entity.effective_from).slice(0, 10)}</span> }] : []),
    ...(kind.path === "credits" ? [{ title: "Expires (UTC)", sort: "expires_at", latestFirst: true, roomy: true, cell: (entity: Entity) => String(entity.expires_at).slice(0, 16).replace("T", " ") }] : []),
    ...(typed.length === 0 ? [] : [{ title: "Settings", roomy: true, cell: (entity: Entity) => <Cut text={settingsOf(entity)} /> }]),
    { title: "Changed", sort: changed, latestFirst: true, roomy: true, cell: (entity) => (entity.source === "environment" ? "In the node's settings" : <Time at={String(entity[changed] ?? "")} missing="–" />) },
  ];
}

function Entities({ kind }: { kind: Kind }) {
  const [opened, setOpened] = useState<Opened>(null);
  const namedBy = kNamedBy[kind.path] ?? "name";
  const list = useList<Listed & Record<string, unknown>>(kind.path, { key: ["policy", kind.path], sort: namedBy });
  const entities = (list.query.data?.data[kind.list] ?? []) as Entity[];
  const inForce = list.query.data?.data.in_force as string[] | undefined;
  const menuOf = (of: Entity) =>
    of.source !== "environment" && (
      <Menu
        of={labelOf(kind, of)}
        items={[
          ...(kind.path === "aliases" ? [{ label: "Compare targets", run: () => setOpened({ action: "compare", of }) }] : []),
          ...(kind.path === "webhooks" ? [{ label: "Send a test event", needs: "operate" as const, run: () => void testWebhook(kind.name(of)) }] : []),
          ...(stateOfPrice(kind, of, inForce) === "replaced" ? [] : [{ label: "Edit…", needs: "write" as const, team: kind.scoped, run: () => setOpened({ action: "edit", of }) }]),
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
        columns={columnsOf(kind, namedBy, entities, inForce)}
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
      {opened?.action === "compare" && opened.of !== null && <AliasTargets alias={kind.name(opened.of)} onClose={close} />}
      {opened?.action === "try" && <GuardrailTrial onClose={close} />}
      {opened?.action === "delete" && opened.of !== null && <DeleteDialog kind={kind} of={opened.of} onClose={close} />}
    </>
  );
}

export default function Policy() {
  const [path] = useParam("kind", "aliases");
  const [limited] = useParam("of", "");
  const kind = kKinds.find((each) => each.path === path) ?? kKinds[1]!;
  return limited !== "" && kind.scoped ? <FindLimit kind={kind} path={limited} /> : <Entities kind={kind} />;
}
