import type { FormEvent } from "react";

import { Dialog, Field, Trouble } from "../components/basics";
import { Rules } from "./explained";
import { kModelNames, ModelNames } from "./models";
import { useTrial } from "./trial";

// Asks this node where a request would go now. No provider is asked.
export function Whereto({ onClose }: { onClose: () => void }) {
  const { found, error, busy, ask } = useTrial();
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    ask(String(form.get("key")).trim(), String(form.get("model")).trim(), "hi");
  };
  return (
    <Dialog title="Where would a request go?" onClose={onClose} edited={false}>
      <form className="fields" onSubmit={submit}>
        <ModelNames />
        <Field label="Model or alias">{(id) => <input id={id} name="model" required autoComplete="off" placeholder="openai/gpt-4o" list={kModelNames} />}</Field>
        <Field label="Key" hint="The name or id of an API key, not the key itself.">
          {(id, hint) => <input id={id} name="key" required autoComplete="off" aria-describedby={hint} />}
        </Field>
        <div className="dialog-actions">
          <button type="submit" className="primary" disabled={busy}>
            Look
          </button>
        </div>
      </form>
      {error !== null && <Trouble error={error} />}
      {found !== null && (
        <div role="status">
          <p>
            <strong>{found.result}</strong>
          </p>
          <Rules of={found} />
        </div>
      )}
    </Dialog>
  );
}
