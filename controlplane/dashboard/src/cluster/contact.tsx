// Lets the cluster find a member that has a new address.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent, type ReactNode } from "react";

import { post, type Answer, type ApiError } from "../api/client";
import type { ContactNodeResponse } from "../api/responses.gen";
import { Dialog, Field, Trouble } from "../components/basics";
import { Actions } from "../keys/result";
import { Finished } from "./confirm";

export function ContactDialog({ onClose }: { onClose: () => void }): ReactNode {
  const queries = useQueryClient();
  const [address, setAddress] = useState("");
  const run = useMutation<Answer<ContactNodeResponse>, ApiError>({
    mutationFn: () => post("cluster/contact", { address: address.trim() }),
    onSuccess: () => queries.invalidateQueries({ queryKey: ["cluster"] }),
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    run.mutate();
  };
  return (
    <Dialog title="Contact a node" onClose={onClose} sticky={run.isPending}>
      {run.isSuccess ? (
        <Finished onClose={onClose}>{run.data.data.node_id} has responded there.</Finished>
      ) : (
        <form className="fields" onSubmit={submit}>
          <p>Use this if a member runs at a new address, and the others do not find it.</p>
          <Field label="Address" hint="Its IP address, and its gossip port if that differs from the others'.">
            {(id, hintId) => <input id={id} aria-describedby={hintId} value={address} onChange={(event) => setAddress(event.target.value)} autoComplete="off" spellCheck={false} autoCapitalize="off" required />}
          </Field>
          {run.error !== null && <Trouble error={run.error} labels={{ address: "Address" }} />}
          <Actions busy={run.isPending} disabled={false} action="Contact" />
        </form>
      )}
    </Dialog>
  );
}
