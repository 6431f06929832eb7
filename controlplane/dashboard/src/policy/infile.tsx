// Marks the entities that the `policy` of a settings file describes, and says before an edit what that means.
import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";

import { get, type Answer, type ApiError } from "../api/client";
import type { ListSettingsFileEntitiesResponse, SettingsFileEntity } from "../api/responses.gen";
import { Chip } from "../components/basics";
import { nameInFiles, type Entity, type Kind } from "./kinds";

// A file names a workflow by its scope, and so describes only the active version.
export function namedInFiles(kind: Kind, entity: Entity): SettingsFileEntity {
  const isActiveWorkflow = kind.path === "workflows" && entity.active === true;
  return { kind: nameInFiles(kind), name: isActiveWorkflow ? String(entity.scope) : kind.name(entity) };
}

const keyOf = ({ kind, name }: SettingsFileEntity): string => `${kind} ${name}`;

async function readNames(signal: AbortSignal): Promise<Set<string>> {
  const response: Answer<ListSettingsFileEntitiesResponse> = await get<ListSettingsFileEntitiesResponse>("settings-file", signal);
  return new Set(response.data.entities.map(keyOf));
}

// All rows of a page share one request.
function useIsInFile(entity: SettingsFileEntity): boolean {
  const names = useQuery<Set<string>, ApiError>({
    queryKey: ["settings-file"],
    queryFn: ({ signal }) => readNames(signal),
    staleTime: 10_000,
    retry: false,
    refetchInterval: false,
  });
  return names.data?.has(keyOf(entity)) ?? false;
}

export function InFileMark(entity: SettingsFileEntity): ReactNode {
  return useIsInFile(entity) && <Chip title="The settings file of a node describes it">In file</Chip>;
}

export function InFileNotice(entity: SettingsFileEntity): ReactNode {
  return (
    useIsInFile(entity) && (
      <div className="notice" role="note">
        <div>
          <strong>The settings file describes this.</strong> A change here survives reloads and restarts until the same
          field is edited in the file. Make it in the file too, because <code>aurora-ctl apply -f</code> restores what
          the file says.
        </div>
      </div>
    )
  );
}
