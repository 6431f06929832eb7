// @google/genai, openai's Responses and the AI SDK, unchanged but for base URL and key, each on a provider of every protocol.
// Usage: node clients.mjs GATEWAY KEY DEMO-PROVIDER. Prints {client: {provider: what happened}}; the caller asserts on it.
import { createAnthropic } from "@ai-sdk/anthropic";
import { createGoogle } from "@ai-sdk/google";
import { createOpenAI } from "@ai-sdk/openai";
import { createOpenAICompatible } from "@ai-sdk/openai-compatible";
import { GoogleGenAI } from "@google/genai";
import { generateText, isStepCount, jsonSchema, streamText, tool } from "ai";
import OpenAI from "openai";

globalThis.AI_SDK_LOG_WARNINGS = false;  // they go to standard output
const [base, apiKey, demo] = process.argv.slice(2);
const text = "hello there world";
const schema = { type: "object", properties: { city: { type: "string" } }, required: ["city"] };

/** How the AI SDK does the four things with the models that `model` makes. */
function aiSdk(model) {
  const quiet = { maxRetries: 0, onError: () => {} };
  return {
    chat: async (name) => (await generateText({ ...quiet, model: model(name), prompt: text })).text,
    stream: async (name) => {
      let all = "";
      for await (const piece of streamText({ ...quiet, model: model(name), prompt: text }).textStream) {
        all += piece;
      }
      return all;
    },
    tool: async (name) => {
      let called;
      const weather = tool({ inputSchema: jsonSchema(schema), execute: (input) => { called = input; return "sunny"; } });
      const answer = await generateText({ ...quiet, model: model(name), prompt: text, tools: { weather }, stopWhen: isStepCount(2) });
      return { called, text: answer.text };
    },
  };
}

const google = new GoogleGenAI({ apiKey, httpOptions: { baseUrl: base } });
const openai = createOpenAI({ baseURL: `${base}/v1`, apiKey });
const responses = new OpenAI({ baseURL: `${base}/v1`, apiKey, maxRetries: 0 }).responses;
const clients = {
  genai: {
    chat: async (model) => (await google.models.generateContent({ model, contents: text })).text,
    stream: async (model) => {
      let all = "";
      for await (const chunk of await google.models.generateContentStream({ model, contents: text })) {
        all += chunk.text ?? "";
      }
      return all;
    },
    tool: async (model) => {
      const config = { tools: [{ functionDeclarations: [{ name: "weather", parametersJsonSchema: schema }] }] };
      const contents = [{ role: "user", parts: [{ text }] }];
      const first = await google.models.generateContent({ model, contents, config });
      const [call] = first.functionCalls;
      const functionResponse = { id: call.id, name: call.name, response: { output: "sunny" } };
      contents.push(first.candidates[0].content, { role: "user", parts: [{ functionResponse }] });
      return { called: call.args, text: (await google.models.generateContent({ model, contents, config })).text };
    },
  },
  responses: {
    chat: async (model) => (await responses.create({ model, input: text })).output_text,
    stream: async (model) => {
      let all = "";
      const events = responses.stream({ model, input: text });  // it throws at events that do not fit together
      events.on("response.output_text.delta", (event) => { all += event.delta; });
      const whole = (await events.finalResponse()).output_text;
      return whole === all ? all : `${all} is not ${whole}`;
    },
    tool: async (model) => {
      const tools = [{ type: "function", name: "weather", parameters: schema, strict: false }];
      const input = [{ role: "user", content: text }];
      const { output } = await responses.create({ model, input, tools });
      const call = output.find((item) => item.type === "function_call");
      input.push(...output, { type: "function_call_output", call_id: call.call_id, output: "sunny" });
      return { called: JSON.parse(call.arguments), text: (await responses.create({ model, input, tools })).output_text };
    },
  },
  openai: aiSdk(openai),
  openaiChat: aiSdk(openai.chat),
  anthropic: aiSdk(createAnthropic({ baseURL: `${base}/v1`, apiKey })),
  google: aiSdk(createGoogle({ baseURL: `${base}/v1beta`, apiKey })),
  compatible: aiSdk(createOpenAICompatible({ name: "aurora", baseURL: `${base}/v1`, apiKey })),
};

const arrived = async () => (await (await fetch(`${demo}/stats`)).json()).requests;

/** What a call gave or threw, and how many requests it cost at the provider. */
async function tried(call) {
  const before = await arrived();
  let out;
  try {
    out = { value: await call() };
  } catch (error) {
    out = { error: { name: error.name, status: error.status ?? error.statusCode, message: error.message } };
  }
  return { ...out, requests: (await arrived()) - before };
}

const out = {};
for (const [name, client] of Object.entries(clients)) {
  out[name] = {};
  for (const provider of ["demo", "demo-anthropic", "demo-gemini"]) {
    out[name][provider] = {
      chat: await tried(() => client.chat(`${provider}/demo`)),
      stream: await tried(() => client.stream(`${provider}/demo`)),
      tool: await tried(() => client.tool(`${provider}/demo-tool`)),
      busy: await tried(() => client.chat(`${provider}/demo-429`)),
      missing: await tried(() => client.chat("no-such-model")),
    };
  }
}
console.log(JSON.stringify(out));
