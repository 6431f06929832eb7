// The playground's conversation. In each round the same message goes to the model of every column.
import { useEffect, useRef, useState } from "react";

import { ApiError } from "../api/client";
import { chat, type ChatMessage, type Part, type Reply } from "../traffic/stream";

export interface Contender {
  column: number; // identifies its conversation, also after another column is removed
  model: string;
}

export interface ModelResponse extends Contender, Record<Part, string> {
  firstMs?: number;
  wholeMs?: number;
  reply?: Reply;
  error?: ApiError;
}

export interface Round {
  message: string;
  responses: ModelResponse[];
}

// A response without text is billed too, so it stays on the page.
const hasResponded = ({ firstMs, reply }: ModelResponse): boolean => firstMs !== undefined || reply !== undefined;

// A model sees only its own responses. A rejected message is left out, or every later request would be rejected too.
function historyOf(rounds: Round[], column: number): ChatMessage[] {
  return rounds.flatMap(({ message, responses }): ChatMessage[] => {
    const content = responses.find((response) => response.column === column)?.content ?? "";
    if (content === "") return [];
    return [
      { role: "user", content: message },
      { role: "assistant", content },
    ];
  });
}

export function useRounds(key: string, bodyOf: (model: string, messages: ChatMessage[]) => Record<string, unknown>) {
  const [rounds, setRounds] = useState<Round[]>([]);
  const [busy, setBusy] = useState(false);
  const running = useRef<AbortController | null>(null);
  useEffect(() => () => running.current?.abort(), []);

  // Resolves to false if no model has responded.
  async function send(message: string, contenders: Contender[]): Promise<boolean> {
    const { signal } = (running.current = new AbortController());
    const earlier = rounds.filter((round) => round.responses.some(hasResponded));
    const responses: ModelResponse[] = contenders.map((contender) => ({ ...contender, content: "", reasoning: "", refusal: "", toolCalls: "" }));
    const show = () => setRounds([...earlier, { message, responses: responses.map((response) => ({ ...response })) }]);
    const began = performance.now();

    async function call(response: ModelResponse) {
      const append = (piece: string, part: Part) => {
        response[part] += piece;
        response.firstMs ??= performance.now() - began;
        show();
      };
      try {
        response.reply = await chat(key, bodyOf(response.model, [...historyOf(earlier, response.column), { role: "user", content: message }]), append, signal);
      } catch (thrown) {
        if (!signal.aborted) response.error = thrown instanceof ApiError ? thrown : new ApiError(0, "", "The response is incomplete.", "");
      }
      response.wholeMs = performance.now() - began;
      show();
    }

    setBusy(true);
    show();
    await Promise.all(responses.map(call));
    setBusy(false);
    return responses.some(hasResponded);
  }

  return { rounds, busy, send, stop: () => running.current?.abort(), clear: () => setRounds([]) };
}
