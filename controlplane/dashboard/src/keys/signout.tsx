// Ends a person's sessions, and names the nodes that have not confirmed it.
import { useMutation } from "@tanstack/react-query";

import { call, type ApiError } from "../api/client";
import type { Written } from "../api/types";
import { Dialog, Trouble } from "../components/basics";
import { Actions, Done } from "./result";

export function SignOutDialog({ path, onClose }: { path: string; onClose: () => void }) {
  const person = path.slice(path.lastIndexOf("/") + 1);
  const run = useMutation<Written, ApiError>({
    mutationFn: async () => {
      const { propagation, warnings = [] } = (await call<Written>("DELETE", `people/${encodeURIComponent(path)}/sessions?wait=all`)).data;
      return { propagation, ...(warnings.length > 0 && { warnings }) };
    },
  });
  return (
    <Dialog title={`Sign out ${person}`} onClose={onClose} sticky={run.isPending}>
      {run.isSuccess ? (
        <Done written={run.data} what={`${person} is signed out`} onClose={onClose} />
      ) : (
        <form
          className="fields"
          onSubmit={(event) => {
            event.preventDefault();
            run.mutate();
          }}
        >
          <p>
            The sessions, personal keys and running streams of this person end on every node. API keys are not affected. To prevent a new
            sign-in, disable the account at the identity provider.
          </p>
          {run.error !== null && <Trouble error={run.error} />}
          <Actions onClose={onClose} busy={run.isPending} action="Sign out" danger />
        </form>
      )}
    </Dialog>
  );
}
