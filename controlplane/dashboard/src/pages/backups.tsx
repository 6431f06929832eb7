// The backups on the disks of all nodes and in the bucket.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useRef, useState, type ReactNode } from "react";

import type { ApiError } from "../api/client";
import { membersOf } from "../api/everywhere";
import { kOnce, useClusterNodes } from "../api/hooks";
import { useList } from "../api/list";
import type { Backup, ListBackupsResponse } from "../api/responses.gen";
import { download, nodeOf, pathOf, postToNode } from "../backups/api";
import { Lacks, RestoreDialog } from "../backups/restore";
import { ConfirmDialog } from "../cluster/confirm";
import { ClusterTabs } from "../cluster/tabs";
import { ActionButton } from "../components/action";
import { Badge, Empty, Skeleton, Time, Trouble } from "../components/basics";
import { saveFile } from "../components/download";
import { PageHead } from "../components/shell";
import { Pager } from "../components/table";
import { toast } from "../components/toast";
import { compact, size } from "../format";
import { isLost } from "../forms/write";

type Opened = { action: "restore" | "delete"; of: Backup } | null;

function Row({ of, open }: { of: Backup; open: (opened: Opened) => void }): ReactNode {
  const [share, setShare] = useState(0);
  const check = useMutation<Backup, ApiError>({ mutationFn: () => postToNode(`${pathOf(of)}/verify`, {}, nodeOf(of)) });
  const save = useMutation<void, ApiError>({
    mutationFn: async () => saveFile(`${of.name}.backup`, await download(of, setShare)),
    onMutate: () => setShare(0),
  });
  const isUsable = of.problem === "" && check.error?.code !== "backup_damaged";
  return (
    <li data-backup={of.name}>
      <div className="card-top">
        <span className="names">
          <strong className="wrap-any">{of.name}</strong>
          {(!isUsable || check.isSuccess) && <Badge tone={isUsable ? "ok" : "bad"}>{isUsable ? "Intact" : of.problem || "Damaged"}</Badge>}
          {of.lacks.length > 0 && <Badge tone="warn">Incomplete</Badge>}
          {of.bucket_url !== undefined && <Badge tone="idle">In the bucket</Badge>}
          {isUsable && of.needs_new_cluster === true && <Badge tone="info">Of another cluster</Badge>}
        </span>
        <span className="row-actions wrapping">
          <ActionButton needs="operate" className="small" onClick={() => check.isPending || check.mutate()} aria-label={`Check ${of.name}`}>
            {check.isPending ? "Reading…" : "Check"}
          </ActionButton>
          <ActionButton needs="access" className="small" onClick={() => save.isPending || save.mutate()} aria-label={`Download ${of.name}`}>
            {save.isPending ? `${Math.floor(100 * share)}%` : "Download"}
          </ActionButton>
          <ActionButton needs="access" className="small" disabled={!isUsable} onClick={() => open({ action: "restore", of })} aria-label={`Restore ${of.name}`}>
            Restore…
          </ActionButton>
          <ActionButton needs="write" className="small" onClick={() => open({ action: "delete", of })} aria-label={`Delete ${of.name}`}>
            Delete…
          </ActionButton>
        </span>
      </div>
      <div className="card-facts">
        <span>
          Created <Time at={of.created_at} />
        </span>
        {nodeOf(of) !== "" && <span>On {nodeOf(of)}</span>}
        <span>{compact(of.rows)} rows</span>
        <span>{compact(of.usage_requests)} requests</span>
        <span>{compact(of.audit_entries)} audit entries</span>
        <span>{size(of.bytes)}</span>
      </div>
      <Lacks of={of} />
      {check.error !== null && <Trouble error={check.error} />}
      {save.error !== null && <Trouble error={save.error} />}
    </li>
  );
}

const newName = (node: string): string => [new Date().toISOString().replace(/[-:]/g, ""), node].filter(Boolean).join("-");

