// Small parts that every page uses.
import { useEffect, useId, useRef, useState, type MouseEvent, type ReactNode } from "react";

import { kDeclined, type ApiError } from "../api/client";
import { absolute, ago } from "../format";
import { inWordsOfDashboard } from "../forms/advice";
import { kBase, navigate } from "../router";
import { useNow } from "../time";

export { Dialog } from "./dialog";

export type Tone = "ok" | "warn" | "bad" | "idle" | "info";

const kMarks: Record<Tone, string> = {
  ok: "M4 8.5l2.7 2.7L12 5.5",
  warn: "M8 4v5M8 11.6v.1",
  bad: "M5 5l6 6M11 5l-6 6",
  idle: "M5 8h6",
  info: "M8 7.4v4.2M8 4.5v.1",
};

// Shows a state by shape, colour and words, so that nobody depends on one of them.
export function Badge({ tone, children, title }: { tone: Tone; children: ReactNode; title?: string }) {
  return (
    <span className={`badge tone-${tone}`} title={title}>
      <svg viewBox="0 0 16 16" width="12" height="12" aria-hidden="true">
        <path d={kMarks[tone]} fill="none" stroke="currentColor" strokeWidth="2.2" strokeLinecap="round" strokeLinejoin="round" />
      </svg>
      {children}
    </span>
  );
}

export function Chip({ children, title, lead = false }: { children: ReactNode; title?: string; lead?: boolean }) {
  return (
    <span className={lead ? "chip lead" : "chip"} title={title}>
      {children}
    </span>
  );
}

// A text of the node, with its `commands` shown as code.
export function Sentence({ text }: { text: string }) {
  return <span>{inWordsOfDashboard(text).split("`").map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))}</span>;
}

export function Time({ at, missing = "never" }: { at: string | null; missing?: string }) {
  const now = useNow();
  if (at === null || at === "") return <span className="muted">{missing}</span>;
  return (
    <time dateTime={at} title={absolute(at)}>
      {ago(Date.parse(at), now)}
    </time>
  );
}

export function Copy({ text, label }: { text: string; label: string }) {
  const [done, setDone] = useState<"" | "Copied" | "Select it and copy">("");
  useEffect(() => {
    if (done === "") return;
    const timer = setTimeout(() => setDone(""), 2000);
    return () => clearTimeout(timer);
  }, [done]);
  const copy = () =>
    navigator.clipboard
      ? navigator.clipboard.writeText(text).then(
          () => setDone("Copied"),
          () => setDone("Select it and copy"),
        )
      : setDone("Select it and copy");
  return (
    <button type="button" className="ghost small" onClick={() => void copy()} aria-label={`Copy ${label}`}>
      <span aria-live="polite">{done === "" ? "Copy" : done}</span>
    </button>
  );
}

interface LinkProps {
  to: string;
  children?: ReactNode;
  className?: string;
  current?: boolean;
  label?: string;
  role?: "menuitem";
  onFollow?: () => void;
}

export function Link({ to, children, className, current, label, role, onFollow }: LinkProps) {
  const follow = (event: MouseEvent) => {
    if (event.metaKey || event.ctrlKey || event.shiftKey || event.button !== 0) return;
    event.preventDefault();
    onFollow?.();
    navigate(kBase + to);
  };
  return (
    <a href={kBase + to} onClick={follow} className={className} role={role} aria-label={label} aria-current={current === true ? "page" : undefined}>
      {children}
    </a>
  );
}

// `to`: the page with what the figure counts.
export function Tile({ label, children, note, tone, to }: { label: string; children: ReactNode; note?: ReactNode; tone?: Tone; to?: string }) {
  return (
    <div className={`tile${tone === undefined ? "" : ` edge-${tone}`}`}>
      <dt>{label}</dt>
      <dd>
        {to === undefined ? (
          <div className="tile-value">{children}</div>
        ) : (
          <Link to={to} className="tile-value" label={`${label}: ${typeof children === "string" ? children : ""}, see the requests`}>
            {children}
          </Link>
        )}
        {note !== undefined && <div className="tile-note">{note}</div>}
      </dd>
    </div>
  );
}

export function Skeleton({ rows = 4, label }: { rows?: number; label: string }) {
  return (
    <div className="skeleton" role="status" aria-label={label}>
      {Array.from({ length: rows }, (_, i) => (
        <span key={i} />
      ))}
    </div>
  );
}

export function Empty({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className="empty">
      <h2>{title}</h2>
      {children}
    </div>
  );
}

function explain(error: ApiError): [string, string] {
  if (error.status === 403) return ["You may not see this", error.message];
  if (error.status === 412) return ["Someone else has changed this", error.message];
  if (error.status === 0) return ["The node does not respond", error.message];
  if (error.notInThisVersion) return ["Not available on this version", "The responding node does not support this call."];
  if (error.status >= 500) return ["The node returned an error", error.message];
  return ["The request failed", error.message];
}

export type Labels = Record<string, string>; // by the field's path in the API

// An error begins with the field's path. A form has a label for it.
function inWordsOfForm(text: string, labels: Labels): string {
  for (const [at, label] of Object.entries(labels)) {
    const rest = text.startsWith(at) ? /^(?:\[\d+\]|\.\w+)*: /.exec(text.slice(at.length)) : null;
    if (rest !== null) return `${label}: ${text.slice(at.length + rest[0].length)}`;
  }
  return text;
}

export function Trouble({ error, retry, labels = {} }: { error: ApiError; retry?: () => void; labels?: Labels }) {
  const ref = useRef<HTMLDivElement>(null);
  // In a long form, the error of a submission may lie outside the window. One that can be retried is that of a query.
  const isOfSubmission = retry === undefined;
  useEffect(() => {
    if (!isOfSubmission || !ref.current?.closest("form, .fields")) return;
    ref.current.focus({ preventScroll: true });
    ref.current.scrollIntoView({ block: "center" });
  }, [error, isOfSubmission]);
  if (error.code === kDeclined) return null;
  const [title, said] = explain(error);
  const text = inWordsOfDashboard(inWordsOfForm(said, labels));
  return (
    <div ref={ref} className="notice tone-bad" role="alert" tabIndex={-1}>
      <div>
        <strong>{title}.</strong> {text}
        <div className="muted small-text">
          {error.status === 0 ? "" : `HTTP ${error.status}${error.code === "" ? "" : ` · ${error.code}`}`}
          {error.node === "" ? "" : ` · from node ${error.node}`}
        </div>
      </div>
      {retry !== undefined && (
        <button type="button" onClick={retry}>
          Try again
        </button>
      )}
    </div>
  );
}

export function Field({ label, hint, children }: { label: string; hint?: ReactNode; children: (id: string, hintId?: string) => ReactNode }) {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {children(id, hint === undefined ? undefined : `${id}-hint`)}
      {hint !== undefined && (
        <div className="hint" id={`${id}-hint`}>
          {hint}
        </div>
      )}
    </div>
  );
}
