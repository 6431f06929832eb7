// What a writer sends follows from the model's capabilities: options, cache marks, schemas and the order of messages.
#include <set>

#include "dataplane/translate/translator/fit.h"
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

struct Case {
  Protocol client;
  Protocol provider;
  std::string_view type;
  std::string_view model;
  std::string body;
  std::string_view sent;           // a part of the body, or the rejection
  std::string_view absent = "\n";  // no part of the body
  std::string_view dropped = "";
};

void Check(const std::vector<Case>& cases, const std::vector<std::string>& overrides = {}) {
  for (const Case& row : cases) {
    Exchange exchange(row.client, row.provider, row.model, row.type);
    const Capabilities capabilities = provider::CapabilitiesOf(exchange.facts.type, row.model, {{}, overrides});
    exchange.facts.capabilities = &capabilities;
    const std::string sent = exchange.Ask(row.body);
    INFO(row.type << " " << row.model << " " << row.body << "\n" << sent);
    CHECK(sent.find(row.sent) != std::string::npos);
    CHECK(sent.find(row.absent) == std::string::npos);
    CHECK(exchange.sent.dropped == row.dropped);
  }
}

std::string Hi(std::string_view members) {
  return R"({"messages":[{"role":"user","content":"Hi"}],)" + std::string(members) + "}";
}

std::string WithTool(std::string_view members, std::string_view schema = "{}") {
  return Hi(R"("tools":[{"type":"function","function":{"name":"f","parameters":)" + std::string(schema) + "}}]," +
            std::string(members));
}

constexpr std::string_view kBedrockClaude = "us.anthropic.claude-sonnet-4-6";

TEST_CASE("reasoning stays within the model's levels and budget", "[dialect]") {
  const std::string off = Hi(R"("thinking":{"type":"disabled"})");
  const std::string most = Hi(R"("thinking":{"type":"enabled","budget_tokens":31999})");
  const std::string adaptive = Hi(R"("thinking":{"type":"adaptive"})");
  const std::string none = Hi(R"("reasoning_effort":"none")");
  Check({
      {A, G, "gemini", "gemini-2.5-pro", off, R"("thinkingBudget":128,)", "\n", "thinking"},
      {A, G, "gemini", "gemini-2.5-flash", off, R"("thinkingBudget":0,)"},
      {A, G, "gemini", "gemini-2.5-flash", most, R"("thinkingBudget":24576,)"},
      {A, G, "gemini", "gemini-2.5-pro", most, R"("thinkingBudget":31999,)"},
      {C, G, "gemini", "gemini-2.5-flash-lite", Hi(R"("reasoning_effort":"minimal")"), R"("thinkingBudget":512,)"},
      {A, G, "gemini", "gemini-3.8-flash", off, R"("thinkingLevel":"low")", "\n", "thinking"},
      {A, G, "gemini", "gemini-3.5-flash", off, R"("thinkingLevel":"minimal")", "\n", "thinking"},
      {C, G, "gemini", "gemini-3-pro-preview", Hi(R"("reasoning_effort":"medium")"), R"("thinkingLevel":"low")"},
      {A, G, "gemini", "gemini-2.5-flash-image", most, "{", "thinkingConfig", "thinking"},
      {A, R, "openai", "gpt-5-pro", off, R"("effort":"high")", "\n", "thinking"},
      {A, R, "openai", "gpt-5.1-codex", off, R"("effort":"low")", "\n", "thinking"},
      {A, R, "openai", "gpt-5.6", off, R"("effort":"none")"},
      {A, R, "openai", "gpt-5.4", adaptive, R"("effort":"medium")"},
      {A, C, "openai", "gpt-4o", most, "{", "reasoning", "thinking"},
      {A, C, "openrouter", "anthropic/claude-sonnet-4.5", most, R"("reasoning":{"effort":"high"})"},
      {A, C, "deepseek", "deepseek-v4-pro", off, R"("thinking":{"type":"disabled"})", "reasoning_effort"},
      {C, B, "bedrock", kBedrockClaude, none, R"("additionalModelRequestFields":{"thinking":{"type":"disabled"}})"},
      {C, B, "bedrock", kBedrockClaude, Hi(R"("reasoning_effort":"xhigh")"), R"("output_config":{"effort":"high"})"},
      {A, B, "bedrock", "openai.gpt-oss-120b-1:0", most, R"({"reasoning_effort":"high"})"},
      {A, B, "bedrock", "qwen.qwen3-32b-v1:0", most, R"({"reasoning_config":"high"})"},
      {C, A, "anthropic", "claude-opus-5-5", none, R"("effort":"low")", "disabled", "reasoning_effort"},
      {A, H, "cohere", "command-a-reasoning-08-2025", adaptive, R"("thinking":{"type":"enabled"})"},
  });
}

