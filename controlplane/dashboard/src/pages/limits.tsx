// Budgets and rate limits with what is left of them, over all nodes.
import { useState, type FormEvent } from "react";

import { ActionButton } from "../components/action";
import { Badge, Empty, Skeleton, Trouble } from "../components/basics";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { count, usd } from "../format";
import { EditDialog } from "../policy/dialogs";
import { addOf, kKinds, sectionOf } from "../policy/kinds";
import { SectionHead } from "../policy/section";
import { useParam } from "../router";
import { useLimits, type LimitState } from "../traffic/api";

const kKeys = [["limits"]];
const kBudgets = kKinds.find((kind) => kind.path === "budgets")!;
const kNearlyUsed = 0.2;

const kUnits: Record<string, string> = { requests: "requests", tokens: "tokens", running: "concurrent requests" };

const amount = (limit: LimitState, value: number) => (limit.unit === "micro_usd" ? usd(value / 1e6) : count(value));

function whose(limit: LimitState): string {
  if (limit.auth_key_id === "") return limit.user_path;
  return limit.auth_key_name === "" ? limit.auth_key_id : limit.auth_key_name;
}

function Row({ limit }: { limit: LimitState }) {
  const aside = limit.set_aside ?? 0;
  const left = limit.max <= 0 ? 0 : Math.max(0, Math.min(1, (limit.left + aside) / limit.max));
  const unit = kUnits[limit.unit] ?? "";
  const per = limit.window === "" ? "" : ` a ${limit.window}`;
  return (
    <li data-limit={`${whose(limit)} ${limit.unit} ${limit.window}`}>
      <div className="card-top">
        <strong className="wrap-any">{whose(limit)}</strong>
        <Badge tone={left === 0 ? "bad" : left < kNearlyUsed ? "warn" : "ok"}>{left === 0 ? "Used up" : left < kNearlyUsed ? "Nearly used up" : "OK"}</Badge>
      </div>
      <div className="card-facts">
        <span>
          {amount(limit, Math.max(0, limit.left))} of {amount(limit, limit.max)}
          {unit === "" ? "" : ` ${unit}`}
          {per} left
          {aside > 0 && `, ${amount(limit, aside)} set aside for unreachable nodes`}
        </span>
        <span className="muted">{limit.auth_key_id === "" ? "shared by all keys below this path" : "this key alone"}</span>
      </div>
      <svg className="meter" viewBox="0 0 100 4" preserveAspectRatio="none" aria-hidden="true">
        <rect width={100 * (1 - left)} height="4" className={left === 0 ? "fill-bad" : undefined} />
      </svg>
    </li>
  );
}

export default function Limits() {
  const refresh = useRefresh();
  const [key, setKey] = useParam("key", "");
  const [typed, setTyped] = useState(key);
  const [adding, setAdding] = useState(false);
  const query = useLimits(key, refresh);
  const limits = query.data?.data.limits ?? [];
  const submit = (event: FormEvent) => {
    event.preventDefault();
    setKey(typed.trim(), true);
  };
  return (
    <>
      <SectionHead section={sectionOf("budgets")} current="">
        <RefreshBar refresh={refresh} query={query} keys={kKeys} />
      </SectionHead>
      <StaleNotice refresh={refresh} query={query} />
      <div className="section-head">
        <form className="toolbar" onSubmit={submit}>
          <input type="search" placeholder="Name or id of a key" aria-label="Limits of a key" value={typed} onChange={(event) => setTyped(event.target.value)} />
          <button type="submit">Show</button>
        </form>
        <ActionButton needs="write" team className="primary" onClick={() => setAdding(true)}>
          {addOf(kBudgets)}
        </ActionButton>
      </div>
      {query.data === undefined || query.error !== null ? (
        query.error === null ? (
          <Skeleton label="Loading limits" rows={6} />
        ) : (
          <Trouble error={query.error} retry={() => void query.refetch()} />
        )
      ) : (
        <div className="card">
          {limits.length === 0 ? (
            <Empty title={key === "" ? "No budgets and no shared limits yet" : "This key has no limits"}>
              <p>{key === "" ? "A budget stops a team or a key when its money is spent. To see the rate limits of a key, enter its name above." : "You can give it a budget on the API keys page."}</p>
            </Empty>
          ) : (
            <ul className="cards">
              {limits.map((limit, i) => (
                <Row key={i} limit={limit} />
              ))}
            </ul>
          )}
        </div>
      )}
      {adding && <EditDialog kind={kBudgets} of={null} onClose={() => setAdding(false)} />}
    </>
  );
}
