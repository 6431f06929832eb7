// "Add a node": the command for the next machine, and whether that machine has joined.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";

import { post, type Answer, type ApiError } from "../api/client";
import { useClusterNodes, type Refresh } from "../api/hooks";
import type { CreateInvitationResponse, InvitationInfo } from "../api/responses.gen";
import { Badge, Copy, Dialog, Field, Sentence, Time, Trouble } from "../components/basics";
import { toneOf } from "../components/verdict";
import { newId } from "../forms/edits";
import { Actions } from "../keys/result";
import { useInvitations } from "./invitations";

const kWhileWaiting: Refresh = { seconds: 2, paused: false };

// The button that had the focus is gone, and the one at the end would scroll past the first steps.
const focus = (element: HTMLElement | null) => element?.focus();

function Command({ text, label, id }: { text: string; label: string; id: string }) {
  return (
    <div className="secret">
      <pre className="mono" data-testid={id}>
        {text}
      </pre>
      <Copy text={text} label={label} />
    </div>
  );
}

function Progress({ of }: { of: InvitationInfo }) {
  const { state, used_by } = useInvitations(kWhileWaiting).data?.data.invitations.find(({ id }) => id === of.id) ?? of;
  const node = useClusterNodes(kWhileWaiting, state === "used").data?.data.nodes.find(({ node_id }) => node_id === used_by);
  if (state === "expired" || state === "revoked") return <Badge tone="bad">The invitation is {state}</Badge>;
  if (state !== "used") return <Badge tone="idle">Waiting for the node</Badge>;
  return node !== undefined && toneOf(node.verdict) === "ok" ? <Badge tone="ok">{used_by} has joined</Badge> : <Badge tone="info">{used_by} is starting</Badge>;
}

function Instructions({ invited, onClose }: { invited: CreateInvitationResponse; onClose: () => void }) {
  const { invitation, command, service_command, steps, warnings } = invited;
  return (
    <div className="fields" data-shown-once={invitation ? true : undefined}>
      <ol className="steps wrap-any" tabIndex={-1} ref={focus}>
        {steps.map((step) => (
          <li key={step}>
            <Sentence text={step} />
          </li>
        ))}
        <li>Run this on the new machine.{invitation && " It is shown only once."}</li>
      </ol>
      <Command text={command} label="the command" id="join" />
      {invitation && (
        <p className="muted small-text">
          Keep it secret: it gives one node access to the providers' keys. It expires <Time at={invitation.expires_at} />.
        </p>
      )}
      {service_command !== "" && (
        <details className="disclosure">
          <summary>With the Debian package</summary>
          <Command text={service_command} label="the command for the package" id="join-service" />
        </details>
      )}
      {warnings.map((warning) => (
        <div key={warning} className="notice tone-warn">
          <div>
            <Sentence text={warning} />
          </div>
        </div>
      ))}
      <div className="dialog-actions">
        <span className="apart" role="status">
          {invitation && <Progress of={invitation} />}
        </span>
        <button type="button" className="primary" onClick={onClose}>
          Done
        </button>
      </div>
    </div>
  );
}

export function JoinDialog({ onClose }: { onClose: () => void }) {
  const queries = useQueryClient();
  const [address, setAddress] = useState("");
  const [requestId] = useState(newId);
  const invite = useMutation<Answer<CreateInvitationResponse>, ApiError>({
    mutationFn: () => post<CreateInvitationResponse>("cluster/invitations", { address: address.trim(), request_id: requestId }),
    onError: () => void queries.invalidateQueries({ queryKey: ["cluster"] }), // The response may be all that was lost.
    gcTime: 0,
  });
  return (
    <Dialog title="Add a node" onClose={onClose} sticky={invite.isPending}>
      {invite.isSuccess ? (
        <Instructions invited={invite.data.data} onClose={onClose} />
      ) : (
        <form
          className="fields"
          onSubmit={(event) => {
            event.preventDefault();
            invite.mutate();
          }}
        >
          <p>You get the command for the new machine. The node then receives the whole policy, and serves requests like the others.</p>
          <details className="disclosure">
            <summary>The new machine reaches this node at another address</summary>
            <Field label="Address" hint="HOST or HOST:PORT of the node that serves this page">
              {(id, hint) => <input id={id} aria-describedby={hint} autoComplete="off" value={address} onChange={(event) => setAddress(event.target.value)} />}
            </Field>
          </details>
          {invite.error !== null && <Trouble error={invite.error} labels={{ address: "Address" }} />}
          <Actions busy={invite.isPending} action="Create the command" />
        </form>
      )}
    </Dialog>
  );
}