TEST_CASE("an option that the model rejects is dropped and named, or brought into its range", "[dialect]") {
  const std::string stop = Hi(R"("stop_sequences":["X"])");
  const std::string codex = R"({"input":"Hi","prompt_cache_key":"k","text":{"verbosity":"low"}})";
  Check({
      {A, C, "openai", "o3", stop, "{", "stop", "stop_sequences"},
      {A, R, "openai", "gpt-5.6", stop, "{", "stop", "stop_sequences"},
      {A, C, "xai", "grok-4", stop, "{", "stop", "stop_sequences"},
      {A, C, "openai", "gpt-4o", stop, R"("stop":["X"])"},
      {A, C, "openai", "gpt-5.2", Hi(R"("temperature":0.2)"), R"("temperature":0.2)"},
      {A, R, "openai", "gpt-5.6", Hi(R"("temperature":0.2,"top_p":1)"), "{", "top_p", "temperature, top_p"},
      {A, C, "vllm", "qwen3", Hi(R"("top_k":5)"), R"("top_k":5)"},
      {C, H, "cohere", "command-a", Hi(R"("top_p":1)"), R"("p":0.99)"},
      {C, H, "cohere", "command-a", Hi(R"("top_p":0,"top_k":900)"), R"("p":0.01,"k":500)"},
      {C, G, "gemini", "gemini-2.5-flash", Hi(R"("presence_penalty":1)"), "{", "Penalty", "presence_penalty"},
      {C, A, "anthropic", "claude-sonnet-4-6", Hi(R"("user":"ann@example.com")"), R"("user_id":"user_)", "ann"},
      {C, A, "anthropic", "claude-sonnet-4-6", Hi(R"("user":"555-123-4567")"), R"("user_id":"user_)", "555-"},
      {C, G, "gemini", "gemini-2.5-flash", Hi(R"("user":"ann")"), "{", "ann", "user"},
      {R, C, "mistral", "mistral-large", codex, R"("content":"Hi"}]})", "\n", "verbosity, prompt_cache_key"},
      {R, C, "mistral", "mistral-large", R"({"input":"Hi","moderation":{"model":"m"}})", "400 moderation"},
      {R, C, "openai", "gpt-5", codex, R"("verbosity":"low","prompt_cache_key":"k")"},
  });
}

TEST_CASE("a forced tool is sent wherever the model takes it", "[dialect]") {
  const std::string both = WithTool(R"("tool_choice":"required","reasoning_effort":"high")");
  Check({
      {C, A, "anthropic", "claude-sonnet-4-6", both, R"("tool_choice":{"type":"any"})"},
      {C, B, "bedrock", kBedrockClaude, both, R"("toolChoice":{"any":{}})"},
      {C, A, "anthropic", "claude-sonnet-4-5", both, "400 tool_choice"},
      {C, A, "anthropic", "claude-opus-5-5", WithTool(R"("tool_choice":"required")"), "400 tool_choice"},
      {A, C, "deepseek", "deepseek-v4-pro", Hi(R"("tools":[{"name":"f"}],"tool_choice":{"type":"any"})"),
       R"("thinking":{"type":"disabled"})"},
  });
}

TEST_CASE("cache marks reach every provider that takes them", "[dialect]") {
  const std::string marked =
      R"({"tools":[{"name":"f","cache_control":{"type":"ephemeral"}}],"system":[{"type":"text","text":"S",)"
      R"("cache_control":{"type":"ephemeral","ttl":"1h"}}],"messages":[{"role":"user","content":"Hi"},)"
      R"({"role":"assistant","content":[{"type":"tool_use","id":"t","name":"f"}]},{"role":"user","content":[)"
      R"({"type":"tool_result","tool_use_id":"t","content":[{"type":"text","text":"1",)"
      R"("cache_control":{"type":"ephemeral"}}]}]}]})";
  const std::string_view routed = "anthropic/claude-sonnet-4.6";
  Check({
      {A, B, "bedrock", kBedrockClaude, marked, R"([{"text":"S"},{"cachePoint":{"type":"default","ttl":"1h"}}])"},
      {A, B, "bedrock", kBedrockClaude, marked, R"("status":"success"}},{"cachePoint":{"type":"default"}}])"},
      {A, B, "bedrock", kBedrockClaude, marked, R"("properties":{}}}}},{"cachePoint":{"type":"default"}}])"},
      {A, B, "bedrock", "amazon.nova-pro-v1:0", marked, R"("S"},{"cachePoint":{"type":"default"}})", "ttl",
       "cache_control.ttl, cache_control"},
      {A, B, "bedrock", "meta.llama3-70b", marked, "{", "cachePoint", "cache_control"},
      {A, C, "openrouter", routed, marked, R"("text":"S","cache_control":{"type":"ephemeral","ttl":"1h"})"},
      {A, C, "openrouter", routed, marked, R"("t","content":[{"type":"text","text":"1","cache_control":)"},
      {A, C, "openai", "gpt-4o", marked, "{", "cache_control", "cache_control"},
      {A, B, "bedrock", kBedrockClaude, Hi(R"("cache_control":{"type":"ephemeral"})"), R"("Hi"},{"cachePoint")"},
      {C, A, "anthropic", "claude-sonnet-4-6",
       R"({"messages":[{"role":"user","content":"Hi","cache_control":{"type":"ephemeral"}}]})",
       R"("Hi","cache_control")"},
  });
}

