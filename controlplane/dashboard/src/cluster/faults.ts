// What the cluster's status reports about nodes that cannot use a provider as their peers do.
import type { ClusterStatus } from "../api/types";

// "node n2 cannot reach provider openai (dns: …), but n1 can"
const kAboutProvider = /^nodes? .* provider /;

export function providerFaults(status: ClusterStatus | undefined): string[] {
  if (status?.enabled !== true) return [];
  return [...status.reasons, ...(status.warnings ?? [])].filter((text) => kAboutProvider.test(text));
}
