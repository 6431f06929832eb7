// A plan: its problems, the requests that it affects, and what it does not know.
import type { PlanChangeResponse, PlanEffect, PlannedEntity, PlanTraffic } from "../api/responses.gen";
import { Badge, Sentence, type Tone } from "../components/basics";
import { count, percent, usd } from "../format";
import { useKeyName } from "../keys/name";

const kTypes: Record<string, [Tone, string]> = {
  newly_rejected: ["bad", "newly rejected"],
  loses_guardrail: ["warn", "lose a guardrail"],
  loses_budget: ["warn", "lose a budget"],
  withheld: ["warn", "withheld"],
  newly_allowed: ["info", "newly allowed"],
  gains_guardrail: ["ok", "gain a guardrail"],
  gains_budget: ["ok", "gain a budget"],
};

function EffectRow({ of }: { of: PlanEffect }) {
  const [tone, label] = kTypes[of.type] ?? ["info", of.type];
  const more = of.total_callers - of.callers.length;
  return (
    <li className="wrap-any">
      <Badge tone={tone}>{`${of.estimated ? "About " : ""}${count(of.requests)} ${label}`}</Badge> {of.reason}
      <div className="muted small-text">
        {of.callers.map((caller) => `${caller.auth_key_name}${caller.user_path && ` in ${caller.user_path}`} (${count(caller.requests)})`).join(", ")}
        {more > 0 && ` and ${count(more)} more`}
      </div>
    </li>
  );
}

function Traffic({ of }: { of: PlanTraffic }) {
  if (of.requests === 0) return <p>There were no requests in the last hour.</p>;
  return (
    <>
      <p>
        This affects <strong>{`${count(of.affected)} of ${count(of.requests)} requests`}</strong> of the last hour ({percent(of.affected, of.requests)}).
        {of.repriced > 0 && ` The cost of those that are repriced goes from about ${usd(of.cost_before_usd)} to ${usd(of.cost_after_usd)}.`}
      </p>
      {of.effects.length > 0 && (
        <ul className="card cards">
          {of.effects.map((effect) => (
            <EffectRow key={effect.type + effect.reason} of={effect} />
          ))}
        </ul>
      )}
    </>
  );
}

const kEntitiesShown = 50;

// People know a key by its name. `newKeys`: the ids that the node does not know yet.
function PlannedChange({ of: { kind, name, result }, newKeys }: { of: PlannedEntity; newKeys: string[] }) {
  const id = kind === "AuthKey" ? name : (/^key:([^@]+)/.exec(name)?.[1] ?? "");
  const keyName = useKeyName(newKeys.includes(id) ? "" : id);
  return <li>{`${kind} ${keyName === "" ? name : name.replace(id, () => keyName)} would be ${result}.`}</li>;
}

export function PlannedEntities({ of: { entities } }: { of: PlanChangeResponse }) {
  const newKeys = entities.filter(({ kind, result }) => kind === "AuthKey" && result === "created").map(({ name }) => name);
  return (
    <ul className="plain wrap-any" aria-label="Changed entities">
      {entities.slice(0, kEntitiesShown).map((entity) => (
        <PlannedChange key={entity.kind + entity.name} of={entity} newKeys={newKeys} />
      ))}
      {entities.length > kEntitiesShown && <li>{count(entities.length - kEntitiesShown)} more entities would change.</li>}
    </ul>
  );
}

export function PlanView({ of }: { of: PlanChangeResponse }) {
  const missing = of.missing_requests ?? 0;
  const fields = [...new Set(of.entities.flatMap((entity) => (entity.result === "deleted" ? [] : entity.not_evaluated)))];
  return (
    <section className="fields" aria-label="Effect on traffic">
      {of.problems.map(({ kind, name, message }) => (
        <div key={kind + name + message} className="notice tone-bad" role="alert">
          <div className="wrap-any">
            <strong>{`${kind} ${name}:`}</strong> <Sentence text={message} />
          </div>
        </div>
      ))}
      {of.warnings?.map((warning) => (
        <div key={warning} className="notice tone-warn" role="alert">
          <div className="wrap-any">
            <Sentence text={warning} />
          </div>
        </div>
      ))}
      {missing > 0 && (
        <div className="notice tone-warn" role="alert">
          <div>Up to {count(missing)} requests of the last hour could not be read, so this plan may miss what the change does to them.</div>
        </div>
      )}
      {of.traffic !== null && (missing === 0 || of.traffic.requests > 0) && <Traffic of={of.traffic} />}
      {fields.length + of.unknown.length > 0 && (
        <div className="muted small-text wrap-any">
          {fields.length > 0 && <p>Not evaluated: {fields.join(", ")}</p>}
          {of.unknown.map((text) => (
            <p key={text}>Unknown: {text}</p>
          ))}
        </div>
      )}
    </section>
  );
}