TEST_CASE("auto_cache marks the system prompt and the last message, unless the client has marks", "[dialect]") {
  const std::string plain = R"({"messages":[{"role":"system","content":"S"},{"role":"user","content":"Hi"}]})";
  const std::string own = R"({"messages":[{"role":"system","content":"S"},{"role":"user","content":"Hi",)"
                          R"("cache_control":{"type":"ephemeral"}}]})";
  Check({{C, A, "anthropic", "claude-sonnet-4-6", plain, R"("S","cache_control")"},
         {C, A, "anthropic", "claude-sonnet-4-6", plain, R"("Hi","cache_control")"},
         {C, A, "anthropic", "claude-sonnet-4-6", own, R"("S"}])"},
         {C, B, "bedrock", kBedrockClaude, plain, R"("Hi"},{"cachePoint")"},
         {C, C, "openrouter", "anthropic/claude-sonnet-4.6", plain, R"(],"cache_control":{"type":"ephemeral"}})"},
         {C, G, "gemini", "gemini-2.5-pro", plain, "{", "cache"}},
        {"auto_cache=true"});
}

TEST_CASE("a schema keeps its meaning in the subset that the provider takes", "[dialect]") {
  const auto tool = [](std::string_view schema) { return WithTool(R"("stream":false)", schema); };
  const std::string alternatives =
      tool(R"({"anyOf":[{"$ref":"#/$defs/a"},{"properties":{"k":{"const":2},"y":{}},"required":["k","y"]}],)"
           R"("$defs":{"a":{"properties":{"k":{"const":1},"x":{}},"required":["k","x"]}}})");
  const std::string_view merged =
      R"("properties":{"k":{"anyOf":[{"const":1},{"const":2}]},"x":{},"y":{}},"required":["k"]})";
  const std::string strict = Hi(R"("tools":[{"type":"function","function":{"name":"f","strict":true}}])");
  const std::string format = Hi(R"("output_config":{"format":{"type":"json_schema","schema":{"type":"object"}}})");
  Check({
      {C, A, "anthropic", "claude-sonnet-4-6", alternatives, merged, R"({"anyOf":[{"$ref")", "schema.anyOf"},
      {C, B, "bedrock", kBedrockClaude, alternatives, merged, "\n", "schema.anyOf"},
      {C, R, "openai", "gpt-5.6", alternatives, merged, "\n", "schema.anyOf"},
      {C, G, "gemini", "gemini-2.5-pro",
       tool(R"({"properties":{"a":{"allOf":[{"type":"object","properties":{"x":{}},"required":["x"]},)"
            R"({"properties":{"y":{}}}],"description":"d"}}})"),
       R"("a":{"description":"d","type":"object","properties":{"x":{},"y":{}},"required":["x"]})"},
      {C, G, "gemini", "gemini-2.5-pro",
       tool(R"({"properties":{"a":{"$ref":"#/definitions/t"}},"definitions":{"t":{"type":"string","pattern":"x"}}})"),
       R"({"a":{"$ref":"#/$defs/t"}},"$defs":{"t":{"type":"string"}})", "definitions", "schema.pattern"},
      {C, G, "gemini", "gemini-2.5-pro",
       tool(R"({"properties":{"a":{"allOf":[{"$ref":"#/$defs/n"}]}},)"
            R"("$defs":{"n":{"properties":{"next":{"allOf":[{"$ref":"#/$defs/n"}]}}}}})"),
       R"("next":{"$ref":"#/$defs/n"})", "allOf"},
      {C, B, "bedrock", kBedrockClaude, strict, R"("strict":true)"},
      {C, B, "bedrock", "anthropic.claude-opus-4-7", strict, "{", "strict", "tools.strict"},
      {A, B, "bedrock", "amazon.nova-pro-v1:0", format, R"("toolChoice":{"tool":{"name":"answer"}})", "textFormat"},
      {A, C, "deepseek", "deepseek-chat", format, R"(this schema:\n{\"type\":\"object\"})", "json_schema",
       "output_config.format"},
      {G, C, "openai", "gpt-4o",
       R"({"contents":[{"parts":[{"text":"Hi"}]}],"generationConfig":{"responseMimeType":"application/json"}})",
       R"({"role":"system","content":"Answer with one JSON object)"},
      {C, A, "anthropic", "claude-opus-4-1",
       WithTool(R"("response_format":{"type":"json_schema","json_schema":{"schema":{"type":"object"}}})"),
       R"("tool_choice":{"type":"any"})"},
  });
}

TEST_CASE("a chain of deep definitions is not written into one another", "[dialect]") {
  constexpr int kLevels = 150;
  std::string definitions;
  for (int i = 0; i < 300; ++i) {
    definitions += (i == 0 ? "\"d" : ",\"d") + std::to_string(i) + "\":";
    for (int level = 0; level < kLevels; ++level) {
      definitions += R"({"items":)";
    }
    definitions += R"({"allOf":[{"$ref":"#/$defs/d)" + std::to_string(i + 1) + "\"}]}" + std::string(kLevels, '}');
  }
  const std::string sent = Exchange(C, G, "gemini-2.5-pro", "gemini")
                               .Ask(WithTool(R"("stream":false)", R"({"$defs":{)" + definitions + "}}"));
  CHECK(sent.starts_with("{"));
  CHECK(sent.find(std::string(size_t{3} * kJsonDepthMax, '}')) == std::string::npos);
}

constexpr std::string_view kResultThenText =
    R"({"tools":[{"name":"f"}],"messages":[{"role":"user","content":"Hi"},{"role":"assistant","content":[)"
    R"({"type":"thinking","thinking":"Hm"},{"type":"tool_use","id":"toolu_1","name":"f"}]},{"role":"user","content":[)"
    R"({"type":"tool_result","tool_use_id":"toolu_1","content":"1"},{"type":"text","text":"Go"}]}]})";

TEST_CASE("a conversation has the shape that the provider takes", "[dialect]") {
  const std::string codex = R"({"instructions":"A","input":[{"role":"developer","content":"B"},)"
                            R"({"role":"user","content":"Hi"},{"role":"developer","content":"C"}]})";
  const std::string turn(kResultThenText);
  const std::string pdf = R"({"type":"document","source":{"type":"base64","data":"JVBERi0x"}})";
  Check({
      {R, C, "vllm", "Qwen/Qwen3.5-9B", codex,
       R"([{"role":"system","content":"A\n\nB"},{"role":"user","content":"Hi"},)"
       R"({"role":"user","content":"[System message]\nC"}])"},
      {R, C, "vllm", "google/gemma-3-4b-it", codex, R"({"role":"user","content":"Hi\n\n[System message]\nC"}])"},
      {R, C, "openai", "gpt-4o", codex, R"({"role":"system","content":"A"},{"role":"system","content":"B"})"},
      {R, C, "openai", "o1-mini", codex, "{", R"("system")"},
      {A, B, "bedrock", kBedrockClaude, R"({"messages":[{"role":"user","content":[)" + pdf + "," + pdf + "]}]}",
       R"x("name":"document (2)")x"},
      {A, G, "gemini", "gemini-2.5-pro", turn, R"({"output":"1"}}}]},{"role":"user","parts":[{"text":"Go"}]})", "\n",
       "messages.thinking"},
      {A, C, "groq", "openai/gpt-oss-120b", turn, "{", "reasoning", "messages.thinking"},
      {A, C, "mistral", "mistral-large", turn, R"("1"},{"role":"assistant","content":"OK."},{"role":"user")", "toolu_1",
       "messages.thinking"},
      {A, B, "bedrock", "meta.llama4-scout", turn, R"({"role":"assistant","content":[{"text":"OK."}]})", "\n",
       "messages.thinking"},
      {A, C, "deepseek", "deepseek-reasoner", turn, R"("reasoning_content":"Hm")"},
      {A, C, "openai", "gpt-4o",
       R"({"messages":[{"role":"assistant","content":[{"type":"tool_use","id":"a","name":"f"}]},)"
       R"({"role":"assistant","content":[{"type":"tool_use","id":"b","name":"f"}]}]})",
       R"("arguments":"{}"}},{"id":"b")"},
      {B, C, "openai", "gpt-4o",
       R"({"messages":[{"role":"assistant","content":[{"toolUse":{"toolUseId":"a","type":"server_tool_use"}},)"
       R"({"toolResult":{"toolUseId":"a"}},{"text":"A"}]}]})",
       R"("content":"A"}])", "tool_calls", "server_tool_use"},
      {A, C, "cerebras", "zai-glm-4.7", turn, "Hm"},
      {R, C, "deepseek", "deepseek-reasoner", R"({"input":[{"type":"function_call","call_id":"c","name":"f"}]})",
       R"("reasoning_content":" ")"},
      {A, C, "mistral", "mistral-large",
       R"({"messages":[{"role":"user","content":"Hi"},{"role":"assistant","content":"A"}]})", R"("A","prefix":true)"},
      {A, C, "openai", "gpt-4o",
       R"({"messages":[{"role":"assistant","content":[{"type":"compaction","content":"So far"}]}]})", "So far"},
      {G, C, "openai", "gpt-4o",
       R"({"contents":[{"parts":[{"functionResponse":{"name":"f","response":{"result":"ok","celsius":21}}}]}]})",
       R"({\"result\":\"ok\",\"celsius\":21})"},
  });
}

std::vector<std::string> ValuesOf(const std::string& json, std::string_view name) {
  std::vector<std::string> values;
  const std::string start = "\"" + std::string(name) + "\":\"";
  for (size_t at = json.find(start); at != std::string::npos; at = json.find(start, at)) {
    at += start.size();
    values.push_back(json.substr(at, json.find('"', at) - at));
  }
  return values;
}

TEST_CASE("calls with the same id get unique ones, which their results share and later turns keep", "[dialect]") {
  const std::string call = R"({"id":"call_0","function":{"name":"f"}})";
  const std::string result = R"(,{"role":"tool","tool_call_id":"call_0","content":"1"})";
  const std::string turn = R"(,{"role":"assistant","tool_calls":[)" + call + "," + call + "]}" + result + result;
  const std::string start = R"({"messages":[{"role":"user","content":"Hi"})";
  Exchange exchange(C, A, "claude-sonnet-4-6", "anthropic");
  const std::string sent = exchange.Ask(start + turn + turn + "]}");
  const std::vector<std::string> ids = ValuesOf(sent, "id");
  CHECK(std::set(ids.begin(), ids.end()).size() == 4);
  CHECK(ValuesOf(sent, "tool_use_id") == ids);
  CHECK(ValuesOf(exchange.Ask(start + turn + "]}"), "id") == std::vector(ids.begin(), ids.begin() + 2));
}

TEST_CASE("Mistral gets call ids of nine letters or digits", "[dialect]") {
  const std::string sent = Exchange(A, C, "mistral-large", "mistral").Ask(kResultThenText);
  const std::vector<std::string> ids = ValuesOf(sent, "id");
  REQUIRE(ids.size() == 1);
  CHECK(ids[0].size() == 9);
  CHECK(ids[0].find_first_of("_-") == std::string::npos);
  CHECK(ValuesOf(sent, "tool_call_id") == ids);
}

TEST_CASE("an override changes what is sent, whatever the model's name", "[dialect]") {
  Check({{A, C, "openai", "gpt-5.6", Hi(R"("stop_sequences":["X"],"max_tokens":9)"), R"("max_tokens":5,"stop":["X"])"},
         {A, C, "vllm", "smol", Hi(R"("thinking":{"type":"disabled"})"), R"("reasoning_effort":"none")"}},
        {"stop=true", "max_completion_tokens=false", "max_output_tokens=5", "reasoning_levels=none+high"});
}

TEST_CASE("thinking that is turned off is sent or listed", "[dialect]") {
  const std::string off = Hi(R"("thinking":{"type":"disabled"})");
  Check({
      {A, B, "bedrock", "us.anthropic.claude-sonnet-4-5-20250929-v1:0", off, R"("thinking":{"type":"disabled"})"},
      {A, B, "bedrock", "us.deepseek.r1-v1:0", off, "Hi", "thinking", "thinking"},
      {A, B, "bedrock", "qwen.qwen3-32b-v1:0", off, R"("reasoning_config":"low")", "\n", "thinking"},
      {A, C, "vllm", "Qwen/Qwen3-8B", off, R"("enable_thinking":false)", "reasoning"},
      {A, C, "together", "Qwen/Qwen3-8B", off, "Hi", "reasoning", "thinking"},
      {A, C, "xai", "grok-4", off, "Hi", "reasoning", "thinking"},
      {A, C, "openai", "gpt-4o", off, "Hi", "reasoning"},
  });
}

TEST_CASE("images, penalties and definitions take the provider's form", "[dialect]") {
  const std::string images = Hi(R"("modalities":["image","text"])");
  Check({
      {C, G, "gemini", "gemini-3-pro-image", images, R"("responseModalities":["TEXT","IMAGE"])"},
      {C, A, "anthropic", "claude-sonnet-4-5", images, "400 modalities"},
      {C, G, "gemini", "gemini-3-pro-image", Hi(R"("modalities":["audio"])"), "400 modalities"},
      {H, C, "openai", "gpt-4o", WithTool(R"("tool_choice":"SOME")"), "Hi", "tool_choice", "tool_choice"},
      {C, H, "cohere", "command-a", Hi(R"("presence_penalty":-1,"frequency_penalty":2)"),
       R"("presence_penalty":0,"frequency_penalty":1)"},
      {C, G, "gemini", "gemini-2.5-pro", WithTool(R"("n":1)", R"({"definitions":{"a":{}},"$defs":{"b":{}}})"),
       R"({"$defs":{"a":{},"b":{}}})"},
  });
}

TEST_CASE("a relayed Chat request loses only what its provider would reject", "[dialect]") {
  const std::string turn =
      R"({"model":"m","new":1,"messages":[{"role":"assistant","reasoning_content":"Hm",)"
      R"("tool_calls":[{"id":"toolu_01"}]},{"role":"tool","tool_call_id":"toolu_01"},{"role":"user","content":"Go"}]})";
  const std::string stop = Hi(R"("stop":["x"],"new":1)");
  Check({
      {C, C, "openai", "gpt-5", stop, R"("new":1)", "stop", "stop"},
      {C, C, "openai", "gpt-4o", stop, R"("stop":["x"])"},
      {C, C, "groq", "m", turn, R"({"id":"toolu_01"})", "Hm", "messages.reasoning_content"},
      {C, C, "mistral", "m", turn,
       R"([{"id":"0f5af89b7"}]},{"role":"tool","tool_call_id":"0f5af89b7"},{"role":"assistant","content":"OK."})", "Hm",
       "messages.reasoning_content"},
      {C, C, "deepseek", "m", turn, turn},
      {C, C, "deepseek", "m", R"({"messages":[{"reasoning_content":null,"tool_calls":[{}]}]})",
       R"({"tool_calls":[{}],"reasoning_content":" "})"},
  });
  Check({{C, C, "mistral", "m", turn, turn}}, {"adapt_relayed=false"});
}

TEST_CASE("a relayed request loses signatures of other providers, but no text that looks like one", "[dialect]") {
  Check({
      {C, C, "openai", "gpt-4o", R"({"messages":[{"role":"user","content":"YXVyb3JhLTEK"}]})", "YXVyb3JhLTEK"},
      {C, C, "openai", "gpt-4o",
       R"({"messages":[{"tool_calls":[{"id":"a","extra_content":{"google":{"thought_signature":"YXVyb3JhLTEK"}}}]}]})",
       R"([{"id":"a"}])", "\n", "messages.thinking"},
      {B, B, "bedrock", kBedrockClaude,
       R"({"messages":[{"content":[{"reasoningContent":{"reasoningText":{"text":"Hm","signature":"YXVyb3JhLTEK"}}},)"
       R"({"text":"Hi"}]}]})",
       R"("content":[{"text":"Hi"}])", "\n", "messages.thinking"},
  });
}

TEST_CASE("parallel calls of a free text tool keep their own input", "[dialect]") {
  Exchange exchange(R, C, "m", "together");
  exchange.Ask(R"({"input":"Hi","tools":[{"type":"custom","name":"f"}]})");
  const std::string out = exchange.Whole(
      R"({"choices":[{"message":{"tool_calls":[{"id":"a","function":{"name":"f","arguments":"{\"input\":\"one\"}"}},)"
      R"({"id":"b","function":{"name":"f","arguments":"{\"input\":\"two\"}"}}]},"finish_reason":"tool_calls"}]})");
  CHECK(out.find(R"("call_id":"a","name":"f","input":"one")") != std::string::npos);
  CHECK(out.find(R"("call_id":"b","name":"f","input":"two")") != std::string::npos);
}

