// One rehearsed outage: what the nodes do, the requests that fail or move, and what is not known.
import type { Outage, OutageFinding, OutageNodes } from "../api/responses.gen";
import { Badge } from "../components/basics";
import { Link } from "../components/shell";
import { VerdictBadge } from "../components/verdict";
import { count, usd } from "../format";
import { queryOf } from "../traffic/api";

export const nameOf = ({ kind, name, similar }: Outage): string => `${kind} ${name}${similar > 0 ? ` (one of ${count(similar + 1)} leaves)` : ""}`;
export const costChange = (dollars: number): string => (dollars === 0 ? "none" : `${dollars < 0 ? "−" : "+"}${usd(Math.abs(dollars))}`);

export function Unknown({ texts }: { texts: string[] }) {
  return (
    <div className="muted small-text wrap-any">
      {texts.map((text) => (
        <p key={text}>Unknown: {text}</p>
      ))}
    </div>
  );
}

function NodesView({ of }: { of: OutageNodes }) {
  const until = of.limits_seconds < 0 ? "until the nodes return or are removed" : `for ${count(of.limits_seconds)} s`;
  return (
    <div className={`notice${of.remedy === "" ? "" : " tone-bad"}`}>
      <div className="wrap-any">
        <p>Nodes: {of.summary}.</p>
        {of.serving > 0 && <p>{of.limits_percent < 100 ? `Each rate limit, and what is left of each budget, shrinks to ${of.limits_percent}% ${until}.` : "No limit shrinks."}</p>}
        {of.serving > 0 && of.interrupted_requests > 0 && <p>About {of.interrupted_requests} running requests would be cut.</p>}
        {of.remedy !== "" && <p>Remedy: {of.remedy}.</p>}
      </div>
    </div>
  );
}

function FindingRow({ of }: { of: OutageFinding }) {
  const rerouted = of.type === "rerouted";
  const moreTeams = of.total_teams - of.teams.length;
  const moreKeys = of.total_callers - of.callers.length;
  return (
    <li className="wrap-any" data-finding={of.type}>
      <Badge tone={rerouted ? "info" : "bad"}>{rerouted ? `${count(of.requests)} rerouted` : `${of.estimated ? "About " : ""}${count(of.requests)} fail`}</Badge>{" "}
      {of.alias !== "" && <strong>{of.alias}: </strong>}
      {of.type === "no_node" ? "no node takes them" : of.reason}
      {of.extra_cost_usd !== 0 && ` (${costChange(of.extra_cost_usd)})`}
      <div className="muted small-text">
        Teams:{" "}
        {of.teams.map(({ team, requests, extra_cost_usd }, i) => (
          <span key={team}>
            {i > 0 && ", "}
            {team === "" ? "none" : <Link to={`/requests?${queryOf({ path: team, range: "24h" })}`}>{team}</Link>} ({count(requests)}
            {extra_cost_usd !== 0 && `, ${costChange(extra_cost_usd)}`})
          </span>
        ))}
        {moreTeams > 0 && ` and ${count(moreTeams)} more`}
      </div>
      {(of.type === "not_allowed" || of.type === "limit") && (
        <div className="muted small-text">
          Keys: {of.callers.map((caller) => `${caller.auth_key_name} (${count(caller.requests)})`).join(", ")}
          {moreKeys > 0 && ` and ${count(moreKeys)} more`}
        </div>
      )}
      {of.remedy !== "" && of.type !== "no_node" && <div>Remedy: {of.remedy}.</div>}
    </li>
  );
}

export function OutageView({ of }: { of: Outage }) {
  const more = of.total_findings - of.findings.length;
  return (
    <section className="fields" aria-label="Effect on traffic">
      <p>
        <VerdictBadge of={of.verdict} /> {of.verdict?.reason}
        {of.extra_cost_usd !== 0 && ` Their extra cost is about ${costChange(of.extra_cost_usd)}${of.lost_cache_usd > 0 ? `, with ${usd(of.lost_cache_usd)} for lost prompt caches` : ""}.`}
        {of.extra_cost_without_caches_usd > of.extra_cost_usd && ` If their new targets cache nothing, it is ${costChange(of.extra_cost_without_caches_usd)}.`}
      </p>
      {of.nodes !== null && <NodesView of={of.nodes} />}
      {of.findings.length > 0 && (
        <ul className="card cards">
          {of.findings.map((finding) => (
            <FindingRow key={finding.type + finding.alias + finding.reason + finding.remedy} of={finding} />
          ))}
        </ul>
      )}
      {more > 0 && <p>There are {count(more)} smaller findings.</p>}
      <Unknown texts={of.unknown} />
    </section>
  );
}
