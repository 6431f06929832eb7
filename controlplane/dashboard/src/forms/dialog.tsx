// The dialog around every form that writes policy: its buttons, its preview, its error and its result.
import { useRef, type FormEvent, type ReactNode } from "react";

import type { ApiError } from "../api/client";
import type { Propagation } from "../api/responses.gen";
import { Trouble, type Labels } from "../components/basics";
import { CancelButton, Dialog } from "../components/dialog";
import { UndoButton } from "../history/undo";
import { toastWritten } from "../keys/written";
import type { ReviewedRequest } from "../plans/review";
import { useWrite } from "./write";

interface Response {
  warnings?: string[];
  propagation: Propagation | null;
}

interface Props<T> {
  title: string;
  action: string; // of the button that submits
  request: (form: FormData) => ReviewedRequest | Promise<ReviewedRequest>; // It may throw an ApiError.
  onClose: () => void;
  // The title of the toast that follows the write, or a result that keeps the dialog open.
  done: string | ((written: T) => string) | { title: string; show: (written: T) => ReactNode };
  ifRepeated?: string;
  previewable?: boolean;
  undoable?: boolean;
  danger?: boolean;
  disabled?: boolean;
  edited?: boolean;
  labels?: Labels;
  error?: ApiError | null; // of something other than the write
  buttons?: ReactNode;
  children: ReactNode;
}

export function FormDialog<T extends Response>(props: Props<T>): ReactNode {
  const { title, action, request, onClose, done, ifRepeated, previewable, undoable, danger, disabled, edited, labels, buttons, children } = props;
  const form = useRef<HTMLFormElement>(null);
  const run = useWrite<T, { preview: boolean; values: FormData }>({
    request: async ({ preview, values }) => ({ ...(await request(values)), preview }),
    ifRepeated,
    onWritten: ({ data, change }) => {
      if (typeof done !== "object") toastWritten(typeof done === "string" ? done : done(data), data, undoable && change !== undefined && <UndoButton change={change} />);
    },
  });

  // The buttons stay enabled during a write, because a disabled one would lose the focus.
  const send = (preview: boolean): void => {
    if (run.isPending || disabled || !form.current?.reportValidity()) return;
    run.mutate({ preview, values: new FormData(form.current) }, { onSuccess: typeof done === "object" ? undefined : () => onClose() });
  };
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    send(false);
  };

  const hasResult = run.isSuccess && typeof done === "object";
  const error = props.error ?? run.error;
  return (
    <Dialog title={hasResult ? done.title : title} onClose={onClose} sticky={run.isPending} edited={run.isSuccess ? false : edited}>
      {hasResult ? (
        done.show(run.data.data)
      ) : (
        <form ref={form} className="fields" onSubmit={submit}>
          {children}
          {error !== null && <Trouble error={error} labels={labels} />}
          <div className="dialog-actions">
            <span className="apart">
              {buttons}
              {previewable && (
                <button type="button" className="ghost" aria-disabled={run.isPending} onClick={() => send(true)}>
                  Preview
                </button>
              )}
            </span>
            <CancelButton />
            <button type="submit" className={danger ? "danger" : "primary"} disabled={disabled} aria-disabled={run.isPending || disabled}>
              {run.isPending ? "Waiting for the nodes…" : action}
            </button>
          </div>
        </form>
      )}
    </Dialog>
  );
}