TEST_CASE("a stream repeats long instructions although its first event is short", "[dialect]") {
  Exchange exchange(R, A, "claude-sonnet-4-5", "anthropic");
  const std::string instructions = R"("instructions":")" + std::string(200'000, 'x') + "\"";
  exchange.Ask(R"({"input":"Hi",)" + instructions + "}");
  const std::string out = exchange.Stream({R"({"type":"message_start"})", R"({"type":"message_stop"})"});
  CHECK(exchange.failure.status == 0);
  CHECK(out.find(instructions, out.find("response.completed")) != std::string::npos);
}

TEST_CASE("the parameters of a relayed request are fitted to its model", "[dialect]") {
  const std::vector<Case> cases = {
      {C, C, "openai", "gpt-5", Hi(R"("max_tokens" : 9,"temperature":0)"), R"(,"max_completion_tokens":9})",
       "max_tokens", "temperature"},
      {C, C, "openai", "o3", Hi(R"("max_tokens":0,"max_completion_tokens":9)"), R"(_tokens":9})", "max_tokens"},
      {C, C, "openai", "o3", Hi(R"("max_tokens":9,"max_completion_tokens":null)"), R"(_tokens":9})", "null"},
      {C, C, "openai", "o3", WithTool(R"("top_p":0.5)", R"({"top_p":{}})"), R"("top_p":{})", "0.5", "top_p"},
      {C, C, "openai", "gpt-5", Hi(R"("reasoning_effort":"none")"), "minimal", "none", "reasoning_effort"},
      {C, C, "openai", "gpt-4o", Hi(R"("reasoning_effort":"low","verbosity":"low","max_tokens":99999)"), "16384", "low",
       "max_tokens, reasoning_effort, verbosity"},
      {C, C, "mistral", "mistral-large", Hi(R"("max_completion_tokens":9)"), R"("max_tokens":9)", "completion"},
      {R, R, "openai", "o3", R"({"reasoning":{"effort":"xhigh","summary":"auto"}})",
       R"({"summary":"auto","effort":"high"})", "\n", "reasoning.effort"},
      {A, A, "anthropic", "claude-sonnet-4-5", Hi(R"("temperature":0,"top_p":0.5)"), "temperature", "top_p", "top_p"},
      {A, A, "anthropic", "claude-opus-4-7", Hi(R"("top_k":5,"thinking":{"type":"enabled","budget_tokens":2000})"),
       "adaptive", "top_k", "thinking, top_k"},
      {A, A, "anthropic", "claude-haiku-4-5",
       Hi(R"("max_tokens":9000,"thinking":{"type":"adaptive"},"output_config":{"effort":"low"})"),
       R"("budget_tokens":1024)", "effort", "thinking"},
  };
  Check(cases);
  for (const Case& row : cases) {
    const Exchange exchange(row.client, row.provider, row.model, row.type);
    CHECK(MayNeedFitting(row.client, CapabilitiesFor(exchange.facts), row.body, row.body));
  }
}

