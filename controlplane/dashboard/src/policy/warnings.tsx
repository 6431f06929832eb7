// What the node warns of: names in the policy that refer to nothing, and settings that are risky.
import { useNodeStatus } from "../api/hooks";
import { Warnings } from "../keys/written";
import { useSession } from "../session";

function WarningsOf({ codes }: { codes: string[] }) {
  const { state } = useSession();
  const { faults = [] } = useNodeStatus(null, state.kind === "in" && state.role !== "team").data?.data ?? {};
  const warnings = faults.filter(({ code }) => codes.includes(code)).map(({ reason }) => reason);
  return warnings.length === 0 ? null : <Warnings of={warnings} />;
}

export const PolicyWarnings = () => <WarningsOf codes={["policy_warning", "budget_spent"]} />;
export const SettingsWarnings = () => <WarningsOf codes={["settings_warning", "export_behind"]} />;
