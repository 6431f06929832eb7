// Undoes changes of policy after a question if that would do harm, and reports the result in a toast.
import { useMutation, useQueryClient } from "@tanstack/react-query";

import { kDeclined, type ApiError } from "../api/client";
import type { UndoChangeResponse } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Trouble } from "../components/basics";
import { toast } from "../components/toast";
import { toastWritten } from "../keys/written";
import { writeReviewed } from "../plans/review";

// `changes`: their ids, the oldest first. `partial`: skip the entities that cannot be restored.
// `enableKeys`: also enable the keys that a larger change has disabled.
export function UndoButton({ changes, partial = false, enableKeys = false }: { changes: string[]; partial?: boolean; enableKeys?: boolean }) {
  const queries = useQueryClient();
  const run = useMutation<void, ApiError>({
    mutationFn: async () => {
      for (const id of [...changes].reverse()) {
        const { data } = await writeReviewed<UndoChangeResponse>({ method: "POST", path: `changes/${encodeURIComponent(id)}/undo?partial=${partial}&wait=all&timeout_ms=3000`, body: enableKeys ? { enable_keys: true } : {} });
        toastWritten(`Undone: ${data.undone.summary}`, data, data.keys_left_disabled > 0 && <UndoButton changes={[id]} partial={partial} enableKeys />);
      }
    },
    onError: (error) => {
      if (error.code === kDeclined) return;
      const body = (
        <>
          <Trouble error={error} />
          {error.status === 409 && !partial && <UndoButton changes={changes} partial enableKeys={enableKeys} />}
        </>
      );
      toast("Not undone", body, true);
    },
    onSettled: () => void queries.invalidateQueries(),
  });
  return (
    <ActionButton needs="write" team className="small undo" disabled={run.isPending} onClick={() => run.mutate()}>
      {run.isPending ? "Undoing…" : enableKeys ? "Enable the keys too" : partial ? "Undo what can be undone" : "Undo"}
    </ActionButton>
  );
}
