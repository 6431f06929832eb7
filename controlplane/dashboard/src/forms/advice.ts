// The node advises commands and flags of aurora-ctl, and scripts read those texts. This gives the dashboard's way instead.
const kAdvice: [RegExp, string][] = [
  [/, or overwrite them with --force/g, ", or overwrite them"],
  [/\. If no earlier secret has leaked, add --restore-secrets|\. --partial undoes the rest|\. To enable them too: aurora-ctl undo \w+ --enable-keys/g, ""],
  [/, or disable them with --disable-keys \(in the API: disable_keys\)/g, ", or delete the team with the option that disables its keys"],
  [/run `aurora-ctl teams delete \S+ --disable-keys`/g, "delete the team with the option that disables its keys"],
  [/`aurora-ctl keys update \S+ (--enabled true|--expires TIME)`/g, "an edit of the key"],
  [/`aurora-ctl keys rotate \S+`/g, "a rotation"],
  [/declare the other with `aurora-ctl teams create (\S+)`/g, "first add the team $1"],
  [/`aurora-ctl people block`/g, "a block of the person"],
  [/use aurora-ctl people block or unblock instead/g, "block or unblock the person instead"],
  [/see `aurora-ctl tokens list`/g, "see the page Access"],
  [/; --force takes it from that owner/g, "; choose to take it from that owner"],
];

export const inWordsOfDashboard = (text: string): string => kAdvice.reduce((said, [advice, instead]) => said.replace(advice, instead), text);
