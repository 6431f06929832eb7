// The policy as a file: taken from the nodes, compared with them, applied to them.
import { useMutation } from "@tanstack/react-query";
import { useState, type ChangeEvent } from "react";

import { ApiError, call, type Answer } from "../api/client";
import type { ImportLiteLlmResponse, PlanChangeResponse } from "../api/responses.gen";
import type { Applied, ApplyResult } from "../api/types";
import { ActionButton } from "../components/action";
import { Badge, Field, Trouble, type Tone } from "../components/basics";
import { ChangedFields } from "../components/changed";
import { useQuestionOnLeaving } from "../components/leaving";
import { PageHead } from "../components/shell";
import { kWait } from "../forms/edits";
import { useWrite } from "../forms/write";
import { UndoButton } from "../history/undo";
import { PropagationResult, Warnings } from "../keys/written";
import { kAdminPath } from "../paths";
import { planOf } from "../plans/api";
import { PlanView } from "../plans/view";
import { kFileKinds } from "../policy/kinds";
import { isSame } from "../policy/rules";
import { ChangeTabs } from "../traffic/tabs";
import { queryOf } from "../traffic/api";

const kTones: Record<string, Tone> = { created: "ok", changed: "info", deleted: "bad", disabled: "warn" };
const kOfLiteLlm = /^[\s{]*"?model_list"?\s*:/m;
const kSample = "kind: Alias\nname: chat\nspec:\n  targets:\n    - model: openai/gpt-4o\n";

// Editors on Windows write UTF-16. Other encodings are refused, because a guess could change a name.
async function textOf(file: File): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const [first, second] = [bytes[0] ?? 1, bytes[1] ?? 1];
  const wide = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  const wideBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  try {
    return new TextDecoder(wide ? "utf-16le" : wideBig ? "utf-16be" : "utf-8", { fatal: true }).decode(bytes);
  } catch {
    throw new ApiError(400, "encoding", `${file.name} is not UTF-8. Save it as UTF-8 and choose it again.`, "");
  }
}

function Differences({ of }: { of: Applied[] }) {
  const rows = of.filter((document) => document.result !== "unchanged" || document.adopted);
  if (rows.length === 0) {
    return (
      <p role="status">
        <Badge tone="ok">{of.length === 1 ? "No changes" : `All ${of.length} are unchanged`}</Badge>
      </p>
    );
  }
  return (
    <ul className="card cards" aria-label="Differences">
      {rows.map((document) => (
        <li key={`${document.kind} ${document.name}`}>
          <div className="card-top">
            <strong className="wrap-any">
              {document.kind} {document.name}
            </strong>
            <Badge tone={kTones[document.result] ?? "info"}>{document.adopted ? `${document.result}, adopted` : document.result}</Badge>
          </div>
          <ChangedFields of={document.changes} />
        </li>
      ))}
    </ul>
  );
}

// What of another gateway's configuration has no place here.
function Notes({ of }: { of: ImportLiteLlmResponse["summary"] }) {
  return (
    <div className="notice" role="status">
      <div>
        <strong>This is the file for Aurora.</strong> Put the key itself in place of each <code>env:</code>.{of.length > 0 && " Differences from LiteLLM:"}
        <ul className="small-text">
          {of.map((note) => (
            <li key={note.field + note.text}>
              {note.severity === "protection" && <strong>Lost protection. </strong>}
              {note.line > 0 && `Line ${note.line}: `}
              <span className="mono">{note.field}</span>: {note.text}
            </li>
          ))}
        </ul>
      </div>
    </div>
  );
}

interface Compared {
  documents: Applied[];
  plan?: PlanChangeResponse;
}

// What an apply would replace or delete.
const replacedIn = (documents: Applied[]): unknown[] => documents.map(({ result, before }) => [result, before]);

