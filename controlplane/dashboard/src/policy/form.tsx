// The form for one entity of policy: its fields, or the whole of it as JSON.
import { useState } from "react";

import { Field } from "../components/basics";
import { kModelNames, ModelNames, useModelNames } from "../traffic/models";
import { readField, writeField, type FieldSpec } from "./fields";
import type { Entity } from "./kinds";

interface Props {
  field: FieldSpec;
  entity: Entity;
  isNew: boolean;
  onChange: (entity: Entity) => void;
}

function Choice({ field, entity, isNew, onChange, id, hint }: Props & { id: string; hint?: string }) {
  const value = readField(field, entity);
  const choices = Object.entries(field.choices ?? {});
  return (
    <select id={id} aria-describedby={hint} value={value} disabled={field.fixed === true && !isNew} onChange={(event) => onChange(writeField(field, entity, event.target.value))}>
      {!choices.some(([stored]) => stored === value) && <option value={value}>{value || "Default"}</option>}
      {choices.map(([stored, label]) => (
        <option key={stored} value={stored}>
          {label}
        </option>
      ))}
    </select>
  );
}

// Appends a name to the list, because nobody knows all of them.
function AddModel({ text, onAdd }: { text: string; onAdd: (text: string) => void }) {
  const names = useModelNames();
  if (names.length === 0) return null;
  return (
    <select aria-label="Add a model" className="small" value="" onChange={(event) => onAdd(text === "" ? event.target.value : `${text}, ${event.target.value}`)}>
      <option value="">Add a model…</option>
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}

function Input(props: Props & { id: string; hint?: string }) {
  const { field, entity, isNew, onChange, id, hint } = props;
  // The browser keeps the text as it was typed, with commas at its end; another key shows what is stored.
  const [changes, setChanges] = useState(0);
  if (field.as === "choice") return <Choice {...props} />;
  const shared = {
    id,
    "aria-describedby": hint,
    required: field.required,
    placeholder: field.placeholder,
    disabled: field.fixed === true && !isNew,
    autoComplete: "off",
    spellCheck: false,
  };
  const text = readField(field, entity);
  if (field.as === "lines" || field.as === "long") {
    return <textarea {...shared} rows={field.as === "long" ? 4 : 3} defaultValue={text} onChange={(event) => onChange(writeField(field, entity, event.target.value))} />;
  }
  const type = field.as === "secret" ? "password" : field.as === "number" ? "number" : "text";
  return (
    <>
      <input
        {...shared}
        key={changes}
        type={type}
        {...(type === "number" && { min: 0, step: "any" })}
        {...(field.as === "models" && field.many !== true && { list: kModelNames })}
        defaultValue={text}
        onChange={(event) => onChange(writeField(field, entity, event.target.value))}
      />
      {field.many === true && (
        <AddModel
          text={text}
          onAdd={(more) => {
            onChange(writeField(field, entity, more));
            setChanges(changes + 1);
          }}
        />
      )}
    </>
  );
}

export function EntityForm({ fields, entity, isNew, onChange }: { fields: readonly FieldSpec[]; entity: Entity; isNew: boolean; onChange: (entity: Entity) => void }) {
  return (
    <>
      {fields.some((field) => field.as === "models") && <ModelNames />}
      {fields
        .filter((field) => field.when === undefined || field.when(entity))
        .map((field) => (
          <Field key={field.at} label={field.label} hint={field.hint}>
            {(id, hint) => <Input field={field} entity={entity} isNew={isNew} onChange={onChange} id={id} hint={hint} />}
          </Field>
        ))}
    </>
  );
}
