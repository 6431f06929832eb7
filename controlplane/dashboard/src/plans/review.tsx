// Plans a write, and asks before one that would do harm or have no effect. The question opens above the form, which keeps its input.
import { useEffect, useState } from "react";

import { ApiError, call, kDeclined, type Answer } from "../api/client";
import type { PlanChangeResponse } from "../api/responses.gen";
import { Dialog } from "../components/basics";
import { ineffectiveOf, planOf, type WriteRequest } from "./api";
import { PlannedEntities, PlanView } from "./view";

export interface ReviewedRequest extends WriteRequest {
  preview?: boolean; // ask even if the plan shows no harm
  listed?: boolean; // the question names the entities, because no form shows them
  unplanned?: boolean; // the call has no plan, or takes access away and so does not wait for one
}

interface Question {
  plan: PlanChangeResponse;
  listed: boolean;
  answer: (confirmed: boolean) => void;
}

let ask = (question: Question) => question.answer(false);

export async function writeReviewed<T>(request: ReviewedRequest): Promise<Answer<T>> {
  const { method, path, body, on = "", preview = false, listed = false, unplanned = false } = request;
  // A plan that is unavailable must not block a change. If the write is invalid, it reports that itself.
  const plan = unplanned && !preview ? null : await planOf(request).catch((error: ApiError) => (preview ? Promise.reject(error) : null));
  const asks = plan !== null && (plan.harmful || preview || ineffectiveOf(plan).length > 0);
  if (asks && !(await new Promise<boolean>((answer) => ask({ plan, listed, answer })))) throw new ApiError(409, kDeclined, "It was not confirmed.", "");
  // Such a plan is harmful, so the person has just confirmed it.
  const confirmed = plan?.restores_secrets === true ? { ...(body as object), restore_secrets: true } : body;
  const written = await call<T & { warnings?: string[] }>(method, path, confirmed, undefined, on);
  const unseen = asks ? [] : (plan?.problems.map(({ message }) => message) ?? []);
  if (unseen.length > 0) written.data.warnings = [...new Set([...(written.data.warnings ?? []), ...unseen])];
  return written;
}

export function PlanQuestion() {
  const [question, setQuestion] = useState<Question | null>(null);
  useEffect(() => {
    ask = setQuestion;
  }, []);
  if (question === null) return null;
  const { harmful } = question.plan;
  const ineffective = ineffectiveOf(question.plan).length > 0;
  const answer = (confirmed: boolean) => {
    setQuestion(null);
    question.answer(confirmed);
  };
  return (
    <Dialog title={harmful ? "This change may do harm" : ineffective ? "A part of this has no effect" : "Effect of this change"} onClose={() => answer(false)}>
      {(question.listed || question.plan.entities.length > 1) && <PlannedEntities of={question.plan} />}
      <PlanView of={question.plan} />
      <div className="dialog-actions">
        <button type="button" onClick={() => answer(false)}>
          Go back
        </button>
        <button type="button" className={harmful ? "danger" : "primary"} onClick={() => answer(true)}>
          {harmful ? "Change it anyway" : ineffective ? "Save it anyway" : "Make the change"}
        </button>
      </div>
    </Dialog>
  );
}
