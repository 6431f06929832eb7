// Whole answers and errors, as clients of other protocols receive them.
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

bool Holds(const std::string& text, std::string_view part) {
  UNSCOPED_INFO(text);
  return text.find(part) != std::string::npos;
}

TEST_CASE("a Messages answer becomes a Chat answer", "[dialect]") {
  Exchange exchange(C, A, "claude-sonnet-4-5", "anthropic");
  CHECK(exchange.Whole(R"({"id":"msg_1","type":"message","role":"assistant","content":[{"type":"text","text":"A\"b"},)"
                       R"({"type":"tool_use","id":"toolu_1","name":"f","input":{"id": 9007199254740993}}],)"
                       R"("stop_reason":"tool_use","stop_sequence":null,"usage":{"input_tokens":10,)"
                       R"("cache_read_input_tokens":1000,"output_tokens":5}})") ==
        R"({"id":"chatcmpl-ID","object":"chat.completion","created":7,"model":"asked","choices":[{"index":0,)"
        R"("message":{"role":"assistant","content":"A\"b","refusal":null,"tool_calls":[{"id":"toolu_1",)"
        R"("type":"function","function":{"name":"f","arguments":"{\"id\": 9007199254740993}"}}]},"logprobs":null,)"
        R"("finish_reason":"tool_calls"}],"usage":{"prompt_tokens":1010,"completion_tokens":5,"total_tokens":1015,)"
        R"("prompt_tokens_details":{"cached_tokens":1000},"completion_tokens_details":{"reasoning_tokens":0}}})");
  CHECK(exchange.status == 200);
}

TEST_CASE("a Chat answer becomes a Messages answer", "[dialect]") {
  Exchange exchange(A, C, "gpt-5.6", "openai");
  CHECK(exchange.Whole(R"({"id":"x","object":"chat.completion","choices":[{"index":0,"message":{"role":"assistant",)"
                       R"("content":null,"tool_calls":[{"id":"c1","type":"function","function":{"name":"f",)"
                       R"("arguments":"{\"a\":1}"}},{"id":"c2","type":"function","function":{"name":"g",)"
                       R"("arguments":"oops"}}]},"finish_reason":"stop"}],"usage":{"prompt_tokens":1010,)"
                       R"("completion_tokens":5,"prompt_tokens_details":{"cached_tokens":1000}}})") ==
        R"({"id":"msg_ID","type":"message","role":"assistant","model":"asked","content":[)"
        R"({"type":"tool_use","id":"c1","name":"f","input":{"a":1}},)"
        R"({"type":"tool_use","id":"c2","name":"g","input":{"raw":"oops"}}],"stop_reason":"tool_use",)"
        R"("stop_sequence":null,"usage":{"input_tokens":10,"cache_creation_input_tokens":0,)"
        R"("cache_read_input_tokens":1000,"output_tokens":5}})");
}

TEST_CASE("Gemini says STOP when it calls a tool, and a Chat client reads tool_calls", "[dialect]") {
  Exchange exchange(C, G, "gemini-3-pro", "gemini");
  const std::string answer = exchange.Whole(
      R"({"candidates":[{"content":{"role":"model","parts":[{"functionCall":{"name":"f","args":{"a":1}}}]},)"
      R"("finishReason":"STOP","index":0}],"usageMetadata":{"promptTokenCount":9,"candidatesTokenCount":5,)"
      R"("thoughtsTokenCount":20,"totalTokenCount":34}})");
  CHECK(Holds(answer, R"("finish_reason":"tool_calls")"));
  CHECK(Holds(answer, R"("id":"call_ID_0","type":"function","function":{"name":"f","arguments":"{\"a\":1}"})"));
  CHECK(Holds(answer, R"("completion_tokens":25)"));
  CHECK(Holds(answer, R"("reasoning_tokens":20)"));
}

TEST_CASE("thoughts that Gemini counts among the candidates are counted once", "[dialect]") {
  Exchange exchange(C, G, "gemini-3-pro", "gemini");
  CHECK(Holds(exchange.Whole(R"({"candidates":[{"content":{"parts":[{"text":"a"}]},"finishReason":"STOP"}],)"
                             R"("usageMetadata":{"promptTokenCount":9,"candidatesTokenCount":20,)"
                             R"("thoughtsTokenCount":20,"totalTokenCount":29}})"),
              R"("completion_tokens":20)"));
}

TEST_CASE("a blocked prompt gives one choice that was filtered", "[dialect]") {
  Exchange exchange(C, G, "gemini-3-pro", "gemini");
  const std::string answer = exchange.Whole(R"({"promptFeedback":{"blockReason":"SAFETY"}})");
  CHECK(Holds(answer, R"("choices":[{"index":0,"message":{"role":"assistant","content":null,"refusal":null},)"));
  CHECK(Holds(answer, R"("finish_reason":"content_filter")"));
}

TEST_CASE("a call that Gemini could not read is an error that may be retried", "[dialect]") {
  Exchange exchange(C, G, "gemini-3-pro", "gemini");
  exchange.Whole(R"({"candidates":[{"finishReason":"MALFORMED_FUNCTION_CALL"}]})");
  CHECK(exchange.status == 502);
  exchange.Stream({R"({"candidates":[{"finishReason":"MALFORMED_FUNCTION_CALL"}]})"});
  CHECK(exchange.state == AnswerTranslator::State::kFailed);
  CHECK(exchange.failure.status == 502);
}

TEST_CASE("a Gemini client reads STOP and the call", "[dialect]") {
  Exchange exchange(G, C, "gpt-5.6", "openai");
  CHECK(exchange.Whole(R"({"choices":[{"index":0,"message":{"role":"assistant","tool_calls":[{"id":"c1",)"
                       R"("function":{"name":"f","arguments":"{\"a\":1}"}}]},"finish_reason":"tool_calls"}],)"
                       R"("usage":{"prompt_tokens":3,"completion_tokens":5}})") ==
        R"({"candidates":[{"content":{"parts":[{"functionCall":{"id":"c1","name":"f","args":{"a":1}}}],)"
        R"("role":"model"},"finishReason":"STOP","index":0}],"usageMetadata":{"promptTokenCount":3,)"
        R"("candidatesTokenCount":5,"totalTokenCount":8},"modelVersion":"asked","responseId":"ID"})");
}

