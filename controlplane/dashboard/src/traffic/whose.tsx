// The filter "Team or user": a path, or the name of a team or a person, which is looked up among the paths with requests.
import type { ReactNode } from "react";

import { kOnce } from "../api/hooks";
import type { Range } from "../api/range";
import { useUsage, type UsageQuery } from "../usage/api";

const kPathsRead = "100";
const kPathsOffered = 10;

export interface Whose {
  filter: UsageQuery;
  pending: boolean; // the name is being looked up
  choices: string[]; // the paths that the name may mean, if there are several
}

const nameOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1).toLowerCase();

function chooseAmong(paths: string[], typed: string): Omit<Whose, "pending"> {
  if (paths.includes(`/${typed}`)) return { filter: { user_path: `/${typed}` }, choices: [] };

  const name = typed.toLowerCase();
  const exact = paths.filter((path) => nameOf(path) === name);
  const found = exact.length > 0 ? exact : paths.filter((path) => nameOf(path).startsWith(name));
  if (found.length === 1) return { filter: { user_path: found[0]! }, choices: [] };

  // One person may have requests in several teams. The node also knows how a path spells a name with unusual characters.
  const names = new Set(found.map(nameOf));
  return { filter: { person: names.size === 1 ? nameOf(found[0]!) : typed }, choices: found.slice(0, kPathsOffered) };
}

export function useWhose(typed: string, range: Range): Whose {
  const isName = typed !== "" && !typed.includes("/");
  const whole = { ...range, since: range.since || "1970-01-01T00:00:00Z" };
  const paths = useUsage({ group_by: "path_tree", search: `/${typed}`, sort: "-requests", page_size: kPathsRead }, whole, kOnce, isName);
  if (!isName) return { filter: { user_path: typed }, pending: false, choices: [] };

  const pending = paths.isPending || paths.isPlaceholderData;
  return { ...chooseAmong(pending ? [] : (paths.data?.data.groups.map(({ group }) => group) ?? []), typed), pending };
}

export function WhoseChoices({ of, choose }: { of: Whose; choose: (path: string) => void }): ReactNode {
  if (of.choices.length === 0) return null;
  return (
    <div className="notice" role="group" aria-label="Matching paths">
      <div className="names">
        Several paths match. Choose one:
        {of.choices.map((path) => (
          <button key={path} type="button" className="small wrap-any" onClick={() => choose(path)}>
            {path}
          </button>
        ))}
      </div>
    </div>
  );
}
