// How the providers do, as all nodes find them together. Pure.
import type { Part } from "../api/everywhere";
import type { Tone } from "../components/basics";
import type { ProviderState } from "./api";

const kHealth: Record<string, { tone: Tone; text: string }> = {
  failing: { tone: "bad", text: "Failing" },
  degraded: { tone: "warn", text: "Degraded" },
  healthy: { tone: "ok", text: "Working" },
  idle: { tone: "idle", text: "Idle" },
  disabled: { tone: "idle", text: "Disabled" },
};

export const healthOf = (health: string) => kHealth[health] ?? { tone: "idle" as const, text: "Unknown" };

export interface SeenProvider extends ProviderState {
  unreached_from: string; // "" | "all" | the names of nodes
  only_on: string; // the names of nodes; "" = it is on all of them
}

type Key = NonNullable<ProviderState["keys"]>[number];

function longestRests(keys: Key[]): Key[] {
  const out = new Map<string, Key>();
  for (const key of keys) {
    if (key.rests_ms >= (out.get(key.id)?.rests_ms ?? 0)) out.set(key.id, key);
  }
  return [...out.values()];
}

// The worst that a node says of each provider counts.
export function seenBy(parts: Part<{ providers: ProviderState[] }>[]): SeenProvider[] {
  const answered = parts.filter((part) => part.said !== undefined);
  const names = [...new Set(answered.flatMap((part) => part.said!.providers.map((provider) => provider.name)))].sort();
  return names.map((name) => {
    const seen = answered.flatMap((part) => part.said!.providers.filter((each) => each.name === name).map((of) => ({ node: part.node_id, of })));
    const open = seen.filter(({ of }) => of.circuit === "open").map(({ node }) => node);
    return {
      ...seen.reduce((best, each) => (each.of.discovered_models > best.of.discovered_models ? each : best)).of,
      discovery_error: seen.find(({ of }) => of.discovery_error !== "")?.of.discovery_error ?? "",
      failing_models: [...new Set(seen.flatMap(({ of }) => of.failing_models ?? []))],
      keys: longestRests(seen.flatMap(({ of }) => of.keys ?? [])),
      answers_after_ms: Math.max(...seen.map(({ of }) => of.answers_after_ms ?? 0)),
      unreached_from: open.length === 0 ? "" : open.length === seen.length ? "all" : open.join(", "),
      only_on: seen.length === answered.length ? "" : seen.map(({ node }) => node).join(", "),
    };
  });
}
