// Blocks and unblocks a person. The result of a block stays open, because it says what still works.
import type { BlockPersonResponse } from "../api/responses.gen";
import { Field, Sentence } from "../components/basics";
import { FormDialog } from "../forms/dialog";
import { PropagationResult, Warnings } from "../keys/written";
import { useTeam } from "../session";
import { queryOf } from "../traffic/api";

export const whereOf = (paths: string[]) => (paths.some(Boolean) ? `under ${paths.join(", ")}` : "everywhere");

const pathOf = (name: string, query: Record<string, string> = {}): string => `people/${encodeURIComponent(name)}/block?${queryOf({ ...query, wait: "all" })}`;

function Sentences({ title, of }: { title: string; of: string[] }) {
  if (of.length === 0) return null;
  return (
    <div>
      <h3>{title}</h3>
      <ul className="steps wrap-any" aria-label={title}>
        {of.map((text, i) => (
          <li key={i}>
            <Sentence text={text} />
          </li>
        ))}
      </ul>
    </div>
  );
}

function Result({ of, onClose }: { of: BlockPersonResponse; onClose: () => void }) {
  const { person, user_paths, ended, left_alone, warnings = [], propagation } = of;
  return (
    <div className="fields">
      <p className="wrap-any">
        <strong>{person}</strong> is blocked {whereOf(user_paths)}.
      </p>
      {warnings.length > 0 && <Warnings of={warnings} />}
      <PropagationResult propagation={propagation} />
      <Sentences title="Ended" of={ended} />
      <Sentences title="Left alone" of={left_alone} />
      <div className="dialog-actions">
        <button type="button" className="primary" onClick={onClose} autoFocus>
          Done
        </button>
      </div>
    </div>
  );
}

export function BlockDialog({ name, onClose }: { name: string; onClose: () => void }) {
  const team = useTeam();
  return (
    <FormDialog<BlockPersonResponse>
      title="Block a person"
      action="Block"
      request={(form) => ({ method: "PUT", path: pathOf(name), body: { reason: String(form.get("reason")).trim(), user_path: team }, unplanned: true })}
      done={{ title: "Block a person", show: (blocked) => <Result of={blocked} onClose={onClose} /> }}
      onClose={onClose}
      danger
      labels={{ reason: "Reason" }}
    >
      <p className="wrap-any">
        The requests of <strong>{name}</strong> are rejected {whereOf([team])}, also those that an application makes in their name.
        {team === "" && " Their sessions and running streams end, their own keys are disabled, and they cannot sign in."}
      </p>
      <Field label="Reason" hint="Optional. Other administrators see it.">
        {(id, hint) => <input id={id} name="reason" aria-describedby={hint} autoComplete="off" />}
      </Field>
    </FormDialog>
  );
}

export function UnblockDialog({ name, path, onClose }: { name: string; path: string; onClose: () => void }) {
  return (
    <FormDialog title="Unblock a person" action="Unblock" request={() => ({ method: "DELETE", path: pathOf(name, { user_path: path }), unplanned: true })} done={`Lifted the block of ${name}`} onClose={onClose}>
      <p className="wrap-any">
        This lifts {path === "" ? "every block" : `the block under ${path}`} of <strong>{name}</strong>. Disabled keys stay disabled, and ended sessions need a new sign-in.
      </p>
    </FormDialog>
  );
}
