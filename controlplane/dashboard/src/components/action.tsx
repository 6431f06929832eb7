// A button for what not every role may do.
import type { ComponentProps } from "react";

import { useSession } from "../session";

export type Permission = "operate" | "write" | "access";

interface Props extends ComponentProps<"button"> {
  needs?: Permission; // absent: it only reads
  team?: boolean; // a team may do it too, for what is its own
}

// Without the right the button is off and says why, so that people know whom to ask.
export function ActionButton({ needs, team = false, disabled = false, title, ...button }: Props) {
  const { state } = useSession();
  const rights = state.kind === "in" ? state.rights : [];
  const may = needs === undefined || rights.includes(needs) || (team && rights.includes("team"));
  const why = `This needs the permission "${needs}", which your role does not have.`;
  return <button type="button" {...button} disabled={disabled || !may} title={may ? title : why} />;
}
