// The session as the node reports it. Only this file handles the admin token, and only while sending it.
import { useQueryClient } from "@tanstack/react-query";
import { createContext, useCallback, useContext, useEffect, useMemo, useRef, useState, type ReactNode } from "react";

import { ApiError, call, get, setCsrfToken, whenSignedOut } from "./api/client";
import type { SessionState } from "./api/responses.gen";
import { offerTeams, shownTeam } from "./api/team";
import { rememberKey } from "./keys/remembered";

type State =
  | { kind: "asking" }
  | { kind: "unreachable"; error: ApiError }
  | { kind: "out"; ended: boolean; tokenAccepted: boolean; issuer: string }
  | { kind: "in"; expiresAt: string; name: string; role: string; userPath: string; userPaths: string[]; rights: string[] };

interface Sessions {
  state: State;
  ask(): Promise<void>;
  signIn(token: string): Promise<void>;
  signOut(): Promise<void>;
}

const Context = createContext<Sessions | null>(null);

export function SessionProvider({ children }: { children: ReactNode }) {
  const [state, setState] = useState<State>({ kind: "asking" });
  const queries = useQueryClient();
  const issuer = useRef("");

  const take = useCallback((session: SessionState) => {
    setCsrfToken(session.csrf_token ?? "");
    offerTeams(session.user_paths ?? []);
    issuer.current = session.issuer ?? "";
    setState(
      session.signed_in
        ? {
            kind: "in",
            expiresAt: session.expires_at ?? "",
            name: session.name ?? "",
            role: session.role ?? "admin",
            userPath: shownTeam() || (session.user_path ?? ""),
            userPaths: session.user_paths ?? [],
            rights: session.rights ?? [],
          }
        : { kind: "out", ended: false, tokenAccepted: session.token_accepted, issuer: session.issuer ?? "" },
    );
  }, []);

  const ask = useCallback(async () => {
    try {
      take((await get<SessionState>("session")).data);
    } catch (error) {
      setState({ kind: "unreachable", error: error as ApiError });
    }
  }, [take]);

  useEffect(() => {
    whenSignedOut(() => {
      setCsrfToken("");
      queries.clear();
      rememberKey("");
      setState({ kind: "out", ended: true, tokenAccepted: true, issuer: issuer.current });
    });
    void ask();
  }, [ask, queries]);

  const sessions = useMemo<Sessions>(
    () => ({
      state,
      ask,
      signIn: async (token) => take((await call<SessionState>("POST", "session", { token })).data),
      signOut: async () => {
        rememberKey("");
        const answer = await call<SessionState>("DELETE", "session");
        queries.clear();
        take(answer.data);
      },
    }),
    [state, ask, take, queries],
  );
  return <Context.Provider value={sessions}>{children}</Context.Provider>;
}

export function useSession(): Sessions {
  const sessions = useContext(Context);
  if (sessions === null) throw new Error("useSession outside of SessionProvider");
  return sessions;
}

// The path that a team's administrator is limited to; "" for other roles.
export function useTeam(): string {
  const { state } = useSession();
  return state.kind === "in" && state.role === "team" ? state.userPath : "";
}
