// Streams of every protocol, cut into pieces at random places, for clients of every other protocol.
#include "dataplane/http/payload/frame.h"
#include "shared/base/rng.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

struct Spoken {
  std::string_view name;
  std::string path;  // of the client
  std::string ask;
  std::string head;    // of the provider's answer
  std::string stream;  // says "Hällo 😀" and calls f({"a":1})
};

std::string Sse(std::initializer_list<std::string_view> events) {
  std::string out;
  for (const std::string_view event : events) {
    out += "data: " + std::string(event) + "\n\n";
  }
  return out;
}

std::string Frames(std::initializer_list<std::pair<std::string_view, std::string_view>> events) {
  std::string out;
  for (const auto& [type, payload] : events) {
    const size_t begin = llm::BeginFrame(type, false, out);
    out += payload;
    llm::EndFrame(begin, out);
  }
  return out;
}

const std::string kSplitFramesHead =
    "HTTP/1.1 200 OK\r\nContent-Type: application/vnd.amazon.eventstream\r\nTransfer-Encoding: chunked\r\n\r\n";

const std::vector<Spoken> kSpoken = {
    {"chat", "/v1/chat/completions",
     R"({"model":"MODEL","stream":true,"messages":[{"role":"user","content":"hi"}],"stream_options":)"
     R"({"include_usage":true}})",
     std::string(kSseHead),
     Sse({R"({"choices":[{"index":0,"delta":{"role":"assistant","content":"Hällo "}}]})",
          R"({"choices":[{"index":0,"delta":{"content":"😀"}}]})",
          R"({"choices":[{"index":0,"delta":{"tool_calls":[{"index":0,"id":"c","function":{"name":"f"}}]}}]})",
          R"({"choices":[{"index":0,"delta":{"tool_calls":[{"index":0,"function":{"arguments":"{\"a\":1}"}}]}}]})",
          R"({"choices":[{"index":0,"delta":{},"finish_reason":"tool_calls"}]})",
          R"({"choices":[],"usage":{"prompt_tokens":9,"completion_tokens":5}})", "[DONE]"})},
    {"responses", "/v1/responses", R"({"model":"MODEL","stream":true,"input":"hi"})", std::string(kSseHead),
     Sse({R"({"type":"response.created","response":{"status":"in_progress"}})",
          R"({"type":"response.output_text.delta","output_index":0,"delta":"Hällo "})",
          R"({"type":"response.output_text.delta","output_index":0,"delta":"😀"})",
          R"({"type":"response.output_item.done","output_index":1,"item":{"type":"function_call","call_id":"c",)"
          R"("name":"f","arguments":"{\"a\":1}"}})",
          R"({"type":"response.completed","response":{"status":"completed","usage":{"input_tokens":9,)"
          R"("output_tokens":5}}})"})},
    {"messages", "/v1/messages",
     R"({"model":"MODEL","stream":true,"max_tokens":9,"messages":[{"role":"user","content":"hi"}]})",
     std::string(kSseHead),
     Sse({R"({"type":"message_start","message":{"usage":{"input_tokens":9,"output_tokens":1}}})",
          R"({"type":"content_block_start","index":0,"content_block":{"type":"text","text":""}})",
          R"({"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"Hällo "}})",
          R"({"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"😀"}})",
          R"({"type":"content_block_stop","index":0})",
          R"({"type":"content_block_start","index":1,"content_block":{"type":"tool_use","id":"c","name":"f"}})",
          R"({"type":"content_block_delta","index":1,"delta":{"type":"input_json_delta","partial_json":"{\"a\":1}"}})",
          R"({"type":"content_block_stop","index":1})",
          R"({"type":"message_delta","delta":{"stop_reason":"tool_use"},"usage":{"output_tokens":5}})",
          R"({"type":"message_stop"})"})},
    {"gemini", "/v1beta/models/MODEL:streamGenerateContent?alt=sse",
     R"({"contents":[{"role":"user","parts":[{"text":"hi"}]}]})", std::string(kSseHead),
     Sse({R"({"candidates":[{"content":{"parts":[{"text":"Hällo "}]}}]})",
          R"({"candidates":[{"content":{"parts":[{"text":"😀"}]}}]})",
          R"({"candidates":[{"content":{"parts":[{"functionCall":{"id":"c","name":"f","args":{"a":1}}}]},)"
          R"("finishReason":"STOP"}],"usageMetadata":{"promptTokenCount":9,"candidatesTokenCount":5,)"
          R"("totalTokenCount":14}})"})},
    {"converse", "/model/MODEL/converse-stream", R"({"messages":[{"role":"user","content":[{"text":"hi"}]}]})",
     kSplitFramesHead,
     Frames({{"messageStart", R"({"role":"assistant"})"},
             {"contentBlockDelta", R"({"contentBlockIndex":0,"delta":{"text":"Hällo "}})"},
             {"contentBlockDelta", R"({"contentBlockIndex":0,"delta":{"text":"😀"}})"},
             {"contentBlockStop", R"({"contentBlockIndex":0})"},
             {"contentBlockStart", R"({"contentBlockIndex":1,"start":{"toolUse":{"toolUseId":"c","name":"f"}}})"},
             {"contentBlockDelta", R"({"contentBlockIndex":1,"delta":{"toolUse":{"input":"{\"a\":1}"}}})"},
             {"contentBlockStop", R"({"contentBlockIndex":1})"},
             {"messageStop", R"({"stopReason":"tool_use"})"},
             {"metadata", R"({"usage":{"inputTokens":9,"outputTokens":5}})"}})},
    {"cohere", "/v2/chat", R"({"model":"MODEL","stream":true,"messages":[{"role":"user","content":"hi"}]})",
     std::string(kSseHead),
     Sse({R"({"type":"message-start","delta":{"message":{"role":"assistant"}}})",
          R"({"type":"content-start","index":0,"delta":{"message":{"content":{"type":"text","text":"Hällo "}}}})",
          R"({"type":"content-delta","index":0,"delta":{"message":{"content":{"text":"😀"}}}})",
          R"({"type":"content-end","index":0})",
          R"({"type":"tool-call-start","index":0,"delta":{"message":{"tool_calls":{"id":"c","type":"function",)"
          R"("function":{"name":"f","arguments":"{\"a\":1}"}}}}})",
          R"({"type":"tool-call-end","index":0})",
          R"({"type":"message-end","delta":{"finish_reason":"TOOL_CALL","usage":{"billed_units":{"input_tokens":9,)"
          R"("output_tokens":5},"tokens":{"input_tokens":9,"output_tokens":5}}}})"})}};

