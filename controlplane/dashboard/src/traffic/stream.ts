// Reads the answer to a chat completion as it comes.
import { ApiError, send } from "../api/client";
import { checkWholeKey } from "../keys/whole";

export interface ChatMessage {
  role: "system" | "user" | "assistant";
  content: string;
}

export interface Reply {
  requestId: string;
  tokens: number | null; // of the answer, if the provider tells
  finishReason: string; // "" if the provider reports none
}

export type Part = "content" | "reasoning" | "refusal" | "toolCalls";

interface Delta {
  content?: string | null;
  reasoning_content?: string | null;
  reasoning?: string | null;
  refusal?: string | null;
  tool_calls?: { function?: { name?: string | null; arguments?: string | null } }[] | null;
}

interface Chunk {
  choices?: { delta?: Delta | null; finish_reason?: string | null }[];
  usage?: { completion_tokens?: number } | null;
  error?: { message?: string };
}

function partsOf({ content, reasoning_content, reasoning, refusal, tool_calls }: Delta): [Part, unknown][] {
  const calls = tool_calls?.map(({ function: called }) => `${called?.name ? `\n${called.name} ` : ""}${called?.arguments ?? ""}`).join("");
  return [
    ["reasoning", reasoning_content || reasoning],
    ["content", content],
    ["refusal", refusal],
    ["toolCalls", calls],
  ];
}

// The data of the whole events in `text`, and what is left of it.
export function events(text: string): { data: string[]; rest: string } {
  const parts = text.replaceAll("\r\n", "\n").split("\n\n");
  const rest = parts.pop() ?? "";
  const data = parts.map((part) =>
    part
      .split("\n")
      .filter((line) => line.startsWith("data:"))
      .map((line) => line.slice(5).trim())
      .join("\n"),
  );
  return { data: data.filter((each) => each !== ""), rest };
}

export async function chat(key: string, body: Record<string, unknown>, onText: (text: string, part: Part) => void, signal: AbortSignal): Promise<Reply> {
  checkWholeKey(key);
  const response = await send("playground", { ...body, stream: true, stream_options: { include_usage: true } }, { "x-aurora-playground-key": key }, signal);
  const reply: Reply = { requestId: response.headers.get("x-request-id") ?? "", tokens: null, finishReason: "" };
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  let done = false;
  while (reader !== undefined) {
    const { value, done: ended } = await reader.read();
    if (ended) break;
    const { data, rest } = events(text + value);
    text = rest;
    for (const each of data) {
      done = done || each === "[DONE]";
      if (each === "[DONE]") continue;
      const chunk = JSON.parse(each) as Chunk;
      if (chunk.error !== undefined) throw new ApiError(502, "", chunk.error.message ?? "The response is incomplete.", "");
      const [choice] = chunk.choices ?? [];
      for (const [part, piece] of partsOf(choice?.delta ?? {})) if (typeof piece === "string" && piece !== "") onText(piece, part);
      reply.finishReason = choice?.finish_reason ?? reply.finishReason;
      reply.tokens = chunk.usage?.completion_tokens ?? reply.tokens;
    }
  }
  if (!done) throw new ApiError(502, "", "The response is incomplete.", "");
  return reply;
}