TEST_CASE("a relayed request that its model accepts is not copied", "[dialect]") {
  for (const Case& row : std::vector<Case>{
           {C, C, "openai", "gpt-5", Hi(R"("temperature":1.0,"max_tokens":null,"presence_penalty":0)"), ""},
           {C, C, "openai", "gpt-5", WithTool(R"("n":1)", R"({"temperature":{"type":"number"}})"), ""},
           {C, C, "openai", "gpt-5.2", Hi(R"("temperature":0,"reasoning_effort":"none")"), ""},
           {C, C, "openai", "gpt-4o", Hi(R"("temperature":0,"max_tokens":9)"), ""},
           {C, C, "groq", "qwen3", Hi(R"("reasoning_effort":"none","max_tokens":9)"), ""},
           {A, A, "anthropic", "claude-opus-4-6", Hi(R"("thinking":{"type":"enabled","budget_tokens":2000})"), ""},
       }) {
    const Exchange exchange(row.client, row.provider, row.model, row.type);
    CHECK_FALSE(MayNeedFitting(row.client, CapabilitiesFor(exchange.facts), row.body, row.body));
  }
}

TEST_CASE("a response format with a map stays open", "[dialect]") {
  for (const std::string_view schema :
       {R"({"type":"object"})", R"({"type":"object","properties":{}})",
        R"({"type":"object","properties":{"a":{"anyOf":[{"additionalProperties":true},{"type":"null"}]}}})",
        R"({"type":"object","properties":{"a":{"type":["object","null"]}}})"}) {
    const std::string body = Hi(R"("response_format":{"type":"json_schema","json_schema":{"strict":true,"schema":)" +
                                std::string(schema) + "}}");
    Check({
        {C, A, "anthropic", "claude-sonnet-4-5", body, R"("tool_choice":{"type":"tool","name":"answer"})", "false"},
        {C, B, "bedrock", kBedrockClaude, body, schema, "false"},
        {C, A, "anthropic", "claude-opus-5-5", body, "follows this schema", "tool_choice", "response_format"},
        {C, R, "openai", "gpt-5-pro", body, R"("strict":false)", "\n", "response_format.strict"},
    });
  }
}

