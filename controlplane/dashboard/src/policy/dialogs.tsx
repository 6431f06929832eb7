// Dialogs that write and delete an entity. They show the warnings of the answer, and which nodes enforce the change.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent } from "react";

import { ApiError, type Answer } from "../api/client";
import { parseJson } from "../api/json";
import type { Written } from "../api/types";
import { writeIfAbsent, writeIfUnchanged } from "../api/unchanged";
import { Dialog, Field, Trouble } from "../components/basics";
import { Actions, Done } from "../keys/result";
import { PreviewButton, writeReviewed, type ReviewedRequest } from "../plans/review";
import { Dependents, useDependents } from "./dependents";
import { checkRenamedHeaders, complete, draftOf, withMarkedHeaders } from "./edits";
import { EntityForm } from "./form";
import { InFileNotice, namedInFiles } from "./infile";
import { addOf, labelOf, type Entity, type Kind } from "./kinds";
import { editable, isSame, labelsOf } from "./rules";

const kWait = "wait=all&timeout_ms=3000";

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

const pathOf = (kind: Kind, entity: Entity) => `${kind.path}/${encodeURIComponent(kind.name(entity))}`;

const sameScope = (a: Entity, b: Entity) => ["provider", "model", "user_path"].every((field) => (a[field] ?? "") === (b[field] ?? ""));

const kScopeTaken = "This provider, model and user path already have a workflow, so nothing was saved. Edit that one.";

const createWorkflow = (request: ReviewedRequest): Promise<Answer<Written>> =>
  writeReviewed<Written>(request).catch((error: ApiError) => Promise.reject(error.code === "already_exists" ? new ApiError(error.status, error.code, kScopeTaken, error.node) : error));

// `of`: what the form began with; null for a new entity.
export function save(kind: Kind, made: Entity, of: Entity | null, preview = false): Promise<Answer<Written>> {
  if (kind.versions !== true) {
    const request = { method: "PUT", path: `${pathOf(kind, made)}?${kWait}`, body: made, preview };
    return of !== null && kind.name(of) === kind.name(made) ? writeIfUnchanged(pathOf(kind, of), of, request) : writeIfAbsent(request);
  }
  // Saving an earlier version of a workflow activates it again, and a price only ever gains versions.
  const body = of !== null && isSame(made, draftOf(kind, of)) ? editable(kind.message, of) : made;
  if (kind.path !== "workflows") return writeReviewed<Written>({ method: "POST", path: `${kind.path}?${kWait}`, body, preview });
  if (of === null || !sameScope(of, made)) return createWorkflow({ method: "POST", path: `workflows?${kWait}`, body, preview });
  const request = { method: "PUT", path: `workflows/${encodeURIComponent(String(of.scope))}?${kWait}`, body, preview };
  return of.active === true ? writeIfUnchanged(pathOf(kind, of), of, request) : writeReviewed<Written>(request);
}

export function useWrite<T>(kind: Kind, write: (input: T) => Promise<Answer<Written>>) {
  const queries = useQueryClient();
  return useMutation<Answer<Written>, ApiError, T>({
    mutationFn: write,
    gcTime: 0,
    onSettled: () =>
      Promise.all([["policy", kind.path], ["node", "status"], ["providers"], ["limits"], ["teams"], ["people"], ["keys"]].map((queryKey) => queries.invalidateQueries({ queryKey }))),
  });
}

export function EditDialog({ kind, of, onClose }: { kind: Kind; of: Entity | null; onClose: () => void }) {
  const [entity, setEntity] = useState<Entity>(() => draftOf(kind, of ?? kind.sample));
  const [text, setText] = useState<string | null>(null); // null: the form is shown
  const [mistake, setMistake] = useState<ApiError | null>(null);
  const run = useWrite(kind, async (preview: boolean) => save(kind, complete(kind, text === null ? entity : parse(text), of), of, preview));
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run.mutate(false);
  };
  const change = () => {
    run.reset();
    setMistake(null);
    try {
      if (text === null) {
        checkRenamedHeaders(entity); // JSON does not show that a row was renamed.
        setText(JSON.stringify(entity, null, 2));
        return;
      }
      setEntity(withMarkedHeaders(parse(text)));
      setText(null);
    } catch (error) {
      setMistake(error as ApiError);
    }
  };
  const error = run.error ?? mistake;
  return (
    <Dialog title={of === null ? addOf(kind).replace("…", "") : `Edit ${labelOf(kind, of)}`} onClose={onClose} sticky={run.isPending}>
      {run.isSuccess ? (
        <Done written={run.data.data} changes={run.data.changes} onClose={onClose} />
      ) : (
        <form className="fields" onSubmit={submit}>
          {of !== null && <InFileNotice {...namedInFiles(kind, of)} />}
          {text === null ? (
            <EntityForm message={kind.message} entity={entity} isNew={of === null} onChange={setEntity} />
          ) : (
            <Field label="JSON" hint={kind.about}>
              {(id, hint) => (
                <textarea
                  id={id}
                  aria-describedby={hint}
                  className="mono"
                  rows={14}
                  value={text}
                  onChange={(event) => setText(event.target.value)}
                  spellCheck={false}
                  autoComplete="off"
                />
              )}
            </Field>
          )}
          {error !== null && <Trouble error={error} labels={text === null ? labelsOf(kind.message, entity) : undefined} />}
          <Actions onClose={onClose} busy={run.isPending} action="Save">
            <button type="button" className="ghost" onClick={change}>
              {text === null ? "Edit as JSON" : "Back to the form"}
            </button>
            <PreviewButton busy={run.isPending} onClick={() => run.mutate(true)} />
          </Actions>
        </form>
      )}
    </Dialog>
  );
}

export function DeleteDialog({ kind, of, onClose }: { kind: Kind; of: Entity; onClose: () => void }) {
  const [disablesKeys, setDisablesKeys] = useState(false);
  const run = useWrite(kind, () => writeIfUnchanged<Written>(pathOf(kind, of), of, { method: "DELETE", path: `${pathOf(kind, of)}?${kWait}${disablesKeys ? "&disable_keys=true" : ""}` }));
  const dependents = useDependents(kind, kind.name(of));
  return (
    <Dialog title={`Delete ${labelOf(kind, of)}?`} onClose={onClose} sticky={run.isPending}>
      {run.isSuccess ? (
        <Done written={run.data.data} changes={run.data.changes} what={`Deleted ${labelOf(kind, of)}`} onClose={onClose} />
      ) : (
        <form
          className="fields"
          onSubmit={(event) => {
            event.preventDefault();
            run.mutate(undefined);
          }}
        >
          <p>It stops applying to requests on all nodes.</p>
          <InFileNotice {...namedInFiles(kind, of)} />
          <Dependents of={dependents} />
          {kind.path === "teams" && (
            <label className="check">
              <input type="checkbox" checked={disablesKeys} onChange={({ target }) => setDisablesKeys(target.checked)} />
              Disable its keys. A team with working keys cannot be deleted otherwise
            </label>
          )}
          {run.error !== null && <Trouble error={run.error} />}
          <Actions onClose={onClose} busy={run.isPending || dependents.isLoading} action="Delete" danger />
        </form>
      )}
    </Dialog>
  );
}