TEST_CASE("errors keep their meaning in the client's form", "[dialect]") {
  Exchange from_claude(C, A, "claude-sonnet-4-5", "anthropic");
  CHECK(from_claude.Whole(R"({"type":"error","error":{"type":"overloaded_error","message":"Busy"}})", 529) ==
        R"({"error":{"message":"Busy","type":"server_error","param":null,"code":"server_is_overloaded"}})");
  CHECK(from_claude.status == 503);
  CHECK(Holds(from_claude.Whole(R"({"type":"error","error":{"type":"invalid_request_error",)"
                                R"("message":"prompt is too long: 9 tokens"}})",
                                400),
              R"("code":"context_length_exceeded")"));
  CHECK(from_claude.status == 400);

  Exchange to_claude(A, C, "gpt-5.6", "openai");
  CHECK(to_claude.Whole(R"({"error":{"message":"Too much","code":"context_length_exceeded"}})", 400) ==
        R"({"type":"error","error":{"type":"invalid_request_error","message":"prompt is too long: Too much"}})");

  Exchange gemini(C, G, "gemini-3-pro", "gemini");
  gemini.Whole(R"([{"error":{"code":429,"message":"Slow","status":"RESOURCE_EXHAUSTED","details":[)"
               R"({"@type":"type.googleapis.com/google.rpc.RetryInfo","retryDelay":"6.2s"}]}}])",
               429);
  CHECK(gemini.status == 429);
  CHECK(gemini.failure.retry_after_s == 7);
}

TEST_CASE("a provider's complaint about the gateway's key is the gateway's fault", "[dialect]") {
  Exchange exchange(C, A, "claude-sonnet-4-5", "anthropic");
  const std::string answer = exchange.Whole(
      R"({"type":"error","error":{"type":"authentication_error","message":"invalid x-api-key sk-ant-123"}})", 401);
  CHECK(exchange.status == 502);
  CHECK_FALSE(Holds(answer, "sk-ant"));
  CHECK_FALSE(Holds(exchange.Whole(R"({"error":{"message":"Key 'sk-123' has no access"}})", 403), "sk-123"));
}

TEST_CASE("a refusal names the field in every protocol", "[dialect]") {
  Exchange exchange(A, C, "gpt-5.6", "openai");
  CHECK(exchange.Ask(R"({"messages":[{"role":"user","content":"Hi"}],"container":"c"})") == "400 container");
  std::string chat;
  WriteError(C, exchange.sent.refusal, chat);
  CHECK(Holds(chat, R"("param":"container","code":"unsupported_parameter")"));
  for (const Protocol client : {A, G}) {
    std::string text;
    WriteError(client, exchange.sent.refusal, text);
    CHECK(Holds(text, R"("message":"container: 'container' cannot be translated for the model's provider.)"));
  }
}

TEST_CASE("an answer that is not JSON is an error", "[dialect]") {
  Exchange exchange(C, A, "claude-sonnet-4-5", "anthropic");
  CHECK(Holds(exchange.Whole("<html>"), "could not be read"));
  CHECK(exchange.status == 502);
  exchange.Whole("<html>", 500);
  CHECK(exchange.status == 500);
}

}  // namespace
}  // namespace aurora::dialect