TEST_CASE("a value that asks for nothing is not rejected", "[dialect]") {
  const auto earlier = [](std::string_view members) {
    return R"({"messages":[{"role":"user","content":"Hi"},{"role":"assistant","content":"A",)" + std::string(members) +
           "}]}";
  };
  for (const auto& [body, sent] : std::vector<std::pair<std::string, std::string_view>>{
           {Hi(R"("max_completion_tokens":9,"max_tokens":0)"), R"("max_tokens":9)"},
           {Hi(R"("max_completion_tokens":0,"max_tokens":9)"), R"("max_tokens":9)"},
           {Hi(R"("max_completion_tokens":0,"max_tokens":0)"), "400 max_completion_tokens"},
           {Hi(R"("n":0,"function_call":"none","audio":{"voice":"","format":null})"), "Hi"},
           {earlier(R"("function_call":{"name":"","arguments":""},"audio":{"id":""})"), "Hi"},
           {earlier(R"("function_call":{"arguments":"{}"},"tool_calls":[{"id":"1","function":{"name":"f"}}])"),
            "tool_use"},
           {earlier(R"("function_call":{"name":"f"},"tool_calls":[])"), "400 messages[1]"},
       }) {
    Check({{C, A, "anthropic", "claude-sonnet-4-5", body, sent}});
  }
}