function Apply() {
  const [text, setText] = useState("");
  const [owner, setOwner] = useState("");
  const [prune, setPrune] = useState(false);
  const read = useMutation<string, ApiError, File>({ mutationFn: textOf, onSuccess: (read) => change(() => setText(read)) });
  const pathOf = (dry: boolean): string => `apply?${queryOf({ dry_run: String(dry), owner, prune: prune ? "true" : "" })}&${kWait}`;
  const compare = useMutation<Compared, ApiError>({
    mutationFn: async () => {
      const request = { method: "POST", path: pathOf(true), body: text };
      return { documents: (await call<ApplyResult>("POST", request.path, text)).data.documents, plan: await planOf(request).catch(() => undefined) };
    },
  });
  const apply = useWrite<ApplyResult, Applied[]>({
    // A file has no conditions, so it is compared once more.
    request: async (seen) => {
      const { documents } = await compare.mutateAsync();
      if (!isSame(replacedIn(documents), replacedIn(seen))) throw new ApiError(412, "precondition_failed", "The policy has changed since you compared it, so nothing was written. Check the differences, and apply the file again.", "");
      return { method: "POST", path: pathOf(false), body: text };
    },
  });
  useQuestionOnLeaving(() => (text.trim() === "" || apply.isSuccess ? undefined : "Discard the text? It is not applied."));
  const convert = useMutation<Answer<ImportLiteLlmResponse>, ApiError>({
    mutationFn: () => call<ImportLiteLlmResponse>("POST", "import/litellm", text),
    onSuccess: ({ data }) => change(() => setText(data.file)),
    gcTime: 0,
  });
  const applied = apply.data?.data;
  const compared = applied === undefined ? compare.data : undefined;
  const documents = (applied ?? compared)?.documents;
  const error = compare.error ?? apply.error;
  const isBusy = compare.isPending || apply.isPending;
  // What was compared is no longer what would be applied.
  const change = (set: () => void) => {
    set();
    compare.reset();
    apply.reset();
  };
  const compareAgain = () => {
    apply.reset();
    compare.mutate();
  };
  const choose = (event: ChangeEvent<HTMLInputElement>) => {
    const file = event.target.files?.[0];
    if (file !== undefined) read.mutate(file);
    event.target.value = "";
  };
  const warnings = documents?.flatMap((document) => document.warnings.map((warning) => `${document.kind} ${document.name}: ${warning}`)) ?? [];
  return (
    <section className="card padded fields" aria-labelledby="apply">
      <div>
        <h2 id="apply">Apply a file</h2>
        <p className="muted">In YAML or JSON. All of it is written, or nothing. A provider without credentials keeps the stored ones.</p>
      </div>
      <Field label="File">{(id) => <input id={id} type="file" accept=".yaml,.yml,.json,.txt" onChange={choose} />}</Field>
      <Field label="Text">
        {(id) => (
          <textarea id={id} className="mono" rows={12} spellCheck={false} placeholder={kSample} value={text} onChange={(event) => change(() => setText(event.target.value))} />
        )}
      </Field>
      {kOfLiteLlm.test(text) && (
        <div>
          <button type="button" disabled={convert.isPending} onClick={() => convert.mutate()}>
            Convert this LiteLLM configuration
          </button>
        </div>
      )}
      {convert.error !== null && <Trouble error={convert.error} />}
      {convert.isSuccess && <Notes of={convert.data.data.summary} />}
      <details>
        <summary>Delete entities that are no longer in the file</summary>
        <div className="fields">
          <Field label="Owner" hint="A label for these files, such as the team's name. The entities in them become this owner's, unless another owner has them.">
            {(id, hint) => <input id={id} value={owner} autoComplete="off" aria-describedby={hint} onChange={(event) => change(() => setOwner(event.target.value))} />}
          </Field>
          <label className="check">
            <input type="checkbox" checked={prune} disabled={owner === ""} onChange={(event) => change(() => setPrune(event.target.checked))} />
            Delete this owner's entities that are no longer in the files
          </label>
        </div>
      </details>
      {read.error !== null && <Trouble error={read.error} />}
      {error !== null && <Trouble error={error} />}
      {warnings.length > 0 && <Warnings of={warnings} />}
      {documents !== undefined && <Differences of={documents} />}
      {compared?.plan !== undefined && compared.plan.entities.length > 0 && <PlanView of={compared.plan} />}
      {applied?.propagation && <PropagationResult propagation={applied.propagation} />}
      {apply.data?.change !== undefined && <UndoButton change={apply.data.change} />}
      <div className="dialog-actions">
        <button type="button" disabled={text.trim() === "" || isBusy} onClick={compareAgain}>
          Compare
        </button>
        <ActionButton needs="write" className="primary" disabled={compared === undefined || isBusy} title={compared ? undefined : "Compare it first"} onClick={() => apply.mutate(documents ?? [])}>
          {apply.isPending ? "Waiting for the nodes…" : "Apply"}
        </ActionButton>
      </div>
    </section>
  );
}

export default function Files() {
  const [kind, setKind] = useState("");
  return (
    <>
      <PageHead title="Policy as a file" about="Export the policy to keep it in git or copy it to another cluster, or apply a file." />
      <ChangeTabs current="/files" />
      <section className="card padded" aria-labelledby="export">
        <div className="section-head flush">
          <div>
            <h2 id="export">Download</h2>
            <p className="muted">As documents that can be applied again. There are no secrets in it.</p>
          </div>
          <span className="toolbar">
            <select aria-label="Kind" value={kind} onChange={(event) => setKind(event.target.value)}>
              <option value="">Everything</option>
              {kFileKinds.map((each) => (
                <option key={each}>{each}</option>
              ))}
            </select>
            <a className="button" href={`${kAdminPath}/api/v1/export${kind === "" ? "" : `?kind=${kind}`}`} download="aurora-policy.yaml">
              Download
            </a>
          </span>
        </div>
      </section>
      <div className="section-head below" />
      <Apply />
    </>
  );
}
