// Whether people can make requests.
import { usePolled, type Refresh } from "../api/hooks";
import type { ListPeopleResponse } from "../api/responses.gen";
import { Badge, type Tone } from "../components/basics";
import { Link } from "../components/shell";
import { queryOf } from "../traffic/api";
import { pageOf } from "./api";

const kNamed = 5;

export const kPersonStates: Record<string, { tone: Tone; text: string }> = {
  active: { tone: "ok", text: "Active" },
  near_limit: { tone: "warn", text: "Near the limit" },
  over_budget: { tone: "bad", text: "Over budget" },
  team_over_budget: { tone: "bad", text: "Team over budget" },
  blocked: { tone: "bad", text: "Blocked" },
};

export const PersonState = ({ state }: { state: string }) => <Badge tone={kPersonStates[state]?.tone ?? "idle"}>{kPersonStates[state]?.text ?? state}</Badge>;

// Names the people of a team who have used most or all of their own budgets.
export function PeopleAtLimit({ path, refresh }: { path: string; refresh: Refresh }) {
  const query = queryOf({ user_path: path, sort: "-budget.used", page_size: "100" });
  const people = usePolled<ListPeopleResponse>(["people", "at limit", query], `people?${query}`, refresh).data?.data.people ?? [];
  const rows = ["over_budget", "near_limit"].map((state) => ({ state, named: people.filter((person) => person.state === state) })).filter(({ named }) => named.length > 0);
  if (rows.length === 0) return null;
  return (
    <ul className="card attention" aria-label="People at their limit">
      {rows.map(({ state, named }) => (
        <li key={state}>
          <span>
            <PersonState state={state} />
          </span>
          <span className="names">
            {named.slice(0, kNamed).map(({ name }) => (
              <Link key={name} to={pageOf(name)} className="linked-line">
                {name}
              </Link>
            ))}
            {named.length > kNamed && <span className="muted">and more</span>}
          </span>
          <Link to={`/people?${queryOf({ path: path === "/" ? "" : path, state })}`}>See all</Link>
        </li>
      ))}
    </ul>
  );
}
