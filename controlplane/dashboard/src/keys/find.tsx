// Finds the key that has a secret, as after a leak. The secret goes into the body of one call, and never into the address.
import { useMutation } from "@tanstack/react-query";
import type { FormEvent, ReactNode } from "react";

import { post, type ApiError } from "../api/client";
import type { FindAuthKeyResponse } from "../api/responses.gen";
import { Field, Trouble } from "../components/basics";
import { CancelButton, Dialog } from "../components/dialog";
import { toast } from "../components/toast";
import { absolute } from "../format";
import { checkWholeKey } from "./whole";

// Returns true for a text that must not be searched for, because a search is in the address and so in the browser's history.
export const isSecret = (text: string): boolean => /sk_a(ur|dm)_[\w-]{20,}/.test(text);

// `secret`: what the field begins with. `onFound` gets the key's id.
export function FindDialog({ secret, onFound, onClose }: { secret: string; onFound: (id: string) => void; onClose: () => void }): ReactNode {
  const find = useMutation<FindAuthKeyResponse, ApiError, string>({
    mutationFn: async (typed) => {
      checkWholeKey(typed);
      return (await post<FindAuthKeyResponse>("auth-keys/find", { secret: typed })).data;
    },
    onSuccess: ({ auth_key, valid_until }) => {
      if (valid_until) toast("A rotation has replaced this secret", `Its validity ends at ${absolute(valid_until)}.`, true);
      onFound(auth_key?.id ?? "");
      onClose();
    },
    gcTime: 0,
  });
  const submit = (event: FormEvent<HTMLFormElement>): void => {
    event.preventDefault();
    find.mutate(String(new FormData(event.currentTarget).get("secret")).trim());
  };
  return (
    <Dialog title="Find a key by its secret" onClose={onClose} edited={false}>
      <form className="fields" onSubmit={submit}>
        <Field label="Secret" hint="It is sent once, and not stored in this browser.">
          {(id, hint) => <input id={id} name="secret" type="password" required autoComplete="off" placeholder="sk_aur_…" defaultValue={secret} aria-describedby={hint} />}
        </Field>
        {find.error !== null && <Trouble error={find.error} />}
        <div className="dialog-actions">
          <CancelButton />
          <button type="submit" className="primary">
            Find
          </button>
        </div>
      </form>
    </Dialog>
  );
}
