// The name of a key of which only the id is known.
import { useQuery } from "@tanstack/react-query";

import { get, type Answer, type ApiError } from "../api/client";
import type { AuthKey } from "../api/types";

export function useKeyName(id: string): string {
  const key = useQuery<Answer<AuthKey>, ApiError>({
    queryKey: ["keys", "name", id],
    queryFn: ({ signal }) => get<AuthKey>(`auth-keys/${encodeURIComponent(id)}`, signal),
    enabled: id !== "",
    staleTime: 60_000,
  });
  return key.data?.data.name || id;
}

export const KeyName = ({ id }: { id: string }) => <>{useKeyName(id)}</>;
