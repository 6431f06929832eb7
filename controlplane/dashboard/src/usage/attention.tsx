// What needs attention now, as the server reports it, with a link to the page that deals with each fault.
import type { ReactNode } from "react";

import { usePolled, type Refresh } from "../api/hooks";
import { lastHours } from "../api/range";
import type { GetAttentionResponse, Verdict } from "../api/responses.gen";
import { FaultList } from "../cluster/faults";
import { Badge } from "../components/basics";
import { Link } from "../components/shell";
import { VerdictBadge } from "../components/verdict";
import { useTeam } from "../session";
import { requestsOf } from "./behind";

type Target = [label: string, to: string];

const kFailedRequests: Target = ["See requests", requestsOf({}, lastHours(1), "failed")];
const kProviders: Target = ["See providers", "/providers"];
const kBudgets: Target = ["See budgets", "/limits?sort=verdict"];
const kPrices: Target = ["Set a price", "/policy?kind=model-pricing"];
const kSettings: Target = ["See settings", "/settings"];

// All other faults are those of the cluster.
const kTargets: Record<string, Target | null> = {
  requests_failing: kFailedRequests,
  recent_failures: kFailedRequests,
  providers_failing: kProviders,
  providers_degraded: kProviders,
  no_provider: ["Add a provider", "/providers"],
  budget_spent: kBudgets,
  budgets_used_up: kBudgets,
  budgets_rejecting: kBudgets,
  budgets_near_limit: kBudgets,
  budgets_running_out: kBudgets,
  people_over_budget: ["See people", "/people?state=over_budget"],
  models_unpriced: kPrices,
  prices_estimated: kPrices,
  model_retiring: ["See retiring models", "/retiring"],
  policy_warning: ["See the policy", "/policy"],
  settings_warning: kSettings,
  export_behind: kSettings,
  catalog_old: null,
  not_checked: null,
};

function targetOf({ code, subject = "" }: Verdict, isTeam: boolean): Target | null {
  if (code === "provider_outage") return ["See requests", requestsOf({ provider: subject }, lastHours(1), "provider_error")];
  const target = kTargets[code];
  if (target === kPrices && isTeam) return ["See requests", requestsOf({}, lastHours(24))]; // A team sets no prices.
  return target === undefined ? ["See the cluster", "/cluster"] : target;
}

// The first steps deal with a missing provider, and before the first request nothing else means much.
const mattersBeforeUse = ({ code, severity }: Verdict): boolean => code !== "no_provider" && severity !== "info";

// `unused`: the gateway has served nothing yet.
export function Attention({ refresh, unused }: { refresh: Refresh; unused: boolean }): ReactNode {
  const isTeam = useTeam() !== "";
  const query = usePolled<GetAttentionResponse>(["cluster", "attention"], "attention", refresh);
  const linkOf = (fault: Verdict): ReactNode => {
    const target = targetOf(fault, isTeam);
    return target !== null && <Link to={target[1]}>{target[0]}</Link>;
  };

  // An earlier response says nothing about now.
  const now = query.error === null ? query.data?.data : undefined;
  if (unused && query.error === null && !now?.faults.some(mattersBeforeUse)) return null;
  return (
    <section className="card attention" aria-label="Needs attention" aria-busy={query.isPending}>
      <p className="verdict" data-verdict={now?.verdict.code}>
        {now === undefined ? <Badge tone="idle">{query.error === null ? "Checking" : "Not checked"}</Badge> : <VerdictBadge of={now.verdict} />}
        <span className="muted wrap-any">{query.error?.message ?? now?.verdict.reason}</span>
      </p>
      <FaultList faults={now?.faults ?? []} linkOf={linkOf} />
    </section>
  );
}
