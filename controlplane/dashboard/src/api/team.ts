// Which team the pages show to a person who administers several. The choice lasts as long as the browser's tab.
const kStored = "aurora-team";

let shown = "";

// "": the caller has no choice.
export const shownTeam = (): string => shown;

export function offerTeams(paths: string[]): void {
  shown = paths.length < 2 ? "" : (paths.find((path) => path === sessionStorage.getItem(kStored)) ?? paths[0] ?? "");
}

// Loads the page again, without the filters and cached responses of the previous team.
export function switchTeam(path: string): void {
  sessionStorage.setItem(kStored, path);
  const kind = new URLSearchParams(location.search).get("kind");
  location.assign(location.pathname + (kind === null ? "" : `?${new URLSearchParams({ kind })}`));
}

// A usage report without a path would be that of the first team.
export function ofShownTeam(path: string): string {
  const [, report, query] = /^(people|access|access\/review|usage\/(?:summary|log|keys|teams|secrets))(?:\?(.*))?$/.exec(path) ?? [];
  const parameters = new URLSearchParams(query);
  if (shown === "" || report === undefined || parameters.get("user_path")) return path;
  parameters.set("user_path", shown);
  return `${report}?${parameters}`;
}
