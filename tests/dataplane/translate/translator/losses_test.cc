// Nothing is lost silently: each field of a request changes what the provider receives, is named as dropped, or is
// rejected by name. The fields are those of the vendors' SDKs, and those that a protocol's table lists.
#include "dataplane/translate/ir/fields.h"
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

// A request with places for more members: @ at the top, % in a message, ^ in a text part, ~ in a tool, ` in the
// options.
struct Client {
  Protocol protocol;
  std::string_view base;
  std::vector<std::string> fields;  // the sign of the place, then a member
};

std::string Fill(std::string_view base, std::string_view field) {
  std::string body;
  for (const char c : base) {
    if (std::string_view("@%^~`").find(c) == std::string_view::npos) {
      body += c;
    } else if (field.starts_with(c)) {
      body.append(",").append(field.substr(1));
    }
  }
  return body;
}

constexpr std::string_view kChatBase =
    R"({"messages":[{"role":"user","content":[{"type":"text","text":"Hi"^}]%}],)"
    R"("tools":[{"type":"function","function":{"name":"f","parameters":{"type":"object"}~}}]@})";

std::vector<Client> Clients() {
  return {
      {C,
       kChatBase,
       {R"(@"temperature":0.3)",
        R"(@"top_p":0.3)",
        R"(@"top_k":3)",
        R"(@"stop":["X"])",
        R"(@"max_tokens":77)",
        R"(@"reasoning_effort":"high")",
        R"(@"reasoning_effort":"loud")",
        R"(@"verbosity":"low")",
        R"(@"user":"u")",
        R"(@"safety_identifier":"u")",
        R"(@"parallel_tool_calls":false)",
        R"(@"tool_choice":"required")",
        R"(@"tool_choice":"none")",
        R"(@"tool_choice":"any")",
        R"(@"web_search_options":{})",
        R"(@"response_format":{"type":"json_object"})",
        R"(@"response_format":{"type":"grammar"})",
        R"(@"response_format":{"type":"json_schema","json_schema":{"schema":{"type":"object"}}})",
        R"(@"modalities":["audio"])",
        R"(@"functions":[{}])",
        R"(@"cache_control":{"type":"ephemeral"})",
        R"(%"name":"ann")",
        R"(%"cache_control":{"type":"ephemeral"})",
        R"(^"cache_control":{"type":"ephemeral"})",
        R"(~"strict":true)",
        R"(~"description":"d")"}},
      {R,
       R"({"input":[{"role":"user","content":[{"type":"input_text","text":"Hi"^}]%}],)"
       R"("tools":[{"type":"function","name":"f","parameters":{"type":"object"}~}]@})",
       {R"(@"temperature":0.3)", R"(@"top_p":0.3)", R"(@"max_output_tokens":77)", R"(@"instructions":"S")",
        R"(@"reasoning":{"effort":"high"})", R"(@"reasoning":{"mode":"pro"})", R"(@"text":{"verbosity":"low"})",
        R"(@"text":{"format":{"type":"json_object"}})", R"(@"user":"u")", R"(@"parallel_tool_calls":false)",
        R"(@"tool_choice":"required")", R"(@"previous_response_id":"resp_1")", R"(%"phase":"commentary")",
        R"(~"strict":true)", R"(~"defer_loading":true)"}},
      {A,
       R"({"messages":[{"role":"user","content":[{"type":"text","text":"Hi"^}]%}],)"
       R"("tools":[{"name":"f","input_schema":{"type":"object"}~}]@})",
       {R"(@"temperature":0.3)", R"(@"top_p":0.3)", R"(@"top_k":3)", R"(@"stop_sequences":["X"])",
        R"(@"max_tokens":77)", R"(@"system":"S")", R"(@"thinking":{"type":"enabled","budget_tokens":5000})",
        R"(@"thinking":{"type":"later"})", R"(@"output_config":{"effort":"low"})",
        R"(@"output_config":{"task_budget":{"total":1}})",
        R"(@"output_config":{"format":{"type":"json_schema","schema":{"type":"object"}}})",
        R"(@"metadata":{"user_id":"u"})", R"(@"tool_choice":{"type":"any"})",
        R"(@"cache_control":{"type":"ephemeral"})", R"(^"cache_control":{"type":"ephemeral"})", R"(^"citations":[{}])",
        R"(~"cache_control":{"type":"ephemeral"})", R"(~"strict":true)", R"(~"input_examples":[{}])"}},
      {G,
       R"({"contents":[{"parts":[{"text":"Hi"^}]}],"generationConfig":{"candidateCount":null`},)"
       R"("tools":[{"functionDeclarations":[{"name":"f"~}]}]@})",
       {R"(`"temperature":0.3)", R"(`"topP":0.3)", R"(`"top_k":3)", R"(`"stopSequences":["X"])",
        R"(`"maxOutputTokens":77)", R"(`"responseMimeType":"application/json")", R"(`"responseMimeType":"text/x.enum")",
        R"(`"responseSchema":{"type":"OBJECT"})", R"(`"responseModalities":["IMAGE"])",
        R"(`"thinkingConfig":{"thinkingBudget":5000})", R"(`"thinkingConfig":{"thinkingLevel":"LOW"})",
        R"(@"systemInstruction":{"parts":[{"text":"S"}]})", R"(@"toolConfig":{"functionCallingConfig":{"mode":"ANY"}})",
        R"(@"toolConfig":{"retrievalConfig":{"languageCode":"de"}})", R"(@"safetySettings":[{"threshold":"LOW"}])",
        R"(~"behavior":"NON_BLOCKING")", R"(~"responseJsonSchema":{"type":"object"})"}},
      {B,
       R"({"messages":[{"role":"user","content":[{"text":"Hi"}^]}],"inferenceConfig":{"n":null`},)"
       R"("toolConfig":{"tools":[{"toolSpec":{"name":"f","inputSchema":{"json":{"type":"object"}}~}}]%}@})",
       {R"(`"temperature":0.3)", R"(`"topP":0.3)", R"(`"stopSequences":["X"])", R"(`"maxTokens":77)",
        R"(@"system":[{"text":"S"}])", R"(@"outputConfig":{"effort":"low"})", R"(%"toolChoice":{"any":{}})",
        R"(@"additionalModelRequestFields":{"top_k":3})", R"(@"additionalModelRequestFields":{"anthropic_beta":["x"]})",
        R"(@"additionalModelRequestFields":{"output_config":{"effort":"low"}})",
        R"(^{"cachePoint":{"type":"default"}})", R"(^{"video":{}})", R"(~"strict":true)"}},
      {H,
       kChatBase,
       {R"(@"temperature":0.3)", R"(@"p":0.3)", R"(@"k":3)", R"(@"stop_sequences":["X"])", R"(@"max_tokens":77)",
        R"(@"documents":["D"])", R"(@"strict_tools":true)", R"(@"tool_choice":"REQUIRED")", R"(@"safety_mode":"OFF")",
        R"(@"response_format":{"type":"json_object"})", R"(@"thinking":{"type":"enabled"})"}},
  };
}

