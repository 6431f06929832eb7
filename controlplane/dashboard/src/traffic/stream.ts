// Reads the answer to a chat completion as it comes.
import { ApiError, send } from "../api/client";

export interface ChatMessage {
  role: "system" | "user" | "assistant";
  content: string;
}

export interface Reply {
  requestId: string;
  tokens: number | null; // of the answer, if the provider tells
}

interface Chunk {
  choices?: { delta?: { content?: string | null } }[];
  usage?: { completion_tokens?: number } | null;
  error?: { message?: string };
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

export async function chat(key: string, body: Record<string, unknown>, onText: (text: string) => void, signal: AbortSignal): Promise<Reply> {
  const response = await send("playground", { ...body, stream: true, stream_options: { include_usage: true } }, { "x-aurora-playground-key": key }, signal);
  const reply: Reply = { requestId: response.headers.get("x-request-id") ?? "", tokens: null };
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
      onText(chunk.choices?.[0]?.delta?.content ?? "");
      reply.tokens = chunk.usage?.completion_tokens ?? reply.tokens;
    }
  }
  if (!done) throw new ApiError(502, "", "The response is incomplete.", "");
  return reply;
}
