// How the providers do, as all nodes find them together. Pure.
import type { Part } from "../api/everywhere";
import type { GetProviderStatusResponse, ProviderStatus } from "../api/responses.gen";
import type { Tone } from "../components/basics";

const kHealth: Record<string, { tone: Tone; text: string }> = {
  failing: { tone: "bad", text: "Failing" },
  degraded: { tone: "warn", text: "Degraded" },
  healthy: { tone: "ok", text: "Working" },
  idle: { tone: "idle", text: "Idle" },
  disabled: { tone: "idle", text: "Disabled" },
};

export const healthOf = (health: string) => kHealth[health] ?? { tone: "idle" as const, text: "Unknown" };

const kCauses: Record<string, string> = {
  connect_error: "Cannot be reached",
  timeout: "Timing out",
  connection_lost: "Losing connections",
  invalid_response: "Invalid responses",
  server_error: "Server errors",
  model_failed: "Model failing",
  rate_limited: "Rate limited",
  credential_rejected: "Key rejected",
  no_credit: "No credit",
};

export function stateOfProvider({ enabled, cause = "", health = "", discovery_error }: ProviderStatus): { tone: Tone; text: string } {
  if (!enabled) return healthOf("disabled");
  if (cause !== "") return { tone: cause === "rate_limited" ? "warn" : "bad", text: kCauses[cause] ?? "Failing" };
  if (discovery_error !== "" && health !== "failing" && health !== "degraded") return { tone: "warn", text: "No list of models" };
  return healthOf(health);
}

export interface SeenProvider extends ProviderStatus {
  only_on: string; // the names of nodes; "" = it is on all of them
}

// The worst that a node says of each provider counts.
export function seenBy(parts: Part<GetProviderStatusResponse>[]): SeenProvider[] {
  const answered = parts.filter((part) => part.said !== undefined);
  const names = [...new Set(answered.flatMap((part) => part.said!.providers.map((provider) => provider.name)))].sort();
  return names.map((name) => {
    const seen = answered.flatMap((part) => part.said!.providers.filter((each) => each.name === name).map((of) => ({ node: part.node_id, of })));
    return {
      ...seen.reduce((best, each) => (each.of.discovered_models > best.of.discovered_models ? each : best)).of,
      discovery_error: seen.find(({ of }) => of.discovery_error !== "")?.of.discovery_error ?? "",
      answers_after_ms: Math.max(...seen.map(({ of }) => of.answers_after_ms ?? 0)),
      only_on: seen.length === answered.length ? "" : seen.map(({ node }) => node).join(", "),
    };
  });
}
