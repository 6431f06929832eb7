// Installs a key for gossip on all members.
import { useMutation } from "@tanstack/react-query";
import { useState, type FormEvent } from "react";

import { post, type Answer, type ApiError } from "../api/client";
import type { InstallGossipKeyResponse } from "../api/responses.gen";
import { Copy, Dialog, Field, Trouble } from "../components/basics";
import { Actions } from "../keys/result";
import { Finished } from "./confirm";

const kKeyBytes = 32;

function newKey(): string {
  return btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(kKeyBytes))));
}

export function GossipKeyDialog({ onClose }: { onClose: () => void }) {
  const [key, setKey] = useState(newKey);
  const run = useMutation<Answer<InstallGossipKeyResponse>, ApiError>({ mutationFn: () => post("cluster/gossip-keys", { key: key.trim() }), gcTime: 0 });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run.mutate();
  };
  return (
    <Dialog title="Install a gossip key" onClose={onClose} sticky={run.isPending}>
      {run.isSuccess ? (
        <Finished onClose={onClose}>
          Every member accepts <strong className="mono">{run.data.data.key.fingerprint}</strong> now. Use it once no node lacks it.
        </Finished>
      ) : (
        <form className="fields" onSubmit={submit}>
          <Field label="Key" hint="Generated in this browser. Also add it to CLUSTER_GOSSIP_KEYS on all nodes, for their next start. It is not shown again.">
            {(id, hint) => <input id={id} className="mono" value={key} required autoComplete="off" spellCheck={false} aria-describedby={hint} onChange={(event) => setKey(event.target.value)} />}
          </Field>
          <div>
            <Copy text={key} label="the key" />
          </div>
          {run.error !== null && <Trouble error={run.error} />}
          <Actions busy={run.isPending} action="Install" />
        </form>
      )}
    </Dialog>
  );
}
