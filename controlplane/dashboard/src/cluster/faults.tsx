// The faults that the server reports, with their advice, as the Overview and the Cluster page show them.
import type { ReactNode } from "react";

import type { Verdict } from "../api/responses.gen";
import { Sentence } from "../components/basics";
import { VerdictBadge } from "../components/verdict";
import { UndoButton } from "../history/undo";

const kReasonsShown = 4; // The loss of a zone gives a fault for each of its nodes.
// Each of these stands out, in a row of its own.
const kUrgent = ["nobody_served", "requests_failing", "provider_outage"];

// Returns the link to the page that deals with a fault.
export type LinkOf = (fault: Verdict) => ReactNode;

// The server's order stays.
function grouped(faults: Verdict[]): Verdict[][] {
  const groups = new Map<string | Verdict, Verdict[]>();
  for (const fault of faults) {
    const key = kUrgent.includes(fault.code) ? fault : fault.code;
    groups.set(key, [...(groups.get(key) ?? []), fault]);
  }
  return [...groups.values()];
}

function Reasons({ of }: { of: Verdict[] }): ReactNode {
  return of.map(({ reason }, i) => (
    <div key={i} className="fault-reason">
      <Sentence text={reason} />
    </div>
  ));
}

function FaultRow({ same, linkOf }: { same: Verdict[]; linkOf: LinkOf }): ReactNode {
  const first = same[0]!;
  return (
    <li className={kUrgent.includes(first.code) ? "urgent" : undefined} data-fault={first.code}>
      <span>
        <VerdictBadge of={first} />
      </span>
      <div className="wrap-any">
        <Reasons of={same.slice(0, kReasonsShown)} />
        {same.length > kReasonsShown && (
          <details>
            <summary>and {same.length - kReasonsShown} more</summary>
            <Reasons of={same.slice(kReasonsShown)} />
          </details>
        )}
        <div className="muted fault-advice">{first.advice}</div>
      </div>
      {first.change_id === undefined ? linkOf(first) : <UndoButton change={first.change_id} />}
    </li>
  );
}

function FaultRows({ faults, linkOf }: { faults: Verdict[]; linkOf: LinkOf }): ReactNode {
  if (faults.length === 0) return null;
  return (
    <ul>
      {grouped(faults).map((same, i) => (
        <FaultRow key={`${same[0]!.code} ${same[0]!.change_id ?? i}`} same={same} linkOf={linkOf} />
      ))}
    </ul>
  );
}

// Notes need no action now, so they are folded.
export function FaultList({ faults, linkOf }: { faults: Verdict[]; linkOf: LinkOf }): ReactNode {
  const notes = faults.filter(({ severity }) => severity === "info");
  return (
    <>
      <FaultRows faults={faults.filter((fault) => !notes.includes(fault))} linkOf={linkOf} />
      {notes.length > 0 && (
        <details className="fault-notes">
          <summary>{notes.length === 1 ? "1 note" : `${notes.length} notes`}</summary>
          <FaultRows faults={notes} linkOf={linkOf} />
        </details>
      )}
    </>
  );
}
