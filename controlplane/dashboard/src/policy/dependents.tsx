// The entities that use the one that is about to be deleted.
import { useQuery } from "@tanstack/react-query";

import { get, type Answer, type ApiError } from "../api/client";
import type { ListDependentsResponse } from "../api/responses.gen";
import type { Kind } from "./kinds";

const kShown = 20;
const kUsable: Record<string, string> = { providers: "Provider", models: "Model", aliases: "Alias", guardrails: "Guardrail" };

export function useDependents(kind: Kind, name: string) {
  const usable = kUsable[kind.path];
  return useQuery<Answer<ListDependentsResponse>, ApiError>({
    queryKey: ["dependents", usable, name],
    queryFn: ({ signal }) => get<ListDependentsResponse>(`dependents?kind=${usable}&name=${encodeURIComponent(name)}`, signal),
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