TEST_CASE("a search keeps its restrictions, or does not run", "[dialect]") {
  const auto claude = [](std::string_view members) {
    return Hi(R"("tools":[{"type":"web_search_20250305","name":"web_search",)" + std::string(members) + "}]");
  };
  const auto openai = [](std::string_view members) {
    return R"({"input":"Hi","tools":[{"type":"web_search",)" + std::string(members) + "}]}";
  };
  const std::string allowed = claude(R"("allowed_domains":["a.org"])");
  const std::string blocked = claude(R"("blocked_domains":["a.org"])");
  Check({
      {A, R, "openai", "gpt-5", allowed, R"({"type":"web_search","filters":{"allowed_domains":["a.org"]}})"},
      {A, R, "openai", "gpt-5", claude(R"("max_uses":8)"), R"("max_tool_calls":8)"},
      {A, R, "openai", "gpt-5", blocked, R"({"type":"web_search","filters":{"blocked_domains":["a.org"]}})"},
      {A, C, "perplexity", "sonar", allowed, R"("search_domain_filter":["a.org"])"},
      {A, C, "perplexity", "sonar", blocked, R"("search_domain_filter":["-a.org"])"},
      {A, G, "vertex", "gemini-3-pro", blocked, R"({"googleSearch":{"excludeDomains":["a.org"]}})"},
      {A, G, "gemini", "gemini-3-pro", blocked, "400 tools"},
      {A, G, "gemini", "gemini-3-pro", claude(R"("max_uses":8)"), "googleSearch", "\n", "tools.max_uses"},
      {R, A, "anthropic", "claude-opus-5", openai(R"("filters":{"allowed_domains":["a.org"]})"),
       R"("allowed_domains":["a.org"])"},
      {R, A, "anthropic", "claude-opus-5", openai(R"("filters":{"newer_than":1})"), "400 tools"},
      {R, A, "anthropic", "claude-opus-5", openai(R"("external_web_access":false)"), "Hi", "web_search", "web_search"},
      {R, A, "anthropic", "claude-opus-5", openai(R"("allowed_domains":["a.org"])"), "400 tools"},
      {C, A, "anthropic", "claude-opus-5", Hi(R"("web_search_options":{},"search_domain_filter":["a.org"])"),
       "400 web_search_options"},
      {R, A, "anthropic", "claude-opus-5",
       R"({"input":"Hi","tools":[{"type":"web_search"}],"search_domain_filter":["a.org"]})", "400 tools"},
      {R, C, "perplexity", "sonar", openai(R"("external_web_access":false},{"type":"function","name":"f")"),
       R"("disable_search":true)", "\n", "web_search"},
  });
}