void AddProviders(Harness& h) {
  h.AddProvider("chat", model::ProviderType::kDeepSeek, model::Dialect::kOpenAi, "", {"chat"});
  h.AddProvider("responses", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "", {"responses"});
  h.AddProvider("messages", model::ProviderType::kAnthropic, model::Dialect::kAnthropic, "", {"messages"});
  h.AddProvider("gemini", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"gemini"});
  h.AddProvider("converse", model::ProviderType::kBedrock, model::Dialect::kConverse, "", {"converse"});
  h.AddProvider("cohere", model::ProviderType::kCohere, model::Dialect::kCohere, "", {"cohere"});
}

// The client's whole stream, for the provider's stream in pieces of at most `longest` bytes.
std::string Received(const Spoken& client, const Spoken& provider, size_t longest, uint64_t seed) {
  Harness h;
  h.context.rng = Rng(1);  // ids are random
  AddProviders(h);
  const auto named = [&provider](std::string text) {
    const size_t at = text.find("MODEL");
    return at == std::string::npos ? text : text.replace(at, 5, provider.name);
  };
  h.Send(Post(named(client.path), named(client.ask)));
  h.Ready();
  Rng rng(seed);
  h.Respond(provider.head);
  for (std::string_view rest = provider.stream; !rest.empty();) {
    const std::string_view piece = rest.substr(0, 1 + rng.Below(longest));
    h.Respond(Chunk(piece));
    rest.remove_prefix(piece.size());
  }
  h.Respond("0\r\n\r\n");
  CHECK(h.finishes == 1);
  CHECK(h.exchange->record().tokens.input == 9);
  CHECK(h.exchange->record().tokens.output == 5);
  return BodyOf(h.client);
}

TEST_CASE("a client receives the same stream wherever the provider's bytes are cut") {
  uint64_t seed = 0;
  for (const Spoken& client : kSpoken) {
    for (const Spoken& provider : kSpoken) {
      if (provider.name == "responses" && client.name != "responses") {
        continue;  // other clients are served by the provider's Chat Completions
      }
      const std::string whole = Received(client, provider, 1 << 20, 0);
      INFO(client.name << " from " << provider.name << ": " << whole);
      CHECK(Has(whole, "Hällo"));
      CHECK(Has(whole, "😀"));
      for (const size_t longest : {size_t{1}, size_t{3}, size_t{17}, size_t{17}, size_t{200}, size_t{200}}) {
        INFO("seed " << ++seed << ", pieces of at most " << longest);
        CHECK(Received(client, provider, longest, seed) == whole);
      }
    }
  }
}

}  // namespace
}  // namespace aurora::exchange
