// The entities that use the one that is about to be deleted.
import { useQuery } from "@tanstack/react-query";

import { get, type Answer, type ApiError } from "../api/client";
import type { Kind } from "./kinds";

interface Listed {
  dependents: { kind: string; name: string; field: string }[];
}

const kShown = 20;
const kUsable: Record<string, string> = { providers: "Provider", models: "Model", aliases: "Alias", guardrails: "Guardrail" };

export function useDependents(kind: Kind, name: string) {
  const usable = kUsable[kind.path];
  return useQuery<Answer<Listed>, ApiError>({
    queryKey: ["dependents", usable, name],
    queryFn: ({ signal }) => get<Listed>(`dependents?kind=${usable}&name=${encodeURIComponent(name)}`, signal),
    enabled: usable !== undefined,
    gcTime: 0,
    retry: false,
    refetchInterval: false,
  });
}

export function Dependents({ of }: { of: ReturnType<typeof useDependents> }) {
  if (of.error !== null) return <p className="muted">It is not known whether anything uses it: {of.error.message}</p>;
  const all = of.data?.data.dependents ?? [];
  if (all.length === 0) return null;
  return (
    <div className="notice" role="alert">
      <div>
        <strong>It is in use.</strong> These refer to it, and may stop working:
        <ul className="small-text">
          {all.slice(0, kShown).map((each, index) => (
            <li key={index} className="wrap-any">
              {each.kind} <span className="mono">{each.name}</span>
            </li>
          ))}
          {all.length > kShown && <li>and {all.length - kShown} more</li>}
        </ul>
      </div>
    </div>
  );
}
