// Reads a logged request or response of any client protocol as messages. Pure.
// A client can send any JSON, so a part of an unknown form is shown as JSON instead of being dropped.

export interface Part {
  label: string; // "" for what was said; otherwise what the part is, such as "Tool result"
  text: string;
}

export interface Message {
  role: string;
  parts: Part[];
}

type Members = Record<string, unknown>;

const isObject = (value: unknown): value is Members => typeof value === "object" && value !== null && !Array.isArray(value);
const listOf = (value: unknown): unknown[] => [value ?? []].flat();
const wordOf = (value: unknown) => (typeof value === "string" ? value : "");
const textOf = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value ?? null, null, 2));

function partOf(part: unknown): Part {
  if (!isObject(part)) return { label: "", text: textOf(part) };
  if (typeof part.text === "string") return { label: part.thought === true ? "Reasoning" : "", text: part.text };
  if (typeof part.thinking === "string") return { label: "Reasoning", text: part.thinking };

  const type = wordOf(part.type);
  const call = part.function ?? part.functionCall ?? part.toolUse ?? (/(tool_use|_call)$/.test(type) ? part : undefined);
  if (isObject(call)) return { label: `Tool call ${wordOf(call.name)}`, text: textOf(call.arguments ?? call.args ?? call.input ?? call) };

  const result = part.functionResponse ?? part.toolResult ?? (/(tool_result|_call_output)$/.test(type) ? (part.content ?? part.output) : undefined);
  if (result !== undefined) return { label: "Tool result", text: textOf(result) };
  return { label: type || "Other content", text: textOf(part) };
}

function messageOf(item: unknown, usualRole: string): Message {
  if (!isObject(item)) return { role: usualRole, parts: [partOf(item)] };

  const content = [item.content, item.parts, item.tool_calls].flatMap(listOf).filter((part) => part !== "");
  // In the Responses API, tool calls and their results are items without a role.
  const role = wordOf(item.role) || (wordOf(item.type).includes("_call") ? "tool" : usualRole);
  return { role: role === "model" ? "assistant" : role, parts: (content.length > 0 ? content : [item]).map(partOf) };
}

// A stream's response is plain text, and stored JSON may be cut.
function parse(text: string): Members {
  try {
    const value: unknown = JSON.parse(text);
    return isObject(value) ? value : {};
  } catch {
    return {};
  }
}

function orAsText(messages: Message[], role: string, text: string): Message[] {
  return messages.length > 0 || text === "" ? messages : [{ role, parts: [{ label: "", text }] }];
}

export function readRequest(text: string): { messages: Message[]; omitted: number } {
  const body = parse(text);
  const system = [body.system, body.instructions, body.systemInstruction, body.system_instruction].flatMap(listOf).flatMap((item) => messageOf(item, "").parts);
  const said = [body.messages, body.contents, body.input, body.prompt].flatMap(listOf).map((item) => messageOf(item, "user"));
  const messages = system.length > 0 ? [{ role: "system", parts: system }, ...said] : said;
  return { messages: orAsText(messages, "request", text), omitted: typeof body.aurora_omitted_messages === "number" ? body.aurora_omitted_messages : 0 };
}

export function readResponse(text: string): Message[] {
  const body = parse(text);
  const choices = [body.choices, body.candidates].flatMap(listOf).map((choice) => (isObject(choice) ? (choice.message ?? choice.content ?? choice) : choice));
  const items = [...choices, ...listOf(isObject(body.output) ? body.output.message : body.output), ...(body.role === "assistant" ? [body] : [])];
  const messages = items.map((item) => messageOf(item, "assistant"));
  return orAsText(messages, "assistant", text);
}
