// Changes who votes on the leader. Their number stays odd, so two nodes come or go together.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent } from "react";

import { post, type Answer, type ApiError } from "../api/client";
import type { AddVotersResponse } from "../api/responses.gen";
import { Dialog, Field, Trouble } from "../components/basics";
import { Actions } from "../keys/result";
import { ConfirmDialog, Finished } from "./confirm";

export function PairDialog({ add, from, onClose }: { add: boolean; from: string[]; onClose: () => void }) {
  const queries = useQueryClient();
  const [pair, setPair] = useState(from.slice(0, 2));
  const run = useMutation<Answer<AddVotersResponse>, ApiError>({
    mutationFn: () => post(`voters/${add ? "add" : "remove"}`, { node_ids: pair }),
    onSuccess: () => queries.invalidateQueries({ queryKey: ["cluster"] }),
  });
  const choose = (node: string, on: boolean) => setPair(on ? [...pair, node] : pair.filter((each) => each !== node));
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run.mutate();
  };
  return (
    <Dialog title={add ? "Add two voters" : "Remove two voters"} onClose={onClose} sticky={run.isPending}>
      {run.isSuccess ? (
        <Finished onClose={onClose}>
          These vote now: {run.data.data.voters.filter((voter) => !voter.leaving).map((voter) => voter.node_id).join(", ")}.
        </Finished>
      ) : (
        <form className="fields" onSubmit={submit}>
          <p>{add ? "More voters survive more failures: three survive one, five survive two." : "The others elect the leader without them. Both remain members and keep serving."}</p>
          <fieldset className="fields">
            <legend>Two of these nodes</legend>
            {from.map((node) => (
              <label key={node} className="check">
                <input type="checkbox" checked={pair.includes(node)} onChange={(event) => choose(node, event.target.checked)} />
                {node}
              </label>
            ))}
          </fieldset>
          {run.error !== null && <Trouble error={run.error} />}
          <Actions busy={run.isPending} disabled={pair.length !== 2} action={add ? "Add them" : "Remove them"} danger={!add} />
        </form>
      )}
    </Dialog>
  );
}

export function RecoverDialog({ nodes, cluster, onClose }: { nodes: string[]; cluster: string; onClose: () => void }) {
  const [node, setNode] = useState(nodes[0] ?? "");
  return (
    <ConfirmDialog<unknown> title="Recover without a majority" word={cluster} action="Make it the only voter" path="voters/unsafe-recover" body={{ cluster_id: cluster }} on={node} done={() => `${node} is the only voter now. Add two more when they are available.`} onClose={onClose}>
      <p>
        Use this only if most voters are permanently lost. If they are still running, two nodes will lead (split brain). {node} decides alone from then on.
      </p>
      <Field label="Surviving node">
        {(id) => (
          <select id={id} value={node} onChange={(event) => setNode(event.target.value)}>
            {nodes.map((each) => (
              <option key={each}>{each}</option>
            ))}
          </select>
        )}
      </Field>
    </ConfirmDialog>
  );
}
