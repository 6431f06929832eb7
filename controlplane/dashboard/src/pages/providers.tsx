import { useMutation } from "@tanstack/react-query";
import { useState } from "react";

import { post, type Answer, type ApiError } from "../api/client";
import { useEverywhere } from "../api/everywhere";
import { usePolicy, useUsage } from "../api/hooks";
import { lastHours } from "../api/range";
import type { UsageGroup } from "../api/types";
import { ActionButton } from "../components/action";
import { Badge, Empty, Skeleton, Time, Trouble, type Tone } from "../components/basics";
import { RefreshBar, StaleNotice, useRefresh } from "../components/refresh";
import { Link, PageHead } from "../components/shell";
import { compact, millis, percent } from "../format";
import { DeleteDialog, EditDialog } from "../policy/dialogs";
import { kKinds, type Entity } from "../policy/kinds";
import { PolicyWarnings } from "../policy/warnings";
import type { ProviderState } from "../traffic/api";
import { seenBy, type SeenProvider } from "../traffic/health";
import { Missing } from "../traffic/missing";
import { Whereto } from "../traffic/whereto";

const kKeys = [["providers"], ["usage"]];
const kHours = 24;
const kManyErrors = 0.05;
const kKind = kKinds.find((kind) => kind.path === "providers")!;

type Opened = { action: "try" | "add" } | { action: "edit" | "delete"; of: Entity } | null;

function stateOf(provider: SeenProvider, usage: UsageGroup | undefined): { tone: Tone; text: string } {
  const resting = (provider.keys ?? []).filter((key) => key.rests_ms > 0).length;
  if (!provider.enabled) return { tone: "idle", text: "Disabled" };
  if (provider.unreached_from === "all") return { tone: "bad", text: "Cannot be reached" };
  if (provider.unreached_from !== "") return { tone: "warn", text: `Cannot be reached from ${provider.unreached_from}` };
  if (resting > 0 && resting === provider.keys?.length) return { tone: "warn", text: "Rate limited" };
  if ((provider.failing_models ?? []).length > 0) return { tone: "warn", text: "Some models fail" };
  if (usage !== undefined && usage.errors > kManyErrors * usage.requests) return { tone: "warn", text: "Failing" };
  if (provider.discovery_error !== "") return { tone: "warn", text: "No list of models" };
  return usage === undefined ? { tone: "info", text: "Not used yet" } : { tone: "ok", text: "Working" };
}

interface TestedKey {
  id: string;
  problem: string;
  models: number;
  took_ms: number;
  untested?: boolean;
}

function Tested({ keys }: { keys: TestedKey[] }) {
  return (
    <div className="small-text" role="status">
      {keys.map((key) => (
        <div key={key.id}>
          <Badge tone={key.problem === "" ? "ok" : key.untested === true ? "info" : "bad"}>
            {key.problem === "" ? "It responds" : key.untested === true ? "Not tested" : "It does not work"}
          </Badge>{" "}
          <span className="wrap-any">
            {key.id === "" ? "" : `Key ${key.id}: `}
            {key.problem === "" ? `accepted after ${millis(key.took_ms)}, ${key.models} models` : key.problem}
          </span>
        </div>
      ))}
    </div>
  );
}

function Facts({ provider, usage }: { provider: SeenProvider; usage: UsageGroup | undefined }) {
  return (
    <div className="card-facts">
      <span>{usage === undefined ? "No requests" : `${compact(usage.requests)} requests, ${percent(usage.errors, usage.requests)} failed`}</span>
      {(provider.answers_after_ms ?? 0) > 0 && <span>Time to first token {millis(provider.answers_after_ms ?? 0)}</span>}
      <span>{provider.credentials === 1 ? "1 key" : `${provider.credentials} keys`}</span>
      {provider.discovered_at !== null && (
        <span>
          {provider.discovered_models} models, read <Time at={provider.discovered_at} />
        </span>
      )}
    </div>
  );
}