struct Model {
  Protocol protocol;
  std::string_view type;
  std::string_view name;
};
constexpr Model kLossModels[] = {
    {C, "openai", "gpt-4o"},
    {C, "openai", "o3"},
    {C, "deepseek", "deepseek-v4-pro"},
    {C, "mistral", "mistral-large"},
    {C, "groq", "openai/gpt-oss-120b"},
    {C, "openrouter", "anthropic/claude-sonnet-4.6"},
    {C, "vllm", "unknown"},
    {R, "openai", "gpt-5.6"},
    {R, "openai", "gpt-5-codex"},
    {R, "openai", "unknown"},
    {A, "anthropic", "claude-3-5-haiku"},
    {A, "anthropic", "claude-sonnet-4-5"},
    {A, "anthropic", "claude-opus-5-5"},
    {A, "anthropic", "unknown"},
    {A, "vertex", "claude-sonnet-4-6"},
    {G, "gemini", "gemini-2.0-flash"},
    {G, "gemini", "gemini-2.5-pro"},
    {G, "vertex", "gemini-3.8-flash"},
    {B, "bedrock", "anthropic.claude-sonnet-4-5"},
    {B, "bedrock", "anthropic.claude-opus-4-8"},
    {B, "bedrock", "amazon.nova-2-lite"},
    {B, "bedrock", "meta.llama4-scout"},
    {B, "bedrock", "unknown"},
    {H, "cohere", "command-a"},
    {H, "cohere", "command-a-reasoning"},
};

TEST_CASE("every field of a request is written, named as dropped, or rejected by name", "[dialect]") {
  for (Client& client : Clients()) {
    for (const FieldRule& rule : InfoOf(client.protocol).request.fields.table->plain) {
      client.fields.push_back((client.protocol == G ? "`\"" : "@\"") + std::string(rule.name) + "\":2");
    }
    for (const char place : std::string_view(client.protocol == B ? "@~`" : "@%^~`")) {
      if (client.base.find(place) != std::string_view::npos) {
        client.fields.push_back(place + std::string(R"("next_year":2)"));
      }
    }
    for (const Model& model : kLossModels) {
      if (model.protocol == client.protocol) {
        continue;
      }
      Exchange exchange(client.protocol, model.protocol, model.name, model.type);
      const std::string plain = exchange.Ask(Fill(client.base, ""));
      INFO(static_cast<int>(client.protocol) << " to " << model.type << " " << model.name << ": " << plain);
      REQUIRE(plain.starts_with("{"));
      REQUIRE(exchange.sent.dropped.empty());
      for (const std::string& field : client.fields) {
        const std::string sent = exchange.Ask(Fill(client.base, field));
        INFO(field);
        CHECK((sent != plain || !exchange.sent.dropped.empty()));
        CHECK(sent != "400 ");
      }
    }
  }
}

}  // namespace
}  // namespace aurora::dialect
