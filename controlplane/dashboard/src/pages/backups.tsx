// Backups of the cluster on the disk of a node.
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";

import { call, get, type Answer, type ApiError } from "../api/client";
import { useNode } from "../api/everywhere";
import type { Backup, ListBackupsResponse, RestoreBackupResponse } from "../api/responses.gen";
import { ConfirmDialog } from "../cluster/confirm";
import { ClusterTabs } from "../cluster/tabs";
import { ActionButton } from "../components/action";
import { Badge, Empty, Skeleton, Time, Trouble } from "../components/basics";
import { NodeChoice } from "../components/nodechoice";
import { PageHead } from "../components/shell";
import { compact, size } from "../format";
import { RestoreResult } from "../history/restored";

function Lacks({ of }: { of: Backup }) {
  return (
    <>
      {of.lacks.map((lack) => (
        <p key={lack} className="wrap-any">
          This backup lacks {lack}.
        </p>
      ))}
    </>
  );
}

type Opened = { action: "restore" | "delete"; of: Backup } | null;

function Row({ of, on, open }: { of: Backup; on: string; open: (opened: Opened) => void }) {
  const check = useMutation<Answer<unknown>, ApiError>({ mutationFn: () => call("POST", `backups/${encodeURIComponent(of.name)}/verify`, {}, undefined, on) });
  return (
    <li data-backup={of.name}>
      <div className="card-top">
        <span className="names">
          <strong className="wrap-any">{of.name}</strong>
          {(of.problem !== "" || check.isSuccess) && <Badge tone={of.problem === "" ? "ok" : "bad"}>{of.problem || "Intact"}</Badge>}
          {of.lacks.length > 0 && <Badge tone="warn">Incomplete</Badge>}
          {of.bucket_url !== undefined && <Badge tone="idle">In the bucket</Badge>}
        </span>
        <span className="row-actions">
          <ActionButton needs="operate" className="small" disabled={check.isPending} onClick={() => check.mutate()} aria-label={`Check ${of.name}`}>
            {check.isPending ? "Reading…" : "Check"}
          </ActionButton>
          <ActionButton needs="access" className="small" onClick={() => open({ action: "restore", of })} aria-label={`Restore ${of.name}`}>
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
        <span>{compact(of.rows)} rows</span>
        <span>{compact(of.usage_requests)} requests</span>
        <span>{compact(of.audit_entries)} audit entries</span>
        <span>{size(of.bytes)}</span>
      </div>
      <Lacks of={of} />
      {check.error !== null && <Trouble error={check.error} />}
    </li>
  );
}

export default function Backups() {
  const queries = useQueryClient();
  const [opened, setOpened] = useState<Opened>(null);
  const choice = useNode();
  const on = choice.node;
  const list = useQuery<Answer<ListBackupsResponse>, ApiError>({
    queryKey: ["backups", on],
    queryFn: ({ signal }) => get("backups", signal, on),
    enabled: choice.ready,
  });
  const make = useMutation<Answer<unknown>, ApiError>({
    mutationFn: () => call("POST", "backups", {}, undefined, on),
    onSuccess: () => queries.invalidateQueries({ queryKey: ["backups"] }),
  });
  const backups = list.data?.data.backups ?? [];
  const path = `backups/${encodeURIComponent(opened?.of.name ?? "")}`;
  const close = () => {
    setOpened(null);
    void queries.invalidateQueries({ queryKey: ["backups"] });
  };
  return (
    <>
      <PageHead title="Cluster" about="Backups of the whole cluster, on the disk of the node that made them.">
        <span className="toolbar">
          <NodeChoice of={choice} />
          <ActionButton needs="operate" className="primary" disabled={make.isPending} onClick={() => make.mutate()}>
            {make.isPending ? "Copying…" : "Back up now"}
          </ActionButton>
        </span>
      </PageHead>
      <ClusterTabs current="/backups" />
      {make.error !== null && <Trouble error={make.error} />}
      {list.data === undefined ? (
        list.error === null ? (
          <Skeleton label="Loading backups" rows={4} />
        ) : (
          <Trouble error={list.error} retry={() => void list.refetch()} />
        )
      ) : (
        <div className="card">
          {backups.length === 0 ? (
            <Empty title={`No backup${on === "" ? "" : ` on ${on}`} yet`}>
              <p>A backup has the policy, spent budgets, usage totals and the audit log. The node keeps serving during a backup.</p>
            </Empty>
          ) : (
            <ul className="cards">
              {backups.map((backup) => (
                <Row key={backup.name} of={backup} on={on} open={setOpened} />
              ))}
            </ul>
          )}
        </div>
      )}
      {opened?.action === "restore" && (
        <ConfirmDialog<RestoreBackupResponse>
          title={`Restore ${opened.of.name}`}
          word="restore"
          action="Restore"
          path={`${path}/restore`}
          body={{}}
          on={on}
          done={(merged) => <RestoreResult merged={merged} path={`${path}/restore`} on={on} />}
          onClose={close}
        >
          <p>The backup is merged into all nodes. Newer changes and all revocations are kept, and nothing counts twice. You then see what differs from the backup, and can make the policy equal to it.</p>
          <Lacks of={opened.of} />
        </ConfirmDialog>
      )}
      {opened?.action === "delete" && (
        <ConfirmDialog<unknown> title={`Delete ${opened.of.name}`} word="delete" action="Delete" method="DELETE" path={path} on={on} done={() => "It is deleted."} onClose={close}>
          <p>The file is deleted permanently.</p>
        </ConfirmDialog>
      )}
    </>
  );
}
