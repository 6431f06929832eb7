// Undoes a change of policy after a question if that would do harm, and reports the result in a toast.
import type { ReactNode } from "react";

import { kDeclined, type ApiError } from "../api/client";
import type { UndoChangeResponse } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Trouble } from "../components/basics";
import { toast } from "../components/toast";
import { kWait } from "../forms/edits";
import { useWrite } from "../forms/write";
import { toastWritten } from "../keys/written";

// The fields of UndoChangeRequest, each with the label of the button that adds it.
const kOptions = { partial: "Undo what can be undone", force: "Overwrite the later changes…", enable_keys: "Enable the keys too" };
type Option = keyof typeof kOptions;

function Rejection({ error, change, options }: { error: ApiError; change: string; options: Option[] }): ReactNode {
  // The node names the options that would help.
  const helping = (["partial", "force"] as const).filter((option) => !options.includes(option) && error.message.includes(`--${option}`));
  return (
    <>
      <Trouble error={error} />
      <div className="dialog-actions">
        {helping.map((option) => (
          <UndoButton key={option} change={change} options={[...options, option]} />
        ))}
      </div>
    </>
  );
}

export function UndoButton({ change, options = [] }: { change: string; options?: Option[] }): ReactNode {
  const overwrites = options.includes("force");
  const run = useWrite<UndoChangeResponse>({
    request: () => ({ method: "POST", path: `changes/${encodeURIComponent(change)}/undo?${kWait}`, body: Object.fromEntries(options.map((option) => [option, true])), preview: overwrites, listed: overwrites }),
    onWritten: ({ data }) => toastWritten(`Undone: ${data.undone.summary}`, data, data.keys_left_disabled > 0 && <UndoButton change={change} options={[...options, "enable_keys"]} />),
    onError: (error) => {
      if (error.code !== kDeclined) toast("Not undone", <Rejection error={error} change={change} options={options} />, true);
    },
  });
  const added = options.at(-1);
  const label = added === undefined ? "Undo" : kOptions[added];
  return (
    <ActionButton needs="write" team className="small undo" aria-disabled={run.isPending} onClick={() => run.isPending || run.mutate()}>
      {run.isPending ? "Undoing…" : label}
    </ActionButton>
  );
}
