// The names that a request can ask for: aliases, and the models of the providers in use.
import { useQuery } from "@tanstack/react-query";

import { get, type Answer, type ApiError } from "../api/client";
import { usePolicy } from "../api/hooks";
import type { GetProviderStatusResponse } from "../api/responses.gen";
import { useSession } from "../session";

export const kModelNames = "model-names";

export function useModelNames(): string[] {
  const { state } = useSession();
  const aliases = usePolicy("aliases");
  const providers = useQuery<Answer<GetProviderStatusResponse>, ApiError>({
    queryKey: ["providers", "models"],
    queryFn: ({ signal }) => get<GetProviderStatusResponse>("providers/status?models=true", signal),
    staleTime: 60_000,
    enabled: state.kind === "in" && state.role !== "team", // a team may not read the providers; it types the names
  });
  return [
    ...((aliases.data?.data.aliases ?? []) as { name: string }[]).map((alias) => alias.name),
    ...(providers.data?.data.providers ?? []).flatMap((provider) => (provider.models ?? []).map((model) => `${provider.name}/${model}`)),
  ];
}

// For the `list` of inputs.
export function ModelNames() {
  return (
    <datalist id={kModelNames}>
      {useModelNames().map((name) => (
        <option key={name} value={name} />
      ))}
    </datalist>
  );
}
