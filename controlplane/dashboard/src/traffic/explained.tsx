// The rules behind one request, as `aurora-ctl explain` shows them.
import type { ExplainResponse } from "../api/responses.gen";
import { count } from "../format";
import { FindingList } from "./findings";

const kUnits: Record<string, string> = { micro_usd: "USD", running: "concurrent requests" };

const amount = (unit: string, value: number) => (unit === "micro_usd" ? (value / 1e6).toFixed(2) : count(value));

export function Rules({ of }: { of: ExplainResponse }) {
  return (
    <>
      {of.targets.length > 0 && (
        <section aria-label="Where it goes">
          <h3>Where it goes</h3>
          <ol className="events">
            {of.targets.map((target, i) => (
              <li key={i}>
                <span>
                  <strong>
                    {target.provider}/{target.model}
                  </strong>{" "}
                  {target.place === 0 ? "is left out" : ""}
                </span>
                <span className="muted small-text">{target.reason}</span>
              </li>
            ))}
          </ol>
        </section>
      )}
      {of.limits.length > 0 && (
        <section aria-label="Limits">
          <h3>Limits</h3>
          <ul className="events">
            {of.limits.map((limit, i) => (
              <li key={i}>
                <span>
                  {amount(limit.unit, limit.left)} of {amount(limit.unit, limit.max)} {kUnits[limit.unit] ?? limit.unit} left
                  {limit.window === "" ? "" : limit.window === "total" ? " in total" : ` this ${limit.window}`}
                </span>
                <span className="muted small-text">{limit.scope}</span>
              </li>
            ))}
          </ul>
        </section>
      )}
      <p className="muted small-text">
        {of.alias_rule && `The alias ${of.alias} uses its ${of.alias_rule}. `}
        {of.workflow === "" ? "No workflow applies." : `Workflow ${of.workflow}.`} {of.guardrails.length === 0 ? "No guardrail applies." : `Guardrails: ${of.guardrails.join(", ")}.`}
      </p>
      <FindingList of={of.findings} />
    </>
  );
}
