// Leads from the budget or limit of a path to the entity that sets it: the path's own, or else the default of its parent.
import { useEffect, type ReactNode } from "react";

import { usePolled } from "../api/hooks";
import { Skeleton, Trouble } from "../components/basics";
import { kBase, navigate } from "../router";
import { queryOf } from "../traffic/api";
import type { Entity, Kind } from "./kinds";

export const settingsOf = (kind: string, path: string): string => `/policy?${queryOf({ kind, of: path })}`;

export function FindLimit({ kind, path }: { kind: Kind; path: string }): ReactNode {
  const own = `path:${path}`;
  // In this order the path's own scope comes before those that only begin with it.
  const found = usePolled<Record<string, Entity[]>>(["policy", kind.path, "of", path], `${kind.path}?${queryOf({ search: own, sort: "scope", page_size: "1" })}`, null);
  const hasOwn = found.isFetching ? undefined : found.data?.data[kind.list]?.some(({ scope }) => scope === own);
  useEffect(() => {
    if (hasOwn === undefined) return;
    const q = hasOwn ? own : own.replace(/[^/]*$/, "*");
    navigate(`${kBase}/policy?${queryOf({ kind: kind.path, q })}`, true);
  }, [hasOwn, kind, own]);
  return found.error === null ? <Skeleton label="Loading" rows={6} /> : <Trouble error={found.error} retry={() => void found.refetch()} />;
}
