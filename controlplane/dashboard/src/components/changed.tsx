const shown = (value: unknown) => (value === undefined || value === null ? "–" : typeof value === "string" ? value : JSON.stringify(value));
import type { ChangedField } from "../api/types";

export function ChangedFields({ of }: { of: ChangedField[] }) {
  return (
    <dl className="small-text wrap-any">
      {of.map((row) => (
        <div key={row.field}>
          <dt className="mono">{row.field}</dt>
          <dd>
            <del>{shown(row.before)}</del> <ins>{shown(row.after)}</ins>
          </dd>
        </div>
      ))}
    </dl>
  );
}
