// The end of a dialog that writes: its buttons, and the secret that is shown once.
import type { ReactNode } from "react";
import { flushSync } from "react-dom";

import type { Propagation } from "../api/responses.gen";
import type { Written } from "../api/types";
import { Copy } from "../components/basics";
import { CancelButton } from "../components/dialog";
import { kBase, navigate } from "../router";
import { rememberKey } from "./remembered";
import { PropagationResult, Warnings } from "./written";

// The button that had the focus is gone. On "Done", the Enter that has sent the form would discard the secret if it repeats.
const focusCopy = (element: HTMLElement | null) => element?.querySelector("button")?.focus();

export function Secret({ of, value }: { of: "key" | "token"; value: string }) {
  return (
    <div className="fields">
      <div className="notice tone-warn" role="alert">
        <div>
          <strong>Copy the {of} now.</strong> It is shown only once; only its hash is kept.
        </div>
      </div>
      <div className="secret" data-shown-once ref={focusCopy}>
        <code data-testid="secret">{value}</code>
        <Copy text={value} label={`the ${of}`} />
      </div>
    </div>
  );
}

// The end of a dialog that has created a secret. Only an API key may go to the playground, which stores it in the tab.
export function NewSecret({ of, written, onClose }: { of: "key" | "token"; written: Omit<Written, "propagation"> & { propagation: Propagation | null }; onClose: () => void }) {
  const { value = "", warnings = [], propagation } = written;
  const tryKey = () => {
    rememberKey(value);
    flushSync(onClose); // An open dialog would ask before the page is left.
    navigate(`${kBase}/playground`);
  };
  return (
    <>
      {warnings.length > 0 && <Warnings of={warnings} />}
      <Secret of={of} value={value} />
      {propagation !== null && <PropagationResult propagation={propagation} />}
      <div className="dialog-actions">
        {of === "key" && (
          <button type="button" onClick={tryKey}>
            Try it in the playground
          </button>
        )}
        <button type="button" className="primary" onClick={onClose}>
          Done
        </button>
      </div>
    </>
  );
}

interface ActionsProps {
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
