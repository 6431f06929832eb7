// What the providers' prompt caches have served and saved. Aurora's own response cache has no part in these figures.
import type { ReactElement } from "react";

import type { UsageGroup } from "../api/responses.gen";
import { Tile } from "../components/basics";
import type { Column } from "../components/table";
import { percent, usd } from "../format";

type PromptCacheUse = Partial<Pick<UsageGroup, "prompt_cache_hit_rate" | "prompt_cache_savings_nano_usd">>;

export const hitRateOf = ({ prompt_cache_hit_rate: rate }: PromptCacheUse): string => (rate === undefined ? "–" : percent(rate, 1));

// Cache writes that are not read again cost more than plain input.
export const savingsOf = ({ prompt_cache_savings_nano_usd: nano = 0 }: PromptCacheUse): string => (nano === 0 ? "" : `${usd(Math.abs(nano) / 1e9)} ${nano > 0 ? "saved" : "extra"}`);

export function PromptCacheTile({ of, to }: { of: PromptCacheUse; to?: string }): ReactElement {
  return (
    <Tile to={to} label="Prompt cache" note={["Hit rate", savingsOf(of)].filter(Boolean).join(", ")}>
      {hitRateOf(of)}
    </Tile>
  );
}

export const kPromptCacheColumn: Column<PromptCacheUse> = {
  title: "Prompt cache",
  sort: "prompt_cache_hit_rate",
  number: true,
  roomy: true,
  cell: (row) => (
    <>
      {hitRateOf(row)}
      <div className="muted tiny-text">{savingsOf(row)}</div>
    </>
  ),
};
