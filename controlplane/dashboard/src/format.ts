// Formats numbers and times for people. The API uses UTC; the page shows local times with their zone.

const relative = new Intl.RelativeTimeFormat("en", { numeric: "always", style: "narrow" });
const whole = new Intl.NumberFormat("en");
const short = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });
const dollars = new Intl.NumberFormat("en", { style: "currency", currency: "USD" });
const smallDollars = new Intl.NumberFormat("en", { style: "currency", currency: "USD", maximumFractionDigits: 4 });
const exactDollars = new Intl.NumberFormat("en", { style: "currency", currency: "USD", maximumFractionDigits: 9 });

// A configured amount, which is never rounded.
export const exactUsd = (n: number) => exactDollars.format(n);
export const count = (n: number) => whole.format(n);
export const compact = (n: number) => (Math.abs(n) < 10_000 ? whole.format(n) : short.format(n));

export function size(bytes: number): string {
  const step = Math.min(3, Math.max(0, Math.floor(Math.log10(Math.max(1, bytes)) / 3)));
  return `${short.format(bytes / 1000 ** step)} ${["B", "kB", "MB", "GB"][step]!}`;
}

export function usd(n: number): string {
  if (n > 0 && n < 0.0001) return "< $0.0001";
  return (Math.abs(n) < 1 ? smallDollars : dollars).format(n);
}

export const percent = (part: number, all: number) =>
  all === 0 ? "0%" : `${((100 * part) / all).toFixed(part === 0 || part === all ? 0 : (100 * part) / all < 1 ? 2 : 1)}%`;

export function millis(ms: number): string {
  if (ms < 1) return ms === 0 ? "0 ms" : `${ms.toFixed(1)} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)} s`;
  return `${Math.round(ms / 60_000)} min`;
}

export function ago(from: number, now: number): string {
  const s = Math.round((now - from) / 1000);
  if (Math.abs(s) < 1) return "just now";
  if (Math.abs(s) < 60) return relative.format(-s, "second");
  if (Math.abs(s) < 3600) return relative.format(-Math.round(s / 60), "minute");
  if (Math.abs(s) < 86_400) return relative.format(-Math.round(s / 3600), "hour");
  return relative.format(-Math.round(s / 86_400), "day");
}

export const absolute = (iso: string) =>
  new Date(iso).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "long" });

export function span(seconds: number): string {
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)} h ${Math.floor((seconds % 3600) / 60)} min`;
  return `${Math.floor(seconds / 86_400)} d ${Math.floor((seconds % 86_400) / 3600)} h`;
}

// Requests without a price add nothing to a sum. A sum of such requests alone is not known, which is not the same as 0.
// A sum that includes estimated prices is marked as approximate.
export function spent(sum: { cost_usd: number; unpriced: number; estimated?: number }): string {
  if (sum.cost_usd === 0 && sum.unpriced > 0) return "unpriced";
  return `${(sum.estimated ?? 0) > 0 ? "≈" : ""}${usd(sum.cost_usd)}`;
}
export const spentNano = (sum: { cost_nano_usd: number; unpriced: number; estimated?: number }) => spent({ ...sum, cost_usd: sum.cost_nano_usd / 1e9 });