function BackUp(): ReactNode {
  const queries = useQueryClient();
  const [chosen, setChosen] = useState("");
  const nodes = membersOf(useClusterNodes(kOnce, true).data?.data.nodes ?? []).flatMap((node) => (node.status === "alive" ? [node.node_id] : []));
  const on = nodes.includes(chosen) ? chosen : (nodes[0] ?? "");
  // The name stays until a response arrives, so a click after a lost one creates no second backup.
  const awaited = useRef<string | null>(null);
  const make = useMutation<Backup, ApiError>({
    mutationFn: () => postToNode("backups", { name: (awaited.current ??= newName(on)) }, on),
    onSuccess: ({ name, problem }) => {
      awaited.current = null;
      toast(`${name} is created`, problem !== "" && <p className="lacking wrap-any">However, {problem}.</p>, problem !== "");
    },
    onError: (error) => {
      if (isLost(error)) return toast("The backup may have been created", <Trouble error={error} />, true);
      if (error.code === "already_exists") toast(`${awaited.current} was already created`, null, true);
      else toast("No backup was created", <Trouble error={error} />, true);
      awaited.current = null;
    },
    onSettled: () => queries.invalidateQueries({ queryKey: ["backups"] }),
  });
  return (
    <span className="toolbar">
      <ActionButton needs="operate" className="primary" onClick={() => make.isPending || make.mutate()}>
        {make.isPending ? "Copying…" : "Back up now"}
      </ActionButton>
      {nodes.length > 1 && (
        <select aria-label="Node that stores the new backup" value={on} onChange={(event) => setChosen(event.target.value)}>
          {nodes.map((node) => (
            <option key={node} value={node}>
              on {node}
            </option>
          ))}
        </select>
      )}
    </span>
  );
}

export default function Backups(): ReactNode {
  const queries = useQueryClient();
  const [opened, setOpened] = useState<Opened>(null);
  const list = useList<ListBackupsResponse>("backups", { key: ["backups"], sort: "-created_at" });
  const { data, error, refetch } = list.query;
  const { backups = [], warning, total = 0 } = data?.data ?? {};
  const close = (): void => {
    setOpened(null);
    void queries.invalidateQueries({ queryKey: ["backups"] });
  };
  return (
    <>
      <PageHead title="Cluster" about="Backups of the whole cluster, on the disks of all nodes and in the bucket.">
        <BackUp />
      </PageHead>
      <ClusterTabs current="/backups" />
      {warning !== undefined && (
        <div className="notice tone-warn" role="status">
          <div className="wrap-any">
            <strong>This list is incomplete:</strong> {warning}.
          </div>
        </div>
      )}
      {error !== null && <Trouble error={error} retry={() => void refetch()} />}
      {data === undefined && error === null && <Skeleton label="Loading backups" rows={4} />}
      {data !== undefined && (
        <div className="card">
          {total === 0 ? (
            <Empty title={warning === undefined ? "No backup yet" : "No backup was found"}>
              <p>A backup has the policy, spent budgets, usage totals and the audit log. The node keeps serving during a backup.</p>
              <p>
                To restore a downloaded file, first run <code>aurora-ctl backup import</code> on a node.
              </p>
            </Empty>
          ) : (
            <>
              <ul className="cards">
                {backups.map((backup) => (
                  <Row key={`${nodeOf(backup)} ${backup.name} ${backup.sha256}`} of={backup} open={setOpened} />
                ))}
              </ul>
              <Pager list={list} total={total} label="Backups" />
            </>
          )}
        </div>
      )}
      {opened?.action === "restore" && <RestoreDialog of={opened.of} onClose={close} />}
      {opened?.action === "delete" && (
        <ConfirmDialog<unknown> title={`Delete ${opened.of.name}`} word="delete" action="Delete" method="DELETE" path={pathOf(opened.of)} on={nodeOf(opened.of)} done={() => "It is deleted."} onClose={close}>
          <p>
            The backup is deleted permanently{nodeOf(opened.of) !== "" && ` on ${nodeOf(opened.of)}`}
            {opened.of.bucket_url !== undefined && ", including its copy in the bucket"}.
          </p>
        </ConfirmDialog>
      )}
    </>
  );
}
