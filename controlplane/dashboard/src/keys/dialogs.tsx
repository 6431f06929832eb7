// Dialogs to create, change, rotate and revoke a key. A secret is kept only in the dialog that shows it.
import { useState, type ReactNode } from "react";

import type { SaveEditsResponse } from "../api/responses.gen";
import { shownTeam } from "../api/team";
import type { AuthKey, WrittenKey } from "../api/types";
import { Field } from "../components/basics";
import { OverlapField } from "../components/overlap";
import { FormDialog } from "../forms/dialog";
import { kWait, newId, saving } from "../forms/edits";
import { InFileNotice } from "../policy/infile";
import { editable, isSame } from "../policy/rules";
import { draftOf, editsOf, KeyFields, labelsOfKey, type Budget } from "./form";
import { NewSecret } from "./result";

type Named = Pick<AuthKey, "id" | "name" | "redacted_value">;

const pathOf = (key: Named, action: string): string => `auth-keys/${encodeURIComponent(key.id)}/${action}?${kWait}`;

function LostSecret({ onRotate }: { onRotate: () => void }): ReactNode {
  return (
    <>
      <div className="notice tone-warn" role="alert">
        <div>
          <strong>The key exists, but its secret was lost.</strong> Your earlier submission has created it, and only that response had the secret. Rotate the key to get a new one.
        </div>
      </div>
      <div className="dialog-actions">
        <button type="button" className="primary" onClick={onRotate} autoFocus>
          Get a new secret…
        </button>
      </div>
    </>
  );
}

export function CreateDialog({ path, onClose }: { path: string; onClose: () => void }): ReactNode {
  const [id] = useState(newId);
  const [draft, setDraft] = useState(() => draftOf({ user_path: path || shownTeam() }));
  const [rotates, setRotates] = useState(false);
  if (rotates) return <RotateDialog of={{ id, name: String(draft.key.name), redacted_value: "" }} onClose={onClose} />;

  const show = ({ entities: [key], ...written }: SaveEditsResponse): ReactNode =>
    key?.secret === undefined ? <LostSecret onRotate={() => setRotates(true)} /> : <NewSecret of="key" written={{ ...written, value: key.secret }} onClose={onClose} />;
  return (
    <FormDialog
      title="Create an API key"
      action="Create key"
      request={() => saving(editsOf(id, draft, null, undefined))}
      done={{ title: "Key created", show }}
      ifRepeated="Close this dialog, and rotate the key to get a secret."
      onClose={onClose}
      labels={labelsOfKey(draft)}
    >
      <KeyFields draft={draft} onChange={setDraft} />
    </FormDialog>
  );
}

export function ChangeDialog({ of, budget, onClose }: { of: AuthKey; budget: Budget | undefined; onClose: () => void }): ReactNode {
  const [first] = useState(() => draftOf(editable("AuthKeySpec", of), budget));
  const [draft, setDraft] = useState(first);
  const disables = of.enabled !== false && draft.key.enabled === false;
  return (
    <FormDialog
      title={`Edit ${of.name || of.id}`}
      action="Save"
      request={() => ({ ...saving(editsOf(of.id, draft, of, budget)), unplanned: disables })}
      done={`Saved ${String(draft.key.name ?? of.id)}`}
      onClose={onClose}
      previewable
      undoable
      edited={!isSame(draft, first)}
      labels={labelsOfKey(draft)}
    >
      <InFileNotice kind="AuthKey" name={of.id} />
      <KeyFields draft={draft} onChange={setDraft} />
    </FormDialog>
  );
}

export function RotateDialog({ of, onClose }: { of: Named; onClose: () => void }): ReactNode {
  const [overlap, setOverlap] = useState(0);
  return (
    <FormDialog<WrittenKey>
      title={`Rotate ${of.name}`}
      action="Rotate"
      request={() => ({ method: "POST", path: pathOf(of, "rotate"), body: { overlap_seconds: overlap, replaces: of.redacted_value } })}
      done={{ title: "Key rotated", show: (written) => <NewSecret of="key" written={written} onClose={onClose} /> }}
      ifRepeated="Its secret cannot be shown again, so close this dialog and rotate the key once more."
      onClose={onClose}
    >
      <InFileNotice kind="AuthKey" name={of.id} />
      <p>
        A new secret replaces <span className="mono">{of.redacted_value || "the present one"}</span>. Name, limits and usage stay.
      </p>
      <OverlapField seconds={overlap} onChange={setOverlap} />
    </FormDialog>
  );
}

export function RevokeDialog({ of, onClose }: { of: Named; onClose: () => void }): ReactNode {
  const [typed, setTyped] = useState("");
  const word = of.name || of.id;
  return (
    <FormDialog
      title={`Revoke ${word}`}
      action="Revoke"
      request={() => ({ method: "POST", path: pathOf(of, "deactivate"), body: {}, unplanned: true })}
      done={`${word} is revoked`}
      onClose={onClose}
      danger
      disabled={typed !== word}
      edited={false}
    >
      <p>
        <strong>This is final.</strong> The key <span className="mono">{of.redacted_value}</span> stops working on every node, and streams that use it are aborted. It cannot be enabled again.
      </p>
      <Field label={`Type ${word} to confirm`}>{(id) => <input id={id} name="confirm" value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" spellCheck={false} autoCapitalize="off" />}</Field>
    </FormDialog>
  );
}

export function DeleteKeyDialog({ of, onClose }: { of: Named; onClose: () => void }): ReactNode {
  const name = of.name || of.id;
  return (
    <FormDialog title={`Delete ${name}?`} action="Delete" request={() => ({ method: "DELETE", path: `auth-keys/${encodeURIComponent(of.id)}?${kWait}`, unplanned: true })} done={`${name} is deleted`} onClose={onClose} danger>
      <p>
        <strong>This is final.</strong> The revoked key <span className="mono">{of.redacted_value}</span> leaves this list. Its usage stays in the reports, but without its name.
      </p>
    </FormDialog>
  );
}
