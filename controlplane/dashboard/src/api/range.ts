// A span of time that a page is narrowed to.

export interface Range {
  hours: number; // before now; 0: `since` and `until` count
  since: string; // RFC 3339; "" = no bound
  until: string;
}

export const lastHours = (hours: number): Range => ({ hours, since: "", until: "" });

// Called for each question anew, so that "the last hour" moves on while a page stays open.
export const boundsOf = ({ hours, since, until }: Range) => (hours > 0 ? { since: new Date(Date.now() - hours * 3_600_000).toISOString(), until: "" } : { since, until });
