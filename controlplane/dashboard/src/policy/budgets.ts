// The stored budgets of one scope, for the forms that begin with a key or a team.
import { get } from "../api/client";
import type { ListOf } from "../api/types";
import { queryOf } from "../traffic/api";
import type { BudgetSpec } from "./schema.gen";

// The search also finds the scopes below this one.
export async function readBudgets(scope: string): Promise<BudgetSpec[]> {
  const found: BudgetSpec[] = [];
  for (let token = ""; ; ) {
    const { data } = await get<ListOf<"budgets", BudgetSpec>>(`budgets?${queryOf({ search: scope, page_size: "1000", page_token: token })}`);
    found.push(...data.budgets.filter((budget) => budget.scope === scope));
    token = data.next_page_token;
    if (token === "") return found;
  }
}
