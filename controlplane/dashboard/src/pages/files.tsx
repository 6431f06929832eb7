// The policy as a file: taken from the nodes, compared with them, applied to them.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type ChangeEvent } from "react";

import { ApiError, call, type Answer } from "../api/client";
import type { ImportLiteLlmResponse, PlanChangeResponse } from "../api/responses.gen";
import type { Applied, ApplyResult } from "../api/types";
import { ActionButton } from "../components/action";
import { Badge, Field, Trouble, type Tone } from "../components/basics";
import { ChangedFields } from "../components/changed";
import { PageHead } from "../components/shell";
import { UndoButton } from "../history/undo";
import { PropagationResult, Warnings } from "../keys/written";
import { kAdminPath } from "../paths";
import { planOf } from "../plans/api";
import { writeReviewed } from "../plans/review";
import { PlanView } from "../plans/view";
import { kFileKinds } from "../policy/kinds";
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

function Apply() {
  const queries = useQueryClient();
  const [text, setText] = useState("");
  const [owner, setOwner] = useState("");
  const [prune, setPrune] = useState(false);
  const read = useMutation<string, ApiError, File>({ mutationFn: textOf, onSuccess: (read) => change(() => setText(read)) });
  const run = useMutation<Answer<ApplyResult> & { plan?: PlanChangeResponse }, ApiError, boolean>({
    mutationFn: async (dry) => {
      const path = `apply?${queryOf({ dry_run: String(dry), owner, prune: prune ? "true" : "", wait: dry ? "" : "all", timeout_ms: dry ? "" : "3000" })}`;
      const request = { method: "POST", path, body: text };
      return dry ? { ...(await call<ApplyResult>("POST", path, text)), plan: await planOf(request).catch(() => undefined) } : writeReviewed<ApplyResult>(request);
    },
    onSuccess: (_, dry) => (dry ? undefined : queries.invalidateQueries()),
  });
  const convert = useMutation<Answer<ImportLiteLlmResponse>, ApiError>({
    mutationFn: () => call<ImportLiteLlmResponse>("POST", "import/litellm", text),
    onSuccess: ({ data }) => change(() => setText(data.file)),
    gcTime: 0,
  });
  const compared = run.isSuccess && run.variables;
  const applied = run.isSuccess && !run.variables;
  // What was compared is no longer what would be applied.
  const change = (set: () => void) => {
    set();
    run.reset();
  };
  const choose = (event: ChangeEvent<HTMLInputElement>) => {
    const file = event.target.files?.[0];
    if (file !== undefined) read.mutate(file);
    event.target.value = "";
  };
  const warnings = run.data?.data.documents.flatMap((document) => document.warnings.map((warning) => `${document.kind} ${document.name}: ${warning}`)) ?? [];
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
      {run.error !== null && <Trouble error={run.error} />}
      {warnings.length > 0 && <Warnings of={warnings} />}
      {run.data !== undefined && <Differences of={run.data.data.documents} />}
      {run.data?.plan !== undefined && run.data.plan.entities.length > 0 && <PlanView of={run.data.plan} />}
      {applied && run.data.data.propagation !== null && <PropagationResult propagation={run.data.data.propagation} />}
      {run.data?.changes !== undefined && <UndoButton changes={run.data.changes} />}
      <div className="dialog-actions">
        <button type="button" disabled={text.trim() === "" || run.isPending} onClick={() => run.mutate(true)}>
          Compare
        </button>
        <ActionButton needs="write" className="primary" disabled={!compared || run.isPending} title={compared ? undefined : "Compare it first"} onClick={() => run.mutate(false)}>
          {run.isPending && !run.variables ? "Waiting for the nodes…" : "Apply"}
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
