// The input for one value of policy. It reports only edits, so a value that is not touched stays exactly as it is.
// Text inputs are uncontrolled, because their text may be incomplete, as with a comma at the end of a list.
import { useRef, useState, type ChangeEvent, type ReactNode } from "react";

import { parseFreeJson } from "../api/json";
import { Field } from "../components/basics";
import { kModelNames } from "../traffic/models";
import { asList, choicesOf, hintOf, isNumber, isRedacted, isRequired, type FieldRule } from "./rules";
import { SuggestingInput } from "./suggest";

export interface InputProps {
  field: FieldRule;
  path: string; // "targets[0].weight"
  value: unknown;
  onChange: (value: unknown) => void; // undefined: the default
  redacted?: unknown; // the stored secret, where the API shows it in another field
}

type Edit = ChangeEvent<HTMLInputElement | HTMLTextAreaElement>;

const attributesOf = ({ field, path }: InputProps, id: string, hint?: string) => ({
  id,
  name: path,
  "aria-describedby": hint,
  required: isRequired(field),
  placeholder: field.example,
  autoComplete: "off",
  spellCheck: false,
});

function Labelled({ of, syntax, children }: { of: InputProps; syntax?: string; children: (attributes: ReturnType<typeof attributesOf>) => ReactNode }) {
  return (
    <Field label={of.field.label} hint={hintOf(of.field, syntax)}>
      {(id, hint) => children(attributesOf(of, id, hint))}
    </Field>
  );
}

function Choice(props: InputProps) {
  const { field, value, onChange } = props;
  const choices = choicesOf(field);
  const unset = choices.has(field.default ?? "") ? field.default! : "";
  const chosen = String(value ?? "") || unset;
  if (chosen !== "" && !choices.has(chosen)) choices.set(chosen, chosen);
  return (
    <Labelled of={props}>
      {(attributes) => (
        <select {...attributes} value={chosen} onChange={({ target }) => onChange(field.type === "bool" ? target.value === "true" : target.value || undefined)}>
          {unset === "" && (chosen === "" || !isRequired(field)) && <option value="">{isRequired(field) ? "Choose…" : "Default"}</option>}
          {[...choices].map(([stored, label]) => (
            <option key={stored} value={stored}>
              {label}
            </option>
          ))}
        </select>
      )}
    </Labelled>
  );
}

function Choices({ field, path, value, onChange }: InputProps) {
  const chosen = asList(value);
  return (
    <fieldset className="choices">
      <legend>{field.label}</legend>
      {[...choicesOf(field)].map(([stored, label]) => (
        <label key={stored} className="check">
          <input type="checkbox" name={path} value={stored} checked={chosen.includes(stored)} onChange={({ target }) => onChange(target.checked ? [...chosen, stored] : chosen.filter((each) => each !== stored))} />
          {label}
        </label>
      ))}
      <div className="hint">{hintOf(field)}</div>
    </fieldset>
  );
}

const onOneLine = (item: string): string => item.replaceAll("\n", "\\n").replaceAll("\r", "\\r");

function List(props: InputProps) {
  const { field, value, onChange } = props;
  const [stored] = useState(() => asList(value).map(String));
  const exact = field.format === "PROSE"; // spaces are part of a pattern
  const lines = exact || field.format === "CAPABILITY" || stored.some((item) => item.includes(",") || item !== item.trim());
  const edit = ({ target }: Edit) => {
    const parts = target.value.split(lines ? "\n" : ",");
    const items = parts.map((part) => stored.find((item) => onOneLine(item) === part) ?? (exact && part.trim() !== "" ? part : part.trim())).filter(Boolean);
    onChange(items.length === 0 && field.nullable ? null : items);
  };
  return (
    <Labelled of={props} syntax={lines ? "One per line" : "Separated by commas"}>
      {(attributes) => (
        <>
          {lines ? <textarea {...attributes} rows={3} defaultValue={stored.map(onOneLine).join("\n")} onChange={edit} /> : <SuggestingInput {...attributes} field={field} defaultValue={stored.join(", ")} onChange={edit} />}
          {field.nullable && asList(value).length === 0 && (
            <label className="check">
              <input type="checkbox" aria-label={`Allow none: ${field.label}`} checked={Array.isArray(value)} onChange={({ target }) => onChange(target.checked ? [] : null)} />
              Allow none
            </label>
          )}
        </>
      )}
    </Labelled>
  );
}