TEST_CASE("a forced search stays forced where the model allows it", "[dialect]") {
  const std::string claude =
      Hi(R"("tools":[{"type":"web_search_20250305","name":"web_search"}],"thinking":{"type":"disabled"},)"
         R"("tool_choice":{"type":"tool","name":"web_search"})");
  const std::string openai = R"({"input":"Hi","tools":[{"type":"web_search"}],"tool_choice":"required"})";
  Check({
      {A, R, "openai", "gpt-5", claude, R"("tool_choice":"required")", "minimal", "thinking"},
      {R, A, "anthropic", "claude-sonnet-4-5", openai, R"("tool_choice":{"type":"any"})"},
      {R, A, "anthropic", "claude-opus-5-5", openai, "web_search_20250305", "tool_choice", "tool_choice"},
  });
}

TEST_CASE("Gemini 3 gets the id of a call with its result, and Bedrock a text document as bytes", "[dialect]") {
  const std::string turn =
      R"({"input":[{"role":"user","content":"Hi"},{"type":"function_call","call_id":"c1","name":"f"},)"
      R"({"type":"function_call_output","call_id":"c1","output":"x"}]})";
  const std::string document =
      R"({"messages":[{"role":"user","content":[{"type":"document","source":{"type":"text","data":"a\n"}}]}]})";
  Check({
      {R, G, "gemini", "gemini-3-pro", turn, R"("functionResponse":{"name":"f","id":"c1")"},
      {R, G, "gemini", "gemini-2.5-pro", turn, "functionResponse", "c1"},
      {A, B, "bedrock", kBedrockClaude, document, R"("source":{"bytes":"YQo="})"},
  });
}

}  // namespace
}  // namespace aurora::dialect
