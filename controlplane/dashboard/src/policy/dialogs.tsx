// Dialogs that write and delete an entity.
import { useQuery } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";

import { ApiError, get } from "../api/client";
import { parseJson } from "../api/json";
import { Field } from "../components/basics";
import { FormDialog } from "../forms/dialog";
import { saving } from "../forms/edits";
import { Dependents, useDependents } from "./dependents";
import { checkRenamedHeaders, complete, draftOf, editOf, withMarkedHeaders } from "./edits";
import { EntityForm } from "./form";
import { InFileNotice, namedInFiles } from "./infile";
import { addOf, labelOf, type Entity, type Kind } from "./kinds";
import { isSame, labelsOf } from "./rules";

function parse(text: string): Entity {
  let value: unknown;
  try {
    value = parseJson(text);
  } catch (error) {
    throw new ApiError(400, "not_json", `This is not JSON: ${(error as Error).message}`, "");
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new ApiError(400, "not_json", "This is not a JSON object.", "");
  }
  return value as Entity;
}

const asText = (entity: Entity): string => JSON.stringify(entity, null, 2);
const hasSameScope = (a: Entity, b: Entity): boolean => ["provider", "model", "user_path"].every((field) => (a[field] ?? "") === (b[field] ?? ""));

// Saving an earlier version of a workflow replaces the one that is active when the form opens. Null: there is none.
function useActiveWorkflow(of: Entity | null): { isNeeded: boolean; isLoading: boolean; active: Entity | null } {
  const isNeeded = of?.active === false;
  const { data = null, isLoading } = useQuery({
    queryKey: ["active-workflow", of?.scope],
    queryFn: async () => (await get<Entity>(`workflows/${encodeURIComponent(String(of?.scope))}`).catch(() => null))?.data ?? null,
    enabled: isNeeded,
    staleTime: "static",
    gcTime: 0,
  });
  return { isNeeded, isLoading, active: data };
}

export function EditDialog({ kind, of, onClose }: { kind: Kind; of: Entity | null; onClose: () => void }): ReactNode {
  const [first] = useState<Entity>(() => draftOf(kind, of ?? kind.sample));
  const [entity, setEntity] = useState(first);
  const [text, setText] = useState<string | null>(null); // null: the form is shown
  const [mistake, setMistake] = useState<ApiError | null>(null);
  const workflow = useActiveWorkflow(of);

  const request = () => {
    setMistake(null);
    const made = complete(kind, text === null ? entity : parse(text), of);
    const isReactivated = workflow.isNeeded && of !== null && hasSameScope(of, made);
    return saving([editOf(kind, isReactivated ? workflow.active : of, made)]);
  };
  const switchEditor = (): void => {
    setMistake(null);
    try {
      if (text === null) {
        checkRenamedHeaders(entity); // JSON does not show that a row was renamed.
        setText(asText(entity));
        return;
      }
      setEntity(withMarkedHeaders(parse(text)));
      setText(null);
    } catch (error) {
      setMistake(error as ApiError);
    }
  };

  return (
    <FormDialog
      title={of === null ? addOf(kind).replace("…", "") : `Edit ${labelOf(kind, of)}`}
      action="Save"
      request={request}
      done="Saved"
      onClose={onClose}
      previewable
      undoable
      disabled={workflow.isLoading}
      edited={text === null ? !isSame(entity, first) : text !== asText(first)}
      labels={text === null ? labelsOf(kind.message, entity) : undefined}
      error={mistake}
      buttons={
        <button type="button" className="ghost" onClick={switchEditor}>
          {text === null ? "Edit as JSON" : "Back to the form"}
        </button>
      }
    >
      {of !== null && <InFileNotice {...namedInFiles(kind, of)} />}
      {workflow.active !== null && <p className="wrap-any">This is an earlier version. Saving it replaces the active one, {labelOf(kind, workflow.active)}.</p>}
      {text === null ? (
        <EntityForm message={kind.message} entity={entity} onChange={setEntity} />
      ) : (
        <Field label="JSON" hint={kind.about}>
          {(id, hint) => <textarea id={id} aria-describedby={hint} className="mono" rows={14} value={text} onChange={(event) => setText(event.target.value)} spellCheck={false} autoComplete="off" />}
        </Field>
      )}
    </FormDialog>
  );
}

export function DeleteDialog({ kind, of, onClose }: { kind: Kind; of: Entity; onClose: () => void }): ReactNode {
  const dependents = useDependents(kind, kind.name(of));
  return (
    <FormDialog
      title={`Delete ${labelOf(kind, of)}?`}
      action="Delete"
      request={(form) => saving([editOf(kind, of, null)], { disable_keys: form.has("disable_keys") })}
      done={`Deleted ${labelOf(kind, of)}`}
      onClose={onClose}
      undoable
      danger
      disabled={dependents.isLoading}
      edited={false}
    >
      <p>It stops applying to requests on all nodes.</p>
      <InFileNotice {...namedInFiles(kind, of)} />
      <Dependents of={dependents} />
      {kind.path === "teams" && (
        <label className="check">
          <input type="checkbox" name="disable_keys" />
          Disable its keys. A team with working keys cannot be deleted otherwise
        </label>
      )}
    </FormDialog>
  );
}
