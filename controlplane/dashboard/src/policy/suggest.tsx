// Text inputs that offer the known teams, people and models. They read nothing until they get the focus.
import { useId, useState, type ComponentProps } from "react";

import { kOnce, usePolled } from "../api/hooks";
import { useSettled } from "../api/list";
import type { ListPeopleResponse, ListTeamsResponse } from "../api/responses.gen";
import { useTeam } from "../session";
import { queryOf } from "../traffic/api";
import { useModelNames } from "../traffic/models";
import type { FieldRule } from "./rules";

const kTeamsRead = "1000";
const kPeopleOffered = "20";

interface OfferProps {
  id: string;
  before: string; // the earlier items of a list, which an offer has to repeat
  typed: string;
}

function Options({ id, before, values }: OfferProps & { values: string[] }) {
  return (
    <datalist id={id}>
      {[...new Set(values)].map((value) => (
        <option key={value} value={before + value} />
      ))}
    </datalist>
  );
}

function usePathsBelow(user_path: string, enabled: boolean) {
  const query = queryOf({ user_path, sort: "user_path", page_size: kTeamsRead });
  const { data } = usePolled<ListTeamsResponse>(["teams", "offered", query], `usage/teams?${query}`, kOnce, enabled).data ?? {};
  return { paths: data?.teams.map((team) => team.user_path) ?? [], complete: data?.next_page_token === "" };
}

function Paths(props: OfferProps) {
  const { typed } = props;
  const own = useTeam();
  const parent = /^(\/[^/*\s]+)+(?=\/)/.exec(typed)?.[0] ?? "";
  const top = usePathsBelow(own, true);
  const isInKnown = top.paths.some((path) => typed.startsWith(`${path}/`));
  const below = usePathsBelow(parent, isInKnown);

  // The node names a similar path only after the write, when a new key already exists.
  const isUnknown = own === "" && top.complete && top.paths.length > 0 && /^\/[^*]/.test(typed) && !isInKnown && !top.paths.some((path) => path.startsWith(typed));
  return (
    <>
      <Options {...props} values={[own, ...top.paths, ...below.paths].filter(Boolean)} />
      {isUnknown && (
        <div className="lacking small-text wrap-any" role="status">
          /{typed.split("/")[1]} is not a known team.
        </div>
      )}
    </>
  );
}

function Owners(props: OfferProps) {
  const query = queryOf({ search: useSettled(props.typed), sort: "name", page_size: kPeopleOffered });
  const people = usePolled<ListPeopleResponse>(["people", "offered", query], `people?${query}`, kOnce).data?.data.people ?? [];
  return <Options {...props} values={people.map(({ name }) => name)} />;
}

const Models = (props: OfferProps) => <Options {...props} values={useModelNames()} />;

function offersOf({ name, format }: FieldRule) {
  if (name === "owner") return Owners;
  if (format === "MODEL_PATTERN") return Models;
  // A team's own `path` is new by its nature.
  return name === "scope" || (format === "USER_PATH" && name !== "path") ? Paths : undefined;
}

export function SuggestingInput({ field, ...input }: ComponentProps<"input"> & { field: FieldRule }) {
  const id = useId();
  const [text, setText] = useState<string | null>(null);
  const Offers = offersOf(field);
  if (Offers === undefined) return <input {...input} />;

  const before = (field.list && /^.*, */.exec(text ?? "")?.[0]) || "";
  return (
    <>
      <input {...input} list={id} onFocus={({ target }) => setText(target.value)} onInput={({ currentTarget }) => setText(currentTarget.value)} />
      {text === null ? <datalist id={id} /> : <Offers id={id} before={before} typed={text.slice(before.length).trim()} />}
    </>
  );
}
