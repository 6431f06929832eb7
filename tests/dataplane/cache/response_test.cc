#include "dataplane/cache/response.h"

#include <string>
#include <utility>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/frame.h"
#include "tests/dataplane/http/routes/route_at.h"
#include "tests/support/test.h"

namespace aurora::cache {
namespace {

using routes::RouteAt;

// A protocol's responses, with TEXT and REASON in them. An event is its name and its data.
struct Responses {
  std::string path;
  std::string whole;
  std::vector<std::pair<std::string, std::string>> events;
  std::string regular;
  std::vector<std::string> irregular;

  static std::string Filled(std::string json, std::string_view text, std::string_view reason) {
    for (const auto& [mark, value] : {std::pair(std::string_view("REASON"), reason), {"TEXT", text}}) {
      if (const size_t at = json.find(mark); at != std::string::npos) {
        json.replace(at, mark.size(), value);
      }
    }
    return json;
  }

  std::string Stream(std::string_view text, std::string_view reason, size_t count) const {
    std::string out;
    for (size_t i = 0; i < count; ++i) {
      const std::string data = Filled(events[i].second, text, reason);
      if (path.starts_with("/model/")) {
        const size_t begin = llm::BeginFrame(events[i].first, false, out);
        out += data;
        llm::EndFrame(begin, out);
      } else {
        out += (events[i].first.empty() ? "" : "event: " + events[i].first + "\n") + "data: " + data + "\n\n";
      }
    }
    return out;
  }
};

std::vector<Responses> AllResponses() {
  return {
      {"/v1/chat/completions",
       R"({"choices":[{"message":{"content":"TEXT","reasoning":"hm"},"finish_reason":"REASON"}]})",
       {{"", R"({"choices":[{"delta":{"content":"TEXT"}}]})"},
        {"", R"({"choices":[{"delta":{},"finish_reason":"REASON"}]})"},
        {"", "[DONE]"}},
       "stop",
       {"length", "content_filter", "error"}},
      {"/v1/completions",
       R"({"choices":[{"text":"TEXT","finish_reason":"REASON"}]})",
       {{"", R"({"choices":[{"text":"TEXT","finish_reason":"REASON"}]})"}, {"", "[DONE]"}},
       "stop",
       {"length"}},
      {"/v1/messages",
       R"({"type":"message","content":[{"type":"text","text":"TEXT"}],"stop_reason":"REASON"})",
       {{"content_block_start", R"({"type":"content_block_start","content_block":{"type":"text","text":"TEXT"}})"},
        {"message_delta", R"({"type":"message_delta","delta":{"stop_reason":"REASON"}})"},
        {"message_stop", R"({"type":"message_stop"})"}},
       "end_turn",
       {"max_tokens", "pause_turn", "refusal"}},
      {"/v1/responses",
       R"({"object":"response","error":null,"status":"REASON",)"
       R"("output":[{"type":"message","content":[{"text":"TEXT"}]}]})",
       {{"response.output_text.delta", R"({"type":"response.output_text.delta","delta":"TEXT"})"},
        {"response.completed", R"({"type":"response.completed","response":{"status":"REASON"}})"}},
       "completed",
       {"incomplete", "failed", "in_progress", "queued", "cancelled"}},
      {"/v1beta/models/m:generateContent",
       R"({"candidates":[{"content":{"parts":[{"text":"TEXT"}]},"finishReason":"REASON"}]})",
       {{"", R"({"candidates":[{"content":{"parts":[{"text":"TEXT"}]}}]})"},
        {"", R"({"candidates":[{"finishReason":"REASON"}]})"}},
       "STOP",
       {"MAX_TOKENS", "SAFETY", "MALFORMED_FUNCTION_CALL", "OTHER"}},
      {"/model/m/converse",
       R"({"output":{"message":{"content":[{"text":"TEXT"}]}},"stopReason":"REASON"})",
       {{"contentBlockDelta", R"({"delta":{"text":"TEXT"}})"}, {"messageStop", R"({"stopReason":"REASON"})"}},
       "end_turn",
       {"max_tokens", "guardrail_intervened", "malformed_model_output"}},
      {"/v2/chat",
       R"({"message":{"content":[{"type":"text","text":"TEXT"}]},"finish_reason":"REASON"})",
       {{"content-delta", R"({"type":"content-delta","delta":{"message":{"content":{"text":"TEXT"}}}})"},
        {"message-end", R"({"type":"message-end","delta":{"finish_reason":"REASON"}})"}},
       "COMPLETE",
       {"MAX_TOKENS", "ERROR", "TIMEOUT"}},
  };
}

}  // namespace

TEST_CASE("in every protocol a response is whole only with content and a regular end") {
  for (const Responses& one : AllResponses()) {
    const auto check = [&one](std::string_view text, std::string_view reason, bool whole) {
      INFO(one.path << " " << text << " " << reason);
      CHECK(IsWhole(RouteAt(one.path), false, Responses::Filled(one.whole, text, reason)) == whole);
      CHECK(IsWhole(RouteAt(one.path), true, one.Stream(text, reason, one.events.size())) == whole);
    };
    check("Hello", one.regular, true);
    check("", one.regular, false);
    check(" \\n", one.regular, false);
    check("Hello", "", false);
    for (const std::string& reason : one.irregular) {
      check("Hello", reason, false);
    }
    for (const std::string_view body : {"", "{}", "[]", "{", R"({"error":{"message":"busy"}})"}) {
      CHECK_FALSE(IsWhole(RouteAt(one.path), false, body));
    }
  }
}

TEST_CASE("a text that speaks of the end of a stream does not end it") {
  for (const Responses& one : AllResponses()) {
    INFO(one.path);
    std::string text;
    dialect::AppendEscaped(text, one.Stream("a", one.regular, one.events.size()));
    std::erase_if(text, [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
    CHECK_FALSE(IsWhole(RouteAt(one.path), true, one.Stream(text, one.regular, one.events.size() - 1)));
    CHECK(IsWhole(RouteAt(one.path), true, one.Stream(text, one.regular, one.events.size())));
  }
}

TEST_CASE("a tool call is content, and an error or one unfinished choice spoils the response") {
  const routes::RouteInfo& chat = routes::kChatCompletions;
  const std::string call = R"({"message":{"tool_calls":[{"id":"1","function":{"name":"f","arguments":"{}"}}]},)"
                           R"("finish_reason":"tool_calls"})";
  CHECK(IsWhole(chat, false, R"({"choices":[)" + call + "]}"));
  CHECK_FALSE(IsWhole(chat, false, R"({"choices":[)" + call + R"(,{"index":1,"finish_reason":"length"}]})"));
  CHECK_FALSE(
      IsWhole(chat, true, R"(data: {"choices":[)" + call + "]}\n\ndata: {\"error\" : \"busy\"}\n\ndata: [DONE]\n\n"));

  const routes::RouteInfo& google = RouteAt("/v1beta/models/m:streamGenerateContent");
  const std::string chunk = R"({"candidates":[{"content":{"parts":[{"text":"a"}]}}]})";
  CHECK(IsWhole(google, false, "[" + chunk + R"(,{"candidates":[{"finishReason":"STOP"}]}])"));
  CHECK_FALSE(IsWhole(google, false, "[" + chunk + "]"));
}

TEST_CASE("vectors, ranks and counts are whole if there are any") {
  CHECK(IsWhole(RouteAt("/v1/embeddings"), false, R"({"data":[{"embedding":[1]}]})"));
  CHECK_FALSE(IsWhole(RouteAt("/v1/embeddings"), false, R"({"object":"list","data":[]})"));
  CHECK(IsWhole(RouteAt("/v1/rerank"), false, R"({"results":[{"index":0}]})"));
  CHECK_FALSE(IsWhole(RouteAt("/v1/moderations"), false, R"({"error":"busy"})"));
  CHECK(IsWhole(RouteAt("/v1beta/models/m:embedContent"), false, R"({"embedding":{"values":[1]}})"));
  CHECK(IsWhole(RouteAt("/v1beta/models/m:countTokens"), false, R"({"totalTokens":3})"));
}

}  // namespace aurora::cache
