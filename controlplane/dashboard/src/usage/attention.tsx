// What needs attention now: failing requests and providers, exhausted budgets, nodes that are down, and models without a price.
import type { ReactNode } from "react";

import { useClusterNodes, useClusterStatus, useNodeStatus, usePolled, type Refresh } from "../api/hooks";
import { lastHours } from "../api/range";
import type { ClusterNode, LimitState, ListLimitsResponse, ListPeopleResponse, ProviderStatus, UsageEntry, UsageGroup } from "../api/responses.gen";
import { providerFaults } from "../cluster/faults";
import { Badge, Sentence, type Tone } from "../components/basics";
import { Link } from "../components/shell";
import { compact, count } from "../format";
import { UndoButton } from "../history/undo";
import { useTeam } from "../session";
import { useProviderHealth, useRequests } from "../traffic/api";
import { stateOfProvider } from "../traffic/health";
import { useUsage } from "./api";
import { requestsOf } from "./behind";
import { runsOutOf, whoseOf } from "./budget";
import { useOutages } from "./outages";

const kNamed = 4;
const kBudgetsRead = 200;
const kLatestRead = 20;
const kFailuresMin = 5;
const kFailedRequests = requestsOf({}, lastHours(1), "failed");

interface Finding {
  tone: Tone;
  label: string;
  names: string[];
  separator?: string;
  to: string;
  action: string;
}

function attemptsOf(provider: ProviderStatus): string {
  const { name, cause = "", attempts = 0, failed_attempts = 0, unreachable_from = [] } = provider;
  const nodes = unreachable_from.length > kNamed ? `${unreachable_from.length} nodes` : unreachable_from.join(", ");
  const facts = [
    cause !== "" && stateOfProvider(provider).text.toLowerCase(),
    failed_attempts > 0 && `${compact(failed_attempts)} of ${compact(attempts)} attempts failed`,
    cause === "" && nodes !== "" && `unreachable from ${nodes}`,
  ].filter(Boolean);
  return facts.length === 0 ? name : `${name} (${facts.join("; ")})`;
}

// A key that was rejected a moment ago has not yet lowered the provider's health.
const isFailing = (provider: ProviderStatus) => provider.health === "failing" || stateOfProvider(provider).tone === "bad";

function findingsOf(providers: ProviderStatus[], limits: LimitState[], nodes: ClusterNode[], models: UsageGroup[], team: boolean): Finding[] {
  const budgets = limits.filter((limit) => limit.unit === "micro_usd");
  const down = nodes.filter((node) => node.status === "failed" || node.status === "suspect" || (node.status === "alive" && node.data_plane === "down" && node.role !== "witness" && node.role !== "guest"));
  const pricing = team ? { to: requestsOf({}, lastHours(24)), action: "See requests" } : { to: "/policy?kind=model-pricing", action: "Set a price" };
  const all: Finding[] = [
    { tone: "bad", label: "Providers failing", names: providers.filter(isFailing).map(attemptsOf), to: "/providers", action: "See providers" },
    { tone: "bad", label: "Nodes down", names: down.map((node) => node.node_id), to: "/cluster", action: "See the cluster" },
    { tone: "bad", label: "Budgets used up", names: budgets.filter(({ state }) => state === "exhausted").map(whoseOf), to: "/limits", action: "See budgets" },
    { tone: "bad", label: "Budgets rejecting requests", names: budgets.filter(({ state }) => state === "rejecting").map(whoseOf), to: "/limits", action: "See budgets" },
    { tone: "warn", label: "Providers degraded", names: providers.filter((each) => each.health === "degraded" && !isFailing(each)).map(attemptsOf), to: "/providers", action: "See providers" },
    { tone: "warn", label: "Budgets nearly used up", names: budgets.filter(({ state }) => state === "near_limit").map((limit) => `${whoseOf(limit)} (${Math.floor(100 * limit.used)}%)`), to: "/limits", action: "See budgets" },
    { tone: "warn", label: "Budgets running out", names: budgets.filter((limit) => limit.exhausted_at && limit.state === "ok").map((limit) => `${whoseOf(limit)} (${runsOutOf(limit)})`), to: "/limits", action: "See budgets" },
    {
      tone: "warn",
      label: "Models without a price",
      names: models.filter(({ unpriced }) => unpriced > 0).map(({ values, unpriced }) => `${values.join("/")} (${compact(unpriced)} ${unpriced === 1 ? "request" : "requests"})`),
      ...pricing,
    },
    // A model with a price has a few estimates too, for requests whose clients have left.
    { tone: "warn", label: "Estimated prices", names: models.filter(({ estimated = 0, requests, errors }) => estimated > 0 && 2 * estimated >= requests - errors).map(({ values }) => values.join("/")), ...pricing },
  ];
  return all.filter(({ names }) => names.length > 0);
}

// No alarm covers sparse failures without a change, or what a team sees.
function recentFailures(latest: UsageEntry[]): Finding[] {
  const failed = latest.filter(({ status, outcome }) => status >= 400 && outcome !== "cancelled");
  if (failed.length < Math.max(kFailuresMin, latest.length / 2)) return [];
  const names = [`${failed.length} of the latest ${latest.length} requests failed, the last with: ${failed[0]?.error || `HTTP ${failed[0]?.status}`}`];
  return [{ tone: "warn", label: "Recent failures", names, to: kFailedRequests, action: "See requests" }];
}

