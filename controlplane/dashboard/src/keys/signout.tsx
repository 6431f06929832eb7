// Ends a person's sessions, and names the nodes that have not confirmed it.
import type { ReactNode } from "react";

import { FormDialog } from "../forms/dialog";

export function SignOutDialog({ path, onClose }: { path: string; onClose: () => void }): ReactNode {
  const person = path.slice(path.lastIndexOf("/") + 1);
  return (
    <FormDialog title={`Sign out ${person}`} action="Sign out" request={() => ({ method: "DELETE", path: `people/${encodeURIComponent(path)}/sessions?wait=all`, unplanned: true })} done={`${person} is signed out`} onClose={onClose} danger>
      <p>The sessions, personal keys and running streams of this person end on every node. API keys are not affected. To prevent a new sign-in, disable the account at the identity provider.</p>
    </FormDialog>
  );
}
