// Which pages the present role may read. No link, tab or menu entry leads to another one.
import { kKinds } from "../policy/kinds";
import { useTeam } from "../session";

const kPagesOfTeams = ["/overview", "/teams", "/people", "/requests", "/findings", "/keys", "/limits", "/playground", "/history", "/review", "/grants", "/secrets"];

function isOfTeams(to: string): boolean {
  const [path = "", query] = to.split("?");
  const wanted = new URLSearchParams(query).get("kind");
  return path === "/policy" ? kKinds.some((kind) => kind.path === wanted && kind.scoped) : kPagesOfTeams.includes(path);
}

// Every role but that of a team's administrator reads everything.
export function useMayOpen(): (to: string) => boolean {
  const team = useTeam();
  return (to) => team === "" || isOfTeams(to);
}
