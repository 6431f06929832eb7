// The form for one entity of policy. Its fields, groups and rows follow from policy.proto.
import { useRef, useState, type ReactNode } from "react";

import { ModelNames } from "../traffic/models";
import { Input, type InputProps } from "./inputs";
import type { Entity } from "./kinds";
import { applies, asEntity, asList, fieldsOf, hintOf, isSet, memberOf, type FieldRule } from "./rules";
import { kMessages, type MessageName } from "./schema.gen";
import { hasIdleStrategy, newTarget, roleOfTarget } from "./targets";

interface Props {
  message: MessageName;
  entity: Entity;
  onChange: (entity: Entity) => void;
  children?: ReactNode; // they follow the common fields
}

const kRowsAtOnce = 32; // a catalog has thousands

function More({ changed, children }: { changed: FieldRule[]; children: ReactNode }) {
  const [wasOpen, setWasOpen] = useState(false);
  return (
    // The browser cannot point at an invalid input while it is folded away.
    <details className="more" onToggle={() => setWasOpen(true)} onInvalid={({ currentTarget }) => (currentTarget.open = true)}>
      <summary onClick={() => setWasOpen(true)}>
        More settings
        {changed.length > 0 && <span className="hint"> · set: {changed.map((field) => field.label).join(", ")}</span>}
      </summary>
      {wasOpen && <div className="inputs">{children}</div>}
    </details>
  );
}

function Rows({ field, path, value, onChange, message, parent }: InputProps & { message: MessageName; parent: Entity }) {
  const rows = asList(value).map(asEntity);
  // A row keeps its id when an earlier one is removed, and with it the text of its inputs.
  const [ids, setIds] = useState(() => rows.map((_, i) => i));
  const [stored] = useState(rows.length);
  const [shown, setShown] = useState(kRowsAtOnce);
  const isShown = (id: number) => id < shown || id >= stored;
  const one = kMessages[message].label;
  const isTarget = message === "AliasTarget";
  const add = () => {
    setIds([...ids, Math.max(stored, ...ids) + 1]);
    onChange([...rows, isTarget ? newTarget(parent) : {}]);
  };
  const remove = (index: number) => {
    setIds(ids.filter((_, i) => i !== index));
    onChange(rows.filter((_, i) => i !== index));
  };
  return (
    <fieldset className="group" name={path}>
      <legend>{field.label}</legend>
      <div className="hint">{hintOf(field)}</div>
      {ids.map(
        (id, i) =>
          isShown(id) && (
            <div key={id} className="form-row" role="group" aria-label={`${one} ${i + 1}`}>
              <div className="beside">
                <strong>
                  {one} {i + 1}
                  {isTarget && `: ${roleOfTarget(parent, i)}`}
                </strong>
                <button type="button" className="ghost small" aria-label={`Remove ${one.toLowerCase()} ${i + 1}`} onClick={() => remove(i)}>
                  Remove
                </button>
              </div>
              <Group message={message} path={`${path}[${i}].`} omit={field.omit} entity={rows[i] ?? {}} onChange={(row) => onChange(rows.map((old, k) => (k === i ? row : old)))} />
            </div>
          ),
      )}
      {shown < stored && (
        <button type="button" className="ghost small" onClick={() => setShown(shown * 4)}>
          Show more of the {rows.length}
        </button>
      )}
      <button type="button" className="small" disabled={rows.length >= (field.max_items ?? Infinity)} onClick={add}>
        Add {one.toLowerCase()}
      </button>
      {isTarget && hasIdleStrategy(parent) && <div className="notice tone-warn">The routing strategy has no effect until two targets have the same order.</div>}
    </fieldset>
  );
}

function Member({ parent, ...props }: InputProps & { parent: Entity }) {
  const { field, path, value, onChange } = props;
  if (field.message === undefined) return <Input {...props} redacted={parent.redacted_value} />;
  if (field.list) return <Rows {...props} message={field.message} parent={parent} />;
  return (
    <fieldset className="group">
      <legend>{field.label}</legend>
      <div className="form-row">
        <Group message={field.message} path={`${path}.`} omit={field.omit} entity={asEntity(value)} onChange={onChange} />
      </div>
    </fieldset>
  );
}

function Group({ message, entity, onChange, children, path, omit }: Props & { path: string; omit?: string }) {
  const fields = fieldsOf(message).filter((field) => field.name !== omit);
  // A stored value stays in view even where it has no meaning.
  const [stray] = useState(() => fields.filter((field) => field.oneof === undefined && !applies(field, entity) && isSet(field, entity[field.name])));
  const shownIn = (values: Entity) => fields.filter((field) => stray.includes(field) || applies(field, values));
  const shown = shownIn(entity);
  // An edit that hides a field removes its value, and undoing that edit restores it.
  const hidden = useRef<Entity>({});
  const change = (edited: FieldRule, value: unknown) => {
    const next = { ...entity, [memberOf(edited)]: value };
    const shownNext = shownIn(next);
    for (const field of shown.filter((each) => !shownNext.includes(each))) {
      hidden.current[field.name] = next[memberOf(field)];
      next[memberOf(field)] = field.list && !field.nullable ? [] : undefined;
    }
    for (const field of shownNext.filter((each) => !shown.includes(each))) {
      next[memberOf(field)] = hidden.current[field.name] ?? (field.oneof === undefined ? undefined : {});
    }
    onChange(next);
  };
  const member = (field: FieldRule) => (
    <Member key={field.name} field={field} path={path + memberOf(field)} parent={entity} value={entity[memberOf(field)]} onChange={(value) => change(field, value)} />
  );
  const rare = fields.some((field) => field.common !== undefined) ? shown.filter((field) => field.common === undefined) : [];
  return (
    <div className="inputs" data-message={message}>
      {shown.filter((field) => !rare.includes(field)).map(member)}
      {children}
      {rare.length > 0 && <More changed={rare.filter((field) => isSet(field, entity[memberOf(field)]))}>{rare.map(member)}</More>}
    </div>
  );
}

const suggestsModels = (message: MessageName): boolean => fieldsOf(message).some((field) => field.suggest_models || (field.message !== undefined && suggestsModels(field.message)));

export function EntityForm(props: Props) {
  return (
    <>
      {suggestsModels(props.message) && <ModelNames />}
      <Group {...props} path="" />
    </>
  );
}