function Card({ provider, usage, stored, open }: { provider: SeenProvider; usage: UsageGroup | undefined; stored: Entity | undefined; open: (opened: Opened) => void }) {
  const test = useMutation<Answer<{ keys: TestedKey[] }>, ApiError>({ mutationFn: () => post(`providers/${encodeURIComponent(provider.name)}/test`) });
  const state = stateOf(provider, usage);
  const name = encodeURIComponent(provider.name);
  return (
    <li data-provider={provider.name}>
      <div className="card-top">
        <span className="names">
          <strong className="wrap-any">{provider.name}</strong>
          <Badge tone={state.tone}>{state.text}</Badge>
        </span>
        <span className="row-actions">
          <ActionButton needs="operate" className="small" disabled={test.isPending || !provider.enabled} onClick={() => test.mutate()} aria-label={`Test ${provider.name}`}>
            {test.isPending ? "Working…" : "Test"}
          </ActionButton>
          {stored !== undefined && (
            <>
              <ActionButton needs="write" className="small" onClick={() => open({ action: "edit", of: stored })} aria-label={`Edit ${provider.name}`}>
                Edit…
              </ActionButton>
              <ActionButton needs="write" className="small" onClick={() => open({ action: "delete", of: stored })} aria-label={`Delete ${provider.name}`}>
                Delete…
              </ActionButton>
            </>
          )}
        </span>
      </div>
      <Facts provider={provider} usage={usage} />
      {(provider.keys ?? [])
        .filter((key) => key.rests_ms > 0)
        .map((key) => (
          <div key={key.id} className="small-text">
            Key {key.id} is in cooldown for {millis(key.rests_ms)}: the provider returned 429.
          </div>
        ))}
      {(provider.failing_models ?? []).length > 0 && <div className="small-text wrap-any">These keep failing, so others are tried first: {provider.failing_models?.join(", ")}</div>}
      {provider.discovery_error !== "" && <div className="small-text wrap-any">Its models cannot be read: {provider.discovery_error}</div>}
      {test.error !== null && <Trouble error={test.error} />}
      {test.data !== undefined && !test.isPending && <Tested keys={test.data.data.keys} />}
      <div className="card-facts">
        {usage !== undefined && <Link to={`/requests?provider=${name}`}>Requests</Link>}
        {usage !== undefined && usage.errors > 0 && <Link to={`/requests?errors=true&provider=${name}`}>Failed requests</Link>}
        {provider.source === "environment" && <span className="muted">From the configuration of {provider.only_on === "" ? "the nodes" : provider.only_on}</span>}
      </div>
    </li>
  );
}

export default function Providers() {
  const refresh = useRefresh();
  const status = useEverywhere<{ providers: ProviderState[] }>("providers/status", refresh);
  const usage = useUsage("provider", lastHours(kHours), refresh);
  const stored = (usePolicy("providers").data?.data.providers ?? []) as Entity[];
  const [opened, setOpened] = useState<Opened>(null);
  const used = new Map((usage.data?.data.groups ?? []).map((group) => [group.group, group]));
  const parts = status.data?.data ?? [];
  const providers = seenBy(parts);
  const close = () => setOpened(null);
  return (
    <>
      <PageHead title="Providers" about="Providers and their health over the last 24 hours, on all nodes.">
        <RefreshBar refresh={refresh} query={status} keys={kKeys} />
      </PageHead>
      <StaleNotice refresh={refresh} query={status} />
      <div className="section-head">
        <button type="button" onClick={() => setOpened({ action: "try" })}>
          Where would a request go?
        </button>
        <ActionButton needs="write" className="primary" onClick={() => setOpened({ action: "add" })}>
          Add a provider…
        </ActionButton>
      </div>
      <PolicyWarnings />
      <Missing nodes={parts} what="Their provider health is not shown." />
      {status.data === undefined ? (
        status.error === null ? (
          <Skeleton label="Loading providers" rows={6} />
        ) : (
          <Trouble error={status.error} retry={() => void status.refetch()} />
        )
      ) : (
        <div className="card">
          {providers.length === 0 ? (
            <Empty title="No providers yet">
              <p>Add one, and clients can use its models.</p>
            </Empty>
          ) : (
            <ul className="cards">
              {providers.map((provider) => (
                <Card
                  key={provider.name}
                  provider={provider}
                  usage={used.get(provider.name)}
                  stored={stored.find((entity) => entity.name === provider.name && entity.source !== "environment")}
                  open={setOpened}
                />
              ))}
            </ul>
          )}
        </div>
      )}
      {opened?.action === "try" && <Whereto onClose={close} />}
      {opened?.action === "add" && <EditDialog kind={kKind} of={null} onClose={close} />}
      {opened?.action === "edit" && <EditDialog kind={kKind} of={opened.of} onClose={close} />}
      {opened?.action === "delete" && <DeleteDialog kind={kKind} of={opened.of} onClose={close} />}
    </>
  );
}
