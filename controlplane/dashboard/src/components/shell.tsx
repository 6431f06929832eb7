// The frame around every page: navigation, theme, signing out.
import { useEffect, useState, type ReactNode } from "react";

import type { ApiError } from "../api/client";
import { switchTeam } from "../api/team";
import { OverwrittenChanges } from "../history/overwritten";
import { PlanQuestion } from "../plans/review";
import { sectionOf } from "../policy/kinds";
import { setPrefs, usePrefs, type Theme } from "../prefs";
import { useParam, usePath } from "../router";
import { useSession } from "../session";
import { Link, Trouble } from "./basics";
import { useMayOpen } from "./reach";
import { dismissToast, toast, Toasts } from "./toast";

interface Page {
  path: string;
  label: string;
  icon: string;
  also?: readonly string[]; // pages that belong to it
}

const kPagesByTask: Record<string, Page[]> = {
  Monitor: [
    { path: "/overview", label: "Overview", icon: "M3 12l3.5-4 3 2.5L15 4M3 15.5h12", also: ["/spend"] },
    { path: "/requests", label: "Requests", icon: "M3 4.5h12M3 9h12M3 13.5h7", also: ["/running"] },
  ],
  Organize: [
    { path: "/teams", label: "Teams", icon: "M6.5 8a2.3 2.3 0 1 0 0-4.6 2.3 2.3 0 0 0 0 4.6zM2 14.5c0-2.6 2-4 4.5-4s4.5 1.4 4.5 4M11.8 3.6a2.3 2.3 0 0 1 0 4.2M13.4 10.9c1.6.5 2.6 1.7 2.6 3.6", also: ["teams"] },
    { path: "/people", label: "People", icon: "M9 8.5a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM3.5 15.5c0-3 2.4-4.5 5.5-4.5s5.5 1.5 5.5 4.5" },
    { path: "/keys", label: "API keys", icon: "M10.4 7.6l5-5M13 5l2 2M6.5 15a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7z" },
    { path: "/limits", label: "Budgets and limits", icon: "M3.5 13.5a6.5 6.5 0 1 1 11 0M9 11.5l3-4", also: sectionOf("budgets").kinds },
  ],
  Connect: [
    { path: "/providers", label: "Providers", icon: "M3 4h12v4H3zM3 10h12v4H3zM5.5 6h.1M5.5 12h.1", also: ["providers", "/objects"] },
    { path: "/models", label: "Models", icon: "M9 2.5l6 3.2v6.6l-6 3.2-6-3.2V5.7zM3 5.7l6 3.2 6-3.2M9 8.9v6.6", also: [...sectionOf("aliases").kinds, "/retiring"] },
    { path: "/tools", label: "MCP", icon: "M6.5 2.5V6M11.5 2.5V6M4.5 6h9v2.5a4.5 4.5 0 0 1-9 0zM9 13v2.5", also: sectionOf("mcp-servers").kinds },
    { path: "/playground", label: "Playground", icon: "M3 4h12v8H8.5L5.5 15v-3H3z" },
  ],
  Protect: [
    { path: "/policy?kind=guardrails", label: "Guardrails", icon: "M9 2.5l5.5 2v4.2c0 3.3-2.3 5.6-5.5 6.8-3.2-1.2-5.5-3.5-5.5-6.8V4.5zM6.5 8.8l1.9 1.9 3.2-3.6", also: [...sectionOf("guardrails").kinds, "/findings"] },
    { path: "/access", label: "Access", icon: "M4 8h10v7.5H4zM6 8V5.5a3 3 0 0 1 6 0V8M9 11v1.5", also: ["/review", "/grants", "/secrets"] },
    { path: "/changes", label: "Audit log", icon: "M9 4.5V9l3 2M15 9a6 6 0 1 1-12 0 6 6 0 0 1 12 0z", also: ["/files"] },
  ],
  Operate: [
    { path: "/cluster", label: "Cluster", icon: "M9 6.6a2.1 2.1 0 1 0 0-4.2 2.1 2.1 0 0 0 0 4.2zM4.4 15.6a2.1 2.1 0 1 0 0-4.2 2.1 2.1 0 0 0 0 4.2zM13.6 15.6a2.1 2.1 0 1 0 0-4.2 2.1 2.1 0 0 0 0 4.2zM8 6.4l-2.6 5.2M10 6.4l2.6 5.2M6.5 13.5h5", also: ["/rehearsal", "/events", "/sync", "/joining", "/backups"] },
    { path: "/history", label: "History", icon: "M6 3.5L3 6.5l3 3M3 6.5h8a4 4 0 0 1 0 8H6" },
    { path: "/policy?kind=webhooks", label: "Webhooks", icon: "M4.5 12.5V8a4.5 4.5 0 0 1 9 0v4.5M3 12.5h12M7.5 15h3", also: sectionOf("webhooks").kinds },
    { path: "/settings/routing", label: "Settings", icon: "M3 5h7M13.5 5H15M3 13h1.5M8 13h7M11.7 6.7a1.7 1.7 0 1 0 0-3.4 1.7 1.7 0 0 0 0 3.4zM6.2 14.7a1.7 1.7 0 1 0 0-3.4 1.7 1.7 0 0 0 0 3.4z" },
  ],
};
const kPages = Object.values(kPagesByTask).flat();