function Numeral(props: InputProps) {
  const { field, value, onChange } = props;
  const [text] = useState(value === 0 && !field.optional && !field.required ? "" : String(value ?? ""));
  const edit = ({ target }: Edit) => {
    const number = target.value === "" ? undefined : Number(target.value);
    target.setCustomValidity(number === 0 && field.zero === "REJECTED" ? `0 is not allowed. Enter a higher value, or leave it empty for the default: ${field.default}.` : "");
    onChange(number);
  };
  return (
    <Labelled of={props}>
      {(attributes) => <input {...attributes} type="number" min={field.min ?? 0} max={field.max} step={field.type === "integer" ? 1 : "any"} defaultValue={text} onChange={edit} />}
    </Labelled>
  );
}

const kLifetimeDays = [7, 30, 90, 365];

function Moment(props: InputProps) {
  const { field, value, onChange } = props;
  const [text] = useState(String(value ?? "").slice(0, 19));
  const input = useRef<HTMLInputElement>(null);
  const report = (local: string) => onChange(local === "" ? undefined : new Date(`${local}Z`).toISOString());
  const preset = (days: number) => {
    input.current!.value = days === 0 ? "" : new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 19);
    report(input.current!.value);
  };
  return (
    <Labelled of={props} syntax="In UTC">
      {(attributes) => (
        <div className="beside">
          <input {...attributes} ref={input} type="datetime-local" step={1} max="9999-12-31T23:59:59" defaultValue={text} onChange={({ target }) => report(target.value)} />
          {field.default === "never" && (
            <select aria-label={`${field.label}: presets`} value="" onChange={({ target }) => preset(Number(target.value))}>
              <option value="">Preset</option>
              <option value="0">Never</option>
              {kLifetimeDays.map((days) => (
                <option key={days} value={days}>
                  In {days} days
                </option>
              ))}
            </select>
          )}
        </div>
      )}
    </Labelled>
  );
}

// The API returns a secret's redacted form, and keeps the secret if it gets that form back.
function Secret(props: InputProps) {
  const { field, value, redacted, onChange } = props;
  const [first] = useState(String(value ?? ""));
  const kept = isRedacted(first) ? first : undefined;
  const shown = String(redacted ?? kept ?? "");
  return (
    <Labelled of={shown === "" ? props : { ...props, field: { ...field, default: undefined, required: false, example: shown } }} syntax={shown === "" ? "Stored encrypted" : "Leave it empty to keep the stored one"}>
      {(attributes) => (
        <>
          <input {...attributes} type={field.name === "url" ? "text" : "password"} autoComplete="new-password" defaultValue={kept === undefined ? first : ""} onChange={({ target }) => onChange(target.value || kept)} />
          {kept !== undefined && !field.required && (value === kept || value === undefined) && (
            <label className="check">
              <input type="checkbox" aria-label={`Remove: ${field.label}`} checked={value === undefined} onChange={({ target }) => onChange(target.checked ? undefined : kept)} />
              Remove
            </label>
          )}
        </>
      )}
    </Labelled>
  );
}

function FreeJson(props: InputProps) {
  const [text] = useState(props.value ? JSON.stringify(props.value, null, 2) : "");
  const edit = ({ target }: Edit) => {
    try {
      props.onChange(target.value.trim() === "" ? undefined : parseFreeJson(target.value));
      target.setCustomValidity("");
    } catch (error) {
      target.setCustomValidity(`This is not JSON: ${(error as Error).message}`);
    }
  };
  return (
    <Labelled of={props} syntax="A JSON object">
      {(attributes) => <textarea {...attributes} className="mono" rows={3} defaultValue={text} onChange={edit} />}
    </Labelled>
  );
}

function Text(props: InputProps) {
  const { field, value, onChange } = props;
  const isScope = field.name === "scope"; // "path:/team" is shown as "/team"
  const [text] = useState(isScope ? String(value ?? "").replace(/^path:/, "") : String(value ?? ""));
  const editLine = (line: string) => onChange(isScope && line.startsWith("/") ? `path:${line}` : line || undefined);
  return (
    <Labelled of={props}>
      {(attributes) =>
        field.format === "PROSE" ? (
          <textarea {...attributes} rows={4} defaultValue={text} onChange={({ target }) => onChange(target.value)} />
        ) : (
          <SuggestingInput {...attributes} field={field} list={field.suggest_models ? kModelNames : undefined} defaultValue={text} onChange={({ target }) => editLine(target.value.trim())} />
        )
      }
    </Labelled>
  );
}

export function Input(props: InputProps) {
  const { field } = props;
  if (choicesOf(field).size > 0) return field.list ? <Choices {...props} /> : <Choice {...props} />;
  if (field.list) return <List {...props} />;
  if (isNumber(field)) return <Numeral {...props} />;
  if (field.type === "time") return <Moment {...props} />;
  if (field.type === "secret") return <Secret {...props} />;
  return field.type === "json" ? <FreeJson {...props} /> : <Text {...props} />;
}
