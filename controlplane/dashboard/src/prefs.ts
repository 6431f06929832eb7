// The user's preferences: theme and refresh interval, in a separate cookie for /admin.
import { useSyncExternalStore } from "react";

import { kAdminPath } from "./paths";

export type Theme = "system" | "light" | "dark";
export const kIntervals = [2, 5, 10, 30, 60, 300] as const;
export const kDefaultInterval = 30;

export interface Prefs {
  theme: Theme;
  refresh: number;
}

const kCookie = "aurora_prefs";
const listeners = new Set<() => void>();

function read(): Prefs {
  const found = document.cookie.split("; ").find((pair) => pair.startsWith(`${kCookie}=`));
  const [theme, refresh] = (found?.slice(kCookie.length + 1) ?? "").split(".");
  return {
    theme: theme === "light" || theme === "dark" ? theme : "system",
    refresh: kIntervals.find((seconds) => seconds === Number(refresh)) ?? kDefaultInterval,
  };
}

let current = read();

function apply(): void {
  if (current.theme === "system") delete document.documentElement.dataset.theme;
  else document.documentElement.dataset.theme = current.theme;
}
apply();

export function writeCookie(name: string, value: string): void {
  const secure = window.location.protocol === "https:" ? "; Secure" : "";
  document.cookie = `${name}=${value}; Path=${kAdminPath}; SameSite=Strict; Max-Age=31536000${secure}`;
}

export function setPrefs(change: Partial<Prefs>): void {
  current = { ...current, ...change };
  writeCookie(kCookie, `${current.theme}.${current.refresh}`);
  apply();
  for (const run of listeners) run();
}

export const usePrefs = () =>
  useSyncExternalStore(
    (run) => {
      listeners.add(run);
      return () => listeners.delete(run);
    },
    () => current,
  );
