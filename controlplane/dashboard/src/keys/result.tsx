// The end of a dialog that writes: its buttons, and the secret that is shown once.
import { useEffect, type ReactNode } from "react";

import type { Written } from "../api/types";
import { Copy } from "../components/basics";
import { CancelButton } from "../components/dialog";
import { UndoButton } from "../history/undo";
import { kBase, navigate } from "../router";
import { rememberKey } from "./remembered";
import { PropagationResult, toastWritten, Warnings } from "./written";

function tryKey(value: string) {
  rememberKey(value);
  navigate(`${kBase}/playground`);
}

export function Secret({ value }: { value: string }) {
  return (
    <div className="fields">
      <div className="notice tone-warn" role="alert">
        <div>
          <strong>Copy the key now.</strong> It is shown only once; only its hash is kept.
        </div>
      </div>
      <div className="secret" data-shown-once>
        <code data-testid="secret">{value}</code>
        <Copy text={value} label="the key" />
      </div>
    </div>
  );
}

// The end of a dialog that has written something. Only a secret keeps it open; otherwise a toast says `what` was done.
// `changes`: those that the toast offers to undo.
export function Done({ written, changes, what = "Saved", onClose }: { written: Written; changes?: string[]; what?: string; onClose: () => void }) {
  useEffect(() => {
    if (written.value !== undefined) return;
    toastWritten(what, written, changes?.length ? <UndoButton changes={changes} /> : null);
    onClose();
  }, [written, changes, what, onClose]);
  if (written.value === undefined) return null;
  return (
    <>
      {written.warnings !== undefined && <Warnings of={written.warnings} />}
      <Secret value={written.value} />
      <PropagationResult propagation={written.propagation} />
      <div className="dialog-actions">
        {written.value.startsWith("sk_") && (
          <button type="button" onClick={() => tryKey(written.value ?? "")}>
            Try it in the playground
          </button>
        )}
        <button type="button" className="primary" onClick={onClose} autoFocus>
          Done
        </button>
      </div>
    </>
  );
}

interface ActionsProps {
  onClose?: () => void;
  busy: boolean;
  disabled?: boolean;
  action: string;
  danger?: boolean;
  children?: ReactNode; // further buttons, on the other side
}

export function Actions({ busy, disabled, action, danger, children }: ActionsProps) {
  return (
    <div className="dialog-actions">
      {children !== undefined && <span className="apart">{children}</span>}
      <CancelButton />
      <button type="submit" className={danger === true ? "danger" : "primary"} disabled={busy || disabled}>
        {busy ? "Waiting for the nodes…" : action}
      </button>
    </div>
  );
}
