// A modal dialog. However it is dismissed, it first asks if that would lose input, a secret or a result.
import { createContext, useContext, useEffect, useEffectEvent, useId, useRef, useState, type ReactNode, type RefObject, type SyntheticEvent } from "react";
import { flushSync } from "react-dom";

import { useQuestionOnLeaving } from "./leaving";

const kQuestions = {
  input: { title: "Discard your changes?", text: "They are not saved.", stay: "Keep editing", leave: "Discard" },
  secret: { title: "Close without the secret?", text: "It is not shown again.", stay: "Go back", leave: "Close anyway" },
  result: { title: "Close without the result?", text: "Closing does not stop what was started.", stay: "Go back", leave: "Close anyway" },
};
type Loss = keyof typeof kQuestions;

const opened: HTMLDialogElement[] = []; // the last one is on top

// The browser keeps the focus inside a modal dialog. It returns to where it was, or to the page if that element is gone.
function useModal(ref: RefObject<HTMLDialogElement | null>, onEscape: () => void): void {
  const escape = useEffectEvent(onEscape);
  useEffect(() => {
    const dialog = ref.current!;
    const before = document.activeElement;
    dialog.showModal();
    dialog.querySelector<HTMLElement>("[data-autofocus], form :is(input, select, textarea):enabled")?.focus();
    opened.push(dialog);

    // A browser closes the dialog on a second Escape whatever the page says, unless it never learns of the key.
    const press = (event: KeyboardEvent): void => {
      const isForOther = event.defaultPrevented || event.isComposing || dialog.querySelector(":popover-open") !== null;
      if (event.key !== "Escape" || opened.at(-1) !== dialog || isForOther) return;
      event.preventDefault();
      escape();
    };
    const listening = new AbortController();
    document.addEventListener("keydown", press, listening);
    dialog.addEventListener("close", () => dialog.open || dialog.showModal(), listening); // A phone's Back can do the same.

    return () => {
      listening.abort();
      opened.splice(opened.indexOf(dialog), 1);
      dialog.close();
      const canReturn = before instanceof HTMLElement && before.isConnected && before !== document.body;
      (canReturn ? before : (opened.at(-1) ?? document.getElementById("main")))?.focus({ preventScroll: !canReturn });
    };
  }, [ref]);
}

function Question({ of, onStay, onLeave }: { of: Loss; onStay: () => void; onLeave: () => void }): ReactNode {
  const ref = useRef<HTMLDialogElement>(null);
  const id = useId();
  useModal(ref, onStay);
  const { title, text, stay, leave } = kQuestions[of];
  return (
    <dialog ref={ref} role="alertdialog" className="modal" aria-labelledby={id} onCancel={onStay}>
      <div className="dialog-body">
        <header>
          <h2 id={id}>{title}</h2>
        </header>
        <p>{text}</p>
        <div className="dialog-actions">
          <button type="button" className="danger" onClick={onLeave}>
            {leave}
          </button>
          <button type="button" className="primary" onClick={onStay} data-autofocus>
            {stay}
          </button>
        </div>
      </div>
    </dialog>
  );
}

const Dismissal = createContext<(() => void) | null>(null);

// Closes the dialog around it, after its question.
export function CancelButton(): ReactNode {
  const dismiss = useContext(Dismissal);
  return (
    <button type="button" onClick={() => dismiss?.()}>
      Cancel
    </button>
  );
}

interface Props {
  title: string;
  onClose: () => void;
  drawer?: boolean;
  sticky?: boolean; // a request is running, or its result is shown only once
  edited?: boolean; // by default: something was entered into a form that is still shown
  children: ReactNode;
}

export function Dialog({ title, onClose, drawer = false, sticky = false, edited, children }: Props): ReactNode {
  const ref = useRef<HTMLDialogElement>(null);
  const pressedOn = useRef<EventTarget | null>(null);
  const editedForm = useRef<HTMLFormElement | null>(null);
  const [asked, setAsked] = useState<Loss | null>(null);
  const id = useId();

  const findLoss = (): Loss | null => {
    if (ref.current?.querySelector("[data-shown-once]")) return "secret";
    if (sticky) return "result";
    return (edited ?? editedForm.current?.isConnected) ? "input" : null;
  };
  const dismiss = (): void => {
    const loss = findLoss();
    if (loss === null) onClose();
    else setAsked(loss);
  };
  const leave = (): void => {
    flushSync(() => setAsked(null)); // The focus cannot return to the page while the question is open.
    onClose();
  };
  const noteEdit = ({ target }: SyntheticEvent): void => {
    editedForm.current = (target as Element).closest("form") ?? editedForm.current;
  };
  useModal(ref, dismiss);
  useQuestionOnLeaving(() => {
    const loss = findLoss();
    return loss === null ? undefined : `${kQuestions[loss].title} ${kQuestions[loss].text}`;
  });

  return (
    <>
      <dialog
        ref={ref}
        className={drawer ? "drawer" : "modal"}
        aria-labelledby={id}
        onChange={noteEdit}
        onCancel={(event) => {
          if (event.target !== ref.current) return; // A file input has this event too.
          event.preventDefault();
          dismiss();
        }}
        onMouseDown={(event) => (pressedOn.current = event.target)}
        onClick={(event) => {
          if (event.target === ref.current && pressedOn.current === ref.current) dismiss();
        }}
      >
        <div className="dialog-body">
          <header>
            <h2 id={id}>{title}</h2>
            <button type="button" className="ghost icon" onClick={dismiss} aria-label="Close">
              <svg viewBox="0 0 16 16" width="16" height="16" aria-hidden="true">
                <path d="M4 4l8 8M12 4l-8 8" stroke="currentColor" strokeWidth="1.8" strokeLinecap="round" />
              </svg>
            </button>
          </header>
          <Dismissal value={dismiss}>{children}</Dismissal>
        </div>
      </dialog>
      {asked !== null && <Question of={asked} onStay={() => setAsked(null)} onLeave={leave} />}
    </>
  );
}
