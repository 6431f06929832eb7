// Pins the definition of an MCP tool that the page has shown, which makes the tool visible to clients.
import type { ReactNode } from "react";

import { get } from "../api/client";
import type { McpTool } from "../api/responses.gen";
import { FormDialog } from "../forms/dialog";
import { saving } from "../forms/edits";
import type { ReviewedRequest } from "../plans/review";
import { complete, editOf } from "./edits";
import { InFileNotice } from "./infile";
import { kKinds, type Entity } from "./kinds";
import { asEntity, asList, editable } from "./rules";

const kServers = kKinds.find((kind) => kind.path === "mcp-servers")!;

async function approving(server: string, { name, sha256 }: McpTool): Promise<ReviewedRequest> {
  const stored = (await get<Entity>(`mcp-servers/${encodeURIComponent(server)}`)).data;
  const pins = [...asList(stored.pins).filter((pin) => asEntity(pin).tool !== name), { tool: name, sha256 }];
  return saving([editOf(kServers, stored, complete(kServers, { ...editable(kServers.message, stored), pins }, stored))]);
}

export function ApproveDialog({ server, of, onClose }: { server: string; of: McpTool; onClose: () => void }): ReactNode {
  return (
    <FormDialog title={`Approve ${of.name}?`} action="Approve" request={() => approving(server, of)} done={`${of.name} is approved`} onClose={onClose} undoable>
      <p className="wrap-any">Clients get this tool of {server} for as long as its definition stays the same. Models read its description as an instruction:</p>
      <div className="said">{of.description || "It has no description."}</div>
      <p className="small-text muted wrap-any">
        The approval also covers its parameters. SHA-256: <span className="mono">{of.sha256}</span>
      </p>
      <InFileNotice kind="McpServer" name={server} />
    </FormDialog>
  );
}
