// A span of time that a page is narrowed to.

export interface Range {
  hours: number; // before now; 0: `since` and `until` count
  since: string; // RFC 3339; "" = no bound
  until: string;
}

export const lastHours = (hours: number): Range => ({ hours, since: "", until: "" });

// A calendar month of UTC; 0 is this one.
export function monthRange(monthsAgo: number): Range {
  const now = new Date();
  const start = (ago: number) => new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - ago)).toISOString();
  return { hours: 0, since: start(monthsAgo), until: start(monthsAgo - 1) };
}

// Called for each question anew, so that "the last hour" moves on while a page stays open.
export const boundsOf = ({ hours, since, until }: Range) => (hours > 0 ? { since: new Date(Date.now() - hours * 3_600_000).toISOString(), until: "" } : { since, until });
