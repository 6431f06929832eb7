// Turns a monitor into a guardrail that acts.
import { useQuery } from "@tanstack/react-query";
import { useState } from "react";

import { get, type Answer, type ApiError } from "../api/client";
import type { ListGuardrailTypesResponse } from "../api/responses.gen";
import { Field } from "../components/basics";
import { FormDialog } from "../forms/dialog";
import { saving } from "../forms/edits";
import { editOf } from "./edits";
import { kKinds, type Entity } from "./kinds";
import { editable } from "./rules";

const kGuardrails = kKinds.find((kind) => kind.path === "guardrails")!;
const kActions: Record<string, string> = {
  redact: "Redact: replace each value with a placeholder",
  withhold: "Withhold: replace the message with a notice",
  block: "Block: reject the request",
};

export function EnforceDialog({ of, onClose }: { of: Entity; onClose: () => void }) {
  const types = useQuery<Answer<ListGuardrailTypesResponse>, ApiError>({ queryKey: ["guardrail-types"], queryFn: ({ signal }) => get<ListGuardrailTypesResponse>("guardrails/types", signal) });
  const actions = types.data?.data.types.find(({ type }) => type === of.type)?.actions?.filter((each) => each !== "monitor") ?? [];
  const [chosen, setChosen] = useState<string>();
  const action = chosen ?? actions[0];
  const request = () => saving([editOf(kGuardrails, of, { ...editable(kGuardrails.message, of), action })]);
  return (
    <FormDialog title={`Enforce ${String(of.name)}?`} action="Enforce" request={request} done="Saved" onClose={onClose} undoable disabled={types.isLoading} error={types.error}>
      <p className="wrap-any">It will act on the requests of {of.user_path && of.user_path !== "/" ? String(of.user_path) : "all users"}, and of workflows that name it.</p>
      <Field label="Action" hint="The findings show what the first action would have done.">
        {(id, hint) => (
          <select id={id} name="action" aria-describedby={hint} required value={action ?? ""} onChange={({ target }) => setChosen(target.value)}>
            {actions.map((each) => (
              <option key={each} value={each}>
                {kActions[each] ?? each}
              </option>
            ))}
          </select>
        )}
      </Field>
    </FormDialog>
  );
}
