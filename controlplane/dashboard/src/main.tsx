import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { StrictMode, useEffect } from "react";
import { createRoot } from "react-dom/client";

import type { ApiError } from "./api/client";
import { Empty, Skeleton, Trouble } from "./components/basics";
import { onDemand } from "./components/ondemand";
import { Link, Shell } from "./components/shell";
import { SignIn } from "./pages/signin";
import { kBase, navigate, useParam, usePath } from "./router";
import { SessionProvider, useSession, useTeam } from "./session";
import "./styles/theme.css";
import "./styles/layout.css";
import "./styles/parts.css";
import "./styles/forms.css";
import "./styles/console.css";
import "./styles/picture.css";
import "./styles/firstrun.css";
import "./styles/conversation.css";

const Overview = onDemand(() => import("./pages/overview"));
const Cluster = onDemand(() => import("./pages/cluster"));
const Spend = onDemand(() => import("./pages/spend"));
const Findings = onDemand(() => import("./pages/findings"));
const Teams = onDemand(() => import("./pages/teams"));
const People = onDemand(() => import("./pages/people"));
const Person = onDemand(() => import("./pages/person"));
const Tools = onDemand(() => import("./pages/tools"));
const Models = onDemand(() => import("./pages/models"));
const Keys = onDemand(() => import("./pages/keys"));
const Policy = onDemand(() => import("./pages/policy"));
const Requests = onDemand(() => import("./pages/requests"));
const Providers = onDemand(() => import("./pages/providers"));
const Objects = onDemand(() => import("./pages/objects"));
const Limits = onDemand(() => import("./pages/limits"));
const Playground = onDemand(() => import("./pages/playground"));
const Running = onDemand(() => import("./pages/running"));
const Events = onDemand(() => import("./pages/events"));
const Backups = onDemand(() => import("./pages/backups"));
const Changes = onDemand(() => import("./pages/changes"));
const History = onDemand(() => import("./pages/history"));
const Sync = onDemand(() => import("./pages/sync"));
const Rehearsal = onDemand(() => import("./pages/rehearsal"));
const Joining = onDemand(() => import("./pages/joining"));
const Files = onDemand(() => import("./pages/files"));
const Access = onDemand(() => import("./pages/access"));
const Review = onDemand(() => import("./pages/review"));
const Grants = onDemand(() => import("./pages/grants"));
const Secrets = onDemand(() => import("./pages/secrets"));
const Retiring = onDemand(() => import("./pages/retiring"));
const Settings = onDemand(() => import("./pages/settings"));

const queries = new QueryClient({
  defaultOptions: {
    queries: {
      // Retry, because behind a proxy another node may answer if the first one has just died.
      retry: (failures, error) => failures < 2 && ((error as ApiError).status === 0 || (error as ApiError).status >= 502),
      retryDelay: 250,
      refetchOnWindowFocus: true,
      staleTime: 1000,
    },
  },
});

function Page() {
  const path = usePath();
  const [kind] = useParam("kind", "providers");
  const [name] = useParam("name", "");
  const team = useTeam();
  useEffect(() => {
    if (path === "/") navigate(`${kBase}/${team === "" ? "overview" : "teams"}`, true);
    if (path === "/settings") navigate(`${kBase}/settings/routing`, true);
  }, [path, team]);
  if (path === "/overview") return <Overview />;
  if (path === "/spend") return <Spend />;
  if (path === "/cluster") return <Cluster />;
  if (path === "/running") return <Running />;
  if (path === "/events") return <Events />;
  if (path === "/backups") return <Backups />;
  if (path === "/sync") return <Sync />;
  if (path === "/rehearsal") return <Rehearsal />;
  if (path === "/joining") return <Joining />;
  if (path === "/files") return <Files />;
  if (path === "/findings") return <Findings />;
  if (path === "/teams") return <Teams />;
  if (path === "/people") return name === "" ? <People /> : <Person key={name} name={name} />;
  if (path === "/tools") return <Tools />;
  if (path === "/models") return <Models />;
  if (path === "/keys") return <Keys />;
  if (path === "/policy") return kind === "providers" ? <Providers /> : <Policy key={kind} />;
  if (path === "/requests") return <Requests />;
  if (path === "/providers") return <Providers />;
  if (path === "/objects") return <Objects />;
  if (path === "/limits") return <Limits />;
  if (path === "/playground") return <Playground />;
  if (path === "/access") return <Access />;
  if (path === "/review") return <Review />;
  if (path === "/grants") return <Grants />;
  if (path === "/secrets") return <Secrets />;
  if (path === "/retiring") return <Retiring />;
  if (path === "/history") return <History />;
  if (path === "/changes") return <Changes />;
  if (path.startsWith("/settings/")) return <Settings key={path} tab={path.slice("/settings/".length)} />;
  if (path === "/" || path === "/settings") return null;
  return (
    <Empty title="There is no such page">
      <p>
        <Link to="/overview">Go to the overview</Link>
      </p>
    </Empty>
  );
}

function App() {
  const { state, ask } = useSession();
  if (state.kind === "asking") return <Skeleton label="Loading" />;
  if (state.kind === "unreachable") {
    return (
      <main className="signin">
        <Trouble error={state.error} retry={() => void ask()} />
      </main>
    );
  }
  if (state.kind === "out") return <SignIn ended={state.ended} tokenAccepted={state.tokenAccepted} issuer={state.issuer} />;
  return (
    <Shell>
      <Page />
    </Shell>
  );
}

createRoot(document.getElementById("root")!).render(
  <StrictMode>
    <QueryClientProvider client={queries}>
      <SessionProvider>
        <App />
      </SessionProvider>
    </QueryClientProvider>
  </StrictMode>,
);
