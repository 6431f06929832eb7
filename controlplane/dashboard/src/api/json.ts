// Parses JSON that a form may send back. An alias's extra_body and the metadata of keys and teams are stored as they
// are, so their numbers must keep their spelling: JavaScript rounds 9007199254740993, and writes 1.0 as 1. Browsers
// without JSON.rawJSON still do that.
const kFreeJson = ["extra_body", "metadata"];

const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown };

function keepSpelling(_name: string, value: unknown, context?: { source?: string }): unknown {
  const source = context?.source;
  return typeof value === "number" && rawJSON !== undefined && source !== undefined && source !== String(value) ? rawJSON(source) : value;
}

// The result is only good for JSON.stringify.
export const parseFreeJson = (text: string): unknown => JSON.parse(text, keepSpelling);

export function parseJson(text: string): unknown {
  if (!kFreeJson.some((name) => text.includes(`"${name}"`))) return JSON.parse(text);
  // A reviver does not know where a number stands, but two passes meet the members in the same order.
  const exact: unknown[] = [];
  JSON.parse(text, (name: string, value: unknown, context?: { source?: string }) => {
    const kept = keepSpelling(name, value, context);
    if (kFreeJson.includes(name)) exact.push(kept);
    return kept;
  });
  let next = 0;
  return JSON.parse(text, (name: string, value: unknown) => (kFreeJson.includes(name) ? exact[next++] : value));
}
