// The key of the playground. It is kept for this tab, until the tab is closed or its user signs out.
const kName = "aurora_playground_key";

export function rememberKey(value: string): void {
  if (value === "") sessionStorage.removeItem(kName);
  else sessionStorage.setItem(kName, value);
}

export const rememberedKey = () => sessionStorage.getItem(kName) ?? "";