// `urgent`: requests are failing.
function Row({ tone, label, children, urgent = false }: { tone: Tone; label: string; children: ReactNode; urgent?: boolean }) {
  return (
    <li className={urgent ? "urgent" : undefined}>
      <span>
        <Badge tone={tone}>{label}</Badge>
      </span>
      {children}
    </li>
  );
}

// `unused`: the gateway has served nothing yet, so the absence of problems says nothing.
export function Attention({ refresh, unused }: { refresh: Refresh; unused: boolean }) {
  const team = useTeam() !== ""; // it may see neither providers nor nodes
  const providers = useProviderHealth(refresh, !team);
  const nodes = useClusterNodes(refresh, !team);
  const cluster = useClusterStatus(refresh, !team);
  const limits = usePolled<ListLimitsResponse>(["limits", "most used"], `limits?search=micro_usd&sort=-used&page_size=${kBudgetsRead}`, refresh);
  // For a whole company this would be the page's most expensive call, and somebody would always be listed.
  const people = usePolled<ListPeopleResponse>(["limits", "people"], `people?state=over_budget&page_size=${kBudgetsRead}`, refresh, team);
  const models = useUsage({ group_by: "provider,model", sort: "-unpriced", page_size: "200" }, lastHours(24), refresh);
  const status = useNodeStatus(refresh, !team);
  const requests = useRequests({ page_size: String(kLatestRead) }, lastHours(0.25), refresh);
  const alarms = status.data?.data.alarms ?? [];
  const { query: outageQuery, outages: all, minutes } = useOutages(refresh);
  const outages = all.filter(({ provider }) => !alarms.some(({ entity }) => entity === `Provider ${provider}`));
  const urgent = alarms.length + outages.length;
  const checks = Object.entries({ requests, outages: outageQuery, budgets: limits, prices: models, ...(team ? { people } : { providers, nodes, cluster, alarms: status }) });
  const unknown = checks.filter(([, query]) => query.error !== null).map(([name]) => name);
  const busy = checks.some(([, query]) => query.isPending);
  const findings = findingsOf(providers.data?.data.providers ?? [], limits.data?.data.limits ?? [], nodes.data?.data.nodes ?? [], models.data?.data.groups ?? [], team);
  const overBudget = people.data?.data.people.map(({ name }) => name) ?? [];
  if (overBudget.length > 0) findings.push({ tone: "warn", label: "People over budget", names: overBudget, to: "/people?state=over_budget", action: "See people" });
  const faults = providerFaults(cluster.data?.data);
  if (faults.length > 0) findings.unshift({ tone: "warn", label: "Provider access", names: faults, separator: "; ", to: "/cluster", action: "See the cluster" });
  if (urgent === 0) findings.unshift(...recentFailures(requests.data?.data.entries ?? []));
  if (!unused && providers.data?.data.providers.every(({ enabled }) => !enabled) === true) {
    findings.push({ tone: "warn", label: "No provider", names: ["No model can be served."], to: "/providers", action: "Add a provider" });
  }
  if (unused && urgent + findings.length + unknown.length === 0) return null;
  return (
    <ul className="card attention" aria-label="Needs attention" aria-busy={busy}>
      {alarms.map(({ entity, message, change_id, undoable }) => (
        <Row key={entity} urgent tone="bad" label="Requests failing">
          <span className="wrap-any">
            <Sentence text={message} />
          </span>
          {undoable ? <UndoButton change={change_id} /> : <Link to={kFailedRequests}>See requests</Link>}
        </Row>
      ))}
      {outages.map(({ provider, teams, to }) => (
        <Row key={provider} urgent tone="bad" label="Provider outage">
          <span className="wrap-any">
            In the last {minutes} minutes, {provider} has failed {teams.slice(0, kNamed).join(", ")}
            {teams.length > kNamed && `, and those of ${count(teams.length - kNamed)} more teams`}.
          </span>
          <Link to={to}>See requests</Link>
        </Row>
      ))}
      {findings.map(({ tone, label, names, separator = ", ", to, action }) => (
        <Row key={label} tone={tone} label={label}>
          <span className="wrap-any">
            {names.slice(0, kNamed).join(separator)}
            {names.length > kNamed && <span className="muted"> and {names.length >= kBudgetsRead ? "many" : count(names.length - kNamed)} more</span>}
          </span>
          <Link to={to}>{action}</Link>
        </Row>
      ))}
      {unknown.length > 0 && (
        <Row tone="idle" label="Not checked">
          <span className="muted">The node did not report on {unknown.join(", ")}.</span>
        </Row>
      )}
      {urgent + findings.length + unknown.length === 0 && (
        <Row tone={busy ? "idle" : "ok"} label={busy ? "Checking" : "All clear"}>
          <span className="muted">{busy ? "" : `Nothing needs attention: ${checks.map(([name]) => name).join(", ")}.`}</span>
        </Row>
      )}
    </ul>
  );
}