// The page of the navigation to which the present one belongs.
function usePage(): Page | undefined {
  const path = usePath();
  const [kind] = useParam("kind", "providers");
  if (path === "/policy") return kPages.find((each) => each.path === `/policy?kind=${kind}` || each.also?.includes(kind) === true);
  return kPages.find((each) => path.startsWith(each.path.split("/", 2).join("/")) || each.also?.includes(path) === true);
}

export { Link };

export function Mark() {
  return (
    <svg viewBox="0 0 32 32" width="28" height="28" aria-hidden="true" className="mark">
      <rect width="32" height="32" rx="8" />
      <path d="M7 23 16 8l9 15" className="mark-a" />
      <path d="M11.5 19h9" className="mark-b" />
    </svg>
  );
}

export function ThemeChoice() {
  const { theme } = usePrefs();
  return (
    <select className="small" aria-label="Theme" value={theme} onChange={(event) => setPrefs({ theme: event.target.value as Theme })}>
      <option value="system">System theme</option>
      <option value="light">Light</option>
      <option value="dark">Dark</option>
    </select>
  );
}

function TeamChoice() {
  const { state } = useSession();
  if (state.kind !== "in" || state.userPaths.length < 2) return null;
  return (
    <select className="small" aria-label="Team shown" value={state.userPath} onChange={(event) => switchTeam(event.target.value)}>
      {state.userPaths.map((path) => (
        <option key={path}>{path}</option>
      ))}
    </select>
  );
}

// Only a node can delete the session's cookie, so a failure leaves the person signed in.
function SignOutButton() {
  const { signOut } = useSession();
  const leave = (): Promise<void> => signOut().then(dismissToast, (error: ApiError) => toast("You are still signed in", <Trouble error={error} retry={() => void leave()} />, true));
  return (
    <button type="button" className="small" onClick={() => void leave()}>
      Sign out
    </button>
  );
}

function Task({ name, pages, current }: { name: string; pages: Page[]; current: Page | undefined }) {
  if (pages.length === 0) return null;
  return (
    <div className="task" role="group" aria-label={name}>
      {pages.map((each) => (
        <Link key={each.path} to={each.path} current={each === current}>
          <svg viewBox="0 0 18 18" width="18" height="18" aria-hidden="true">
            <path d={each.icon} fill="none" stroke="currentColor" strokeWidth="1.6" strokeLinecap="round" strokeLinejoin="round" />
          </svg>
          <span>{each.label}</span>
        </Link>
      ))}
    </div>
  );
}

export function Shell({ children }: { children: ReactNode }) {
  const [menu, setMenu] = useState(false); // on narrow screens
  const page = usePage();
  const mayOpen = useMayOpen();
  useEffect(() => {
    document.title = `${page?.label ?? "Not found"} · Aurora`;
  }, [page]);
  return (
    <div className="shell">
      <a href="#main" className="skip">
        Skip to content
      </a>
      <header className="side">
        <Link to="/overview" className="brand">
          <Mark />
          <span>Aurora</span>
        </Link>
        <button type="button" className="small menu" aria-expanded={menu} aria-controls="pages" onClick={() => setMenu(!menu)}>
          {menu ? "Close" : "Menu"}
        </button>
        <nav aria-label="Pages" id="pages" data-open={menu} onClick={() => setMenu(false)}>
          {Object.entries(kPagesByTask).map(([task, pages]) => (
            <Task key={task} name={task} pages={pages.filter(({ path }) => mayOpen(path))} current={page} />
          ))}
        </nav>
        <div className="side-foot" data-open={menu}>
          <TeamChoice />
          <ThemeChoice />
          <SignOutButton />
        </div>
      </header>
      <main id="main" tabIndex={-1}>
        <OverwrittenChanges />
        {children}
        <Toasts />
        <PlanQuestion />
      </main>
    </div>
  );
}

export function PageHead({ title, about, children }: { title: string; about?: ReactNode; children?: ReactNode }) {
  return (
    <div className="page-head">
      <div>
        <h1>{title}</h1>
        {about !== undefined && <p className="muted">{about}</p>}
      </div>
      {children}
    </div>
  );
}

// The pages that stand together under one title.
export function Tabs({ of, label }: { of: readonly { to: string; label: string; current: boolean }[]; label: string }) {
  const mayOpen = useMayOpen();
  return (
    <nav className="tabs" aria-label={label}>
      {of.filter(({ to }) => mayOpen(to)).map((tab) => (
        <Link key={tab.to} to={tab.to} current={tab.current}>
          {tab.label}
        </Link>
      ))}
    </nav>
  );
}
