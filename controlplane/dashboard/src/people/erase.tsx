// Erases a person's requests, or the logged text of one request. The dialog first shows what that removes, and its
// result stays open, because it says what remains.
import { useQuery } from "@tanstack/react-query";
import { useState } from "react";

import { post, type Answer, type ApiError } from "../api/client";
import type { ErasePersonResponse, ErasureReport } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Skeleton } from "../components/basics";
import { count } from "../format";
import { FormDialog } from "../forms/dialog";
import { Warnings } from "../keys/written";

const counted = (n: number, noun: string): string => `${count(n)} ${noun}${n === 1 ? "" : "s"}`;

function Removed({ of, verb }: { of: ErasureReport; verb: string }) {
  const where = of.has_bucket ? "on all nodes and in the bucket" : "on all nodes";
  if (of.person === "") {
    return (
      <p className="wrap-any">
        {verb} the logged prompt and response of request <strong>{of.request_id}</strong>, {where}.
      </p>
    );
  }
  return (
    <>
      <p className="wrap-any">
        {verb} {counted(of.requests, "request")} of <strong>{of.person}</strong> with their client addresses, and {counted(of.texts, "logged prompt")}, {where}. Budgets and blocks stay as they are.
      </p>
      {of.user_paths.length > 0 && <p className="muted wrap-any">Under {of.user_paths.join(", ")}</p>}
      {of.namesakes.length > 0 && <p className="muted wrap-any">Left alone, as teams or applications: {of.namesakes.join(", ")}</p>}
    </>
  );
}

function Remains({ of }: { of: ErasureReport }) {
  return (
    <div>
      <h3>What remains</h3>
      <ul className="steps wrap-any" aria-label="What remains">
        {of.remains.map(({ what, holds, until }) => (
          <li key={what}>
            <strong>{what.charAt(0).toUpperCase() + what.slice(1)}:</strong> {holds}. <span className="muted">Until {until}.</span>
          </li>
        ))}
      </ul>
    </div>
  );
}

function Result({ of, onClose }: { of: ErasureReport; onClose: () => void }) {
  return (
    <div className="fields">
      <Removed of={of} verb={of.complete ? "Erased" : "Erasing"} />
      {of.pending.length > 0 && <Warnings of={of.pending} />}
      <Remains of={of} />
      <div className="dialog-actions">
        <button type="button" className="primary" onClick={onClose} autoFocus>
          Done
        </button>
      </div>
    </div>
  );
}

// Both calls respond with the same fields.
function EraseDialog({ title, path, onClose }: { title: string; path: string; onClose: () => void }) {
  const preview = useQuery<Answer<ErasePersonResponse>, ApiError>({
    queryKey: ["erasure", path],
    queryFn: () => post<ErasePersonResponse>(path, { dry_run: true }),
    gcTime: 0,
    staleTime: "static", // Counting reads all logs, so the write must not cause it again.
  });
  const report = preview.data?.data.report;
  return (
    <FormDialog<ErasePersonResponse>
      title={title}
      action="Erase"
      request={() => ({ method: "POST", path, body: {}, unplanned: true })}
      done={{ title, show: (erased) => <Result of={erased.report} onClose={onClose} /> }}
      onClose={onClose}
      danger
      disabled={report === undefined}
      error={preview.error}
    >
      {preview.isPending && <Skeleton label="Counting" />}
      {report !== undefined && (
        <>
          <Removed of={report} verb="This permanently erases" />
          {report.warnings.length > 0 && <Warnings of={report.warnings} />}
          <Remains of={report} />
        </>
      )}
    </FormDialog>
  );
}

export function ErasePerson({ name }: { name: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <ActionButton needs="access" className="danger" onClick={() => setOpen(true)}>
        Erase…
      </ActionButton>
      {isOpen && <EraseDialog title="Erase a person's requests" path={`people/${encodeURIComponent(name)}/erase`} onClose={() => setOpen(false)} />}
    </>
  );
}

// The dialog outlasts the text, and so the button.
export function EraseText({ logId, hasText }: { logId: string; hasText: boolean }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {hasText && (
        <div className="names">
          <ActionButton needs="write" className="danger" onClick={() => setOpen(true)}>
            Erase the logged text…
          </ActionButton>
        </div>
      )}
      {isOpen && <EraseDialog title="Erase a logged text" path={`requests/${encodeURIComponent(logId)}/erase-text`} onClose={() => setOpen(false)} />}
    </>
  );
}
