// The result of the last action, in a corner of the page. One that needs attention stays until it is dismissed.
import { useSyncExternalStore, type ReactNode } from "react";

const kShownMs = 8000;

let shown: { title: string; body: ReactNode } | null = null;
let timer: ReturnType<typeof setTimeout> | undefined;
const listeners = new Set<() => void>();

function show(next: typeof shown): void {
  clearTimeout(timer);
  shown = next;
  for (const run of listeners) run();
}

export const dismissToast = () => show(null);

// A toast must not vanish under a person who is about to use its Undo.
const keepToast = () => clearTimeout(timer);

export function toast(title: string, body: ReactNode, stays: boolean): void {
  show({ title, body });
  if (!stays) timer = setTimeout(dismissToast, kShownMs);
}

function subscribe(run: () => void): () => void {
  listeners.add(run);
  return () => listeners.delete(run);
}

export function Toasts() {
  const now = useSyncExternalStore(subscribe, () => shown);
  return (
    <div role="status" aria-label="Last action" className="toasts">
      {now !== null && (
        <div className="toast" onFocus={keepToast} onPointerDown={keepToast}>
          <div className="card-top">
            <strong className="wrap-any">{now.title}</strong>
            <button type="button" className="ghost small" onClick={dismissToast}>
              Dismiss
            </button>
          </div>
          {now.body}
        </div>
      )}
    </div>
  );
}
