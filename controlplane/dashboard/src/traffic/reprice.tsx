// Computes past costs anew, on every node: each has the requests that it served.
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent } from "react";

import { call, type ApiError } from "../api/client";
import { kOnce, useClusterNodes } from "../api/hooks";
import type { RepriceUsageResponse } from "../api/responses.gen";
import { ActionButton } from "../components/action";
import { Trouble } from "../components/basics";
import { count, usd } from "../format";

const kDayMs = 86_400_000;
const kSpans: Record<string, number> = { "Last 24 hours": 1, "Last 7 days": 7, "Last 30 days": 30, "Last year": 365 };

async function reprice(nodes: string[], days: number): Promise<RepriceUsageResponse> {
  const since = new Date(Date.now() - days * kDayMs).toISOString();
  const until = new Date().toISOString();
  const sum: RepriceUsageResponse = { requests: 0, changed: 0, without_price: 0, before_nano_usd: 0, after_nano_usd: 0, next_page_token: "" };
  for (const node of nodes) {
    let next = "";
    do {
      const { data } = await call<RepriceUsageResponse>("POST", "usage/reprice", { since, until, page_token: next }, undefined, node);
      for (const name of ["requests", "changed", "without_price", "before_nano_usd", "after_nano_usd"] as const) sum[name] += data[name];
      next = data.next_page_token;
    } while (next !== "");
  }
  return sum;
}

// A sum of 0 is not shown: its requests may have had no price, and then their cost was not known.
function amounts({ before_nano_usd: before, after_nano_usd: after }: RepriceUsageResponse): string {
  if (before > 0) return `: ${usd(before / 1e9)} became ${usd(after / 1e9)}`;
  return after > 0 ? `: ${usd(after / 1e9)} together` : "";
}

export function Reprice() {
  const queries = useQueryClient();
  const list = useClusterNodes(kOnce, true).data?.data.nodes ?? [];
  const nodes = list.filter((node) => node.status === "alive" && node.role !== "guest" && node.role !== "witness").map((node) => node.node_id);
  const [span, setSpan] = useState("Last 30 days");
  const run = useMutation<RepriceUsageResponse, ApiError>({
    mutationFn: () => reprice(nodes.length === 0 ? [""] : nodes, kSpans[span] ?? 1),
    onSuccess: () => queries.invalidateQueries({ queryKey: ["usage"] }),
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run.mutate();
  };
  return (
    <section className="card padded fields" aria-labelledby="reprice">
      <div>
        <h2 id="reprice">Recalculate past costs with current prices</h2>
        <p className="muted">For requests that were served before their model had the right price.</p>
      </div>
      <form className="toolbar" onSubmit={submit}>
        <select aria-label="Requests of" value={span} onChange={(event) => setSpan(event.target.value)}>
          {Object.keys(kSpans).map((each) => (
            <option key={each}>{each}</option>
          ))}
        </select>
        <ActionButton needs="write" type="submit" disabled={run.isPending}>
          {run.isPending ? "Computing…" : "Recalculate costs"}
        </ActionButton>
      </form>
      {run.error !== null && <Trouble error={run.error} />}
      {run.isSuccess && (
        <p role="status">
          {count(run.data.changed)} of {count(run.data.requests)} requests have another cost now{amounts(run.data)}.
          {run.data.without_price > 0 && ` ${count(run.data.without_price)} still have no price.`}
        </p>
      )}
    </section>
  );
}
