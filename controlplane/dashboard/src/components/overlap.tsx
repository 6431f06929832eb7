// How long the old secret of a key or token works on after a rotation, so that its users have time to change.
import { Field } from "./basics";

export function OverlapField({ seconds, onChange }: { seconds: number; onChange: (seconds: number) => void }) {
  return (
    <Field label="The old secret">
      {(id) => (
        <select id={id} value={seconds} onChange={(event) => onChange(Number(event.target.value))}>
          <option value="0">Stops at once</option>
          <option value="3600">Works one more hour</option>
          <option value="86400">Works one more day</option>
          <option value="604800">Works one more week</option>
        </select>
      )}
    </Field>
  );
}
