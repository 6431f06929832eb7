// What the nodes tell about themselves, as one file for whoever helps. It has no secrets.
import { useMutation } from "@tanstack/react-query";
import { useEffect, useState } from "react";

import { get, type ApiError } from "../api/client";

const kPaths = ["node/status", "cluster/status", "cluster/nodes", "failover/status", "sync/status", "providers/status", "config", "usage/summary", "events?last=1000"];

async function tell(node: string): Promise<Record<string, unknown>> {
  const said = await Promise.all(
    kPaths.map((path) =>
      // The usage is that of all nodes, whichever is asked.
      get<unknown>(path, undefined, path.startsWith("usage") ? "" : node).then(
        ({ data }) => data,
        (error: ApiError) => ({ error: error.message }),
      ),
    ),
  );
  return Object.fromEntries(kPaths.map((path, i) => [path, said[i]]));
}

export function SupportFile({ nodes }: { nodes: string[] }) {
  const [href, setHref] = useState("");
  const run = useMutation({
    mutationFn: async () => {
      const all: Record<string, unknown> = {};
      for (const node of nodes.length === 0 ? [""] : nodes) all[node || "this node"] = await tell(node);
      return JSON.stringify(all, null, 2);
    },
    onSuccess: (text) => setHref(URL.createObjectURL(new Blob([text], { type: "application/json" }))),
  });
  useEffect(() => () => URL.revokeObjectURL(href), [href]);
  return (
    <section className="card padded section-head" aria-labelledby="support">
      <div>
        <h2 id="support">Support bundle</h2>
        <p className="muted">Status, settings and events of all nodes in one file, without secrets.</p>
      </div>
      {href === "" ? (
        <button type="button" disabled={run.isPending} onClick={() => run.mutate()}>
          {run.isPending ? "Collecting…" : "Collect"}
        </button>
      ) : (
        <a className="button" href={href} download="aurora-debug.json">
          Save the file
        </a>
      )}
    </section>
  );
}
