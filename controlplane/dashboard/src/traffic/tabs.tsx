import { Tabs } from "../components/shell";

const kTabs = [
  { to: "/requests", label: "Served" },
  { to: "/running", label: "Running now" },
] as const;

const kOfChanges = [
  { to: "/changes", label: "Audit log" },
  { to: "/files", label: "Policy as a file" },
] as const;

export const ChangeTabs = ({ current }: { current: (typeof kOfChanges)[number]["to"] }) => (
  <Tabs label="Audit log" of={kOfChanges.map((tab) => ({ ...tab, current: tab.to === current }))} />
);

const kOfProviders = [
  { to: "/providers", label: "Health" },
  { to: "/objects", label: "Stored objects" },
] as const;

export const ProviderTabs = ({ current }: { current: (typeof kOfProviders)[number]["to"] }) => (
  <Tabs label="Providers" of={kOfProviders.map((tab) => ({ ...tab, current: tab.to === current }))} />
);

const kOfAccess = [
  { to: "/access", label: "Admin tokens" },
  { to: "/grants", label: "Who can use what" },
  { to: "/review", label: "Review" },
  { to: "/secrets", label: "Secrets in prompts" },
] as const;

export const AccessTabs = ({ current }: { current: (typeof kOfAccess)[number]["to"] }) => (
  <Tabs label="Access" of={kOfAccess.map((tab) => ({ ...tab, current: tab.to === current }))} />
);

// A team may see neither running requests nor the guardrails.
const kOfTeams = [kTabs[0], { to: "/findings", label: "Guardrail findings" }] as const;

export const TeamRequestTabs = ({ current }: { current: (typeof kOfTeams)[number]["to"] }) => (
  <Tabs label="Requests" of={kOfTeams.map((tab) => ({ ...tab, current: tab.to === current }))} />
);

export const RequestTabs = ({ current }: { current: (typeof kTabs)[number]["to"] }) => (
  <Tabs label="Requests" of={kTabs.map((tab) => ({ ...tab, current: tab.to === current }))} />
);
