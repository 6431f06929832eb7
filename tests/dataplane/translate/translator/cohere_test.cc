// Cohere's chat API, as a provider and for clients, and the clients of Converse.
#include "dataplane/http/payload/frame.h"
#include "dataplane/translate/translator/embeddings.h"
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

TEST_CASE("a Chat request becomes a Cohere request", "[dialect]") {
  Exchange exchange(C, H, "command-a-03-2025", "cohere");
  CHECK(exchange.Ask(R"({"messages":[{"role":"user","content":"hi"}],"top_p":0.5,"stop":["X"],"seed":1,"n":1,)"
                     R"("tools":[{"type":"function","function":{"name":"f"}},{"type":"function","function":)"
                     R"({"name":"g"}}],"tool_choice":{"type":"function","function":{"name":"g"}},)"
                     R"("reasoning_effort":"high","parallel_tool_calls":false})") ==
        R"({"model":"command-a-03-2025","messages":[{"role":"user","content":[{"type":"text","text":"hi"}]}],)"
        R"("tools":[{"type":"function","function":{"name":"g","parameters":{"type":"object","properties":{}}}}],)"
        R"("tool_choice":"REQUIRED","p":0.5,"stop_sequences":["X"],"seed":1,"stream":false})");
  CHECK(exchange.sent.operation == "/chat");
  CHECK(exchange.sent.dropped == "parallel_tool_calls, reasoning_effort");
  CHECK(exchange.Ask(R"({"messages":[{"role":"user","content":"hi"}],"stop":["1","2","3","4","5","6"]})") ==
        "400 stop");
}

TEST_CASE("a Cohere answer reaches a Chat client, whole and streamed", "[dialect]") {
  Exchange exchange(C, H, "command-a", "cohere");
  exchange.Ask(R"({"messages":[{"role":"user","content":"hi"}],"stream_options":{"include_usage":true}})");
  CHECK(exchange.Whole(
            R"({"id":"1","finish_reason":"TOOL_CALL","message":{"role":"assistant","tool_plan":"I will",)"
            R"("tool_calls":[{"id":"f_1","type":"function","function":{"name":"f","arguments":"{\"a\":1}"}}]},)"
            R"("usage":{"billed_units":{"input_tokens":1,"output_tokens":2},"tokens":{"input_tokens":10,)"
            R"("output_tokens":12},"cached_tokens":4}})") ==
        R"({"id":"chatcmpl-ID","object":"chat.completion","created":7,"model":"asked","choices":[{"index":0,"message":)"
        R"({"role":"assistant","content":null,"refusal":null,"reasoning_content":"I will","tool_calls":[{"id":"f_1",)"
        R"("type":"function","extra_content":{"google":{"thought_signature":"YXVyb3JhLTEKY29oZXJlCnIKCkkgd2lsbAoK"}},)"
        R"("function":{"name":"f","arguments":"{\"a\":1}"}}]},"logprobs":null,"finish_reason":"tool_calls"}],)"
        R"("usage":{"prompt_tokens":1,"completion_tokens":2,"total_tokens":3,"prompt_tokens_details":)"
        R"({"cached_tokens":1},"completion_tokens_details":{"reasoning_tokens":0}}})");
  const std::string text = exchange.Stream(
      {R"({"type":"message-start","id":"1","delta":{"message":{"role":"assistant"}}})",
       R"({"type":"content-start","index":0,"delta":{"message":{"content":{"type":"text","text":""}}}})",
       R"({"type":"content-delta","index":0,"delta":{"message":{"content":{"text":"Hel"}}}})",
       R"({"type":"content-delta","index":0,"delta":{"message":{"content":{"text":"lo"}}}})",
       R"({"type":"content-end","index":0})",
       R"({"type":"tool-call-start","index":0,"delta":{"message":{"tool_calls":{"id":"f_1","type":"function",)"
       R"("function":{"name":"f","arguments":""}}}}})",
       R"({"type":"tool-call-delta","index":0,"delta":{"message":{"tool_calls":{"function":{"arguments":"{}"}}}}})",
       R"({"type":"tool-call-end","index":0})",
       R"({"type":"message-end","delta":{"finish_reason":"TOOL_CALL","usage":{"tokens":{"input_tokens":3,)"
       R"("output_tokens":2}}}})"});
  CHECK(text.find(R"("delta":{"content":"Hel"})") != std::string::npos);
  CHECK(text.find(R"("arguments":"{}")") != std::string::npos);
  CHECK(text.find(R"("finish_reason":"tool_calls")") != std::string::npos);
  CHECK(text.find(R"("prompt_tokens":3,"completion_tokens":2)") != std::string::npos);
  CHECK(text.ends_with("data: [DONE]\n\n"));
}

TEST_CASE("a Cohere stream that fails is an error", "[dialect]") {
  Exchange exchange(C, H, "command-a", "cohere");
  exchange.Ask(R"({"messages":[{"role":"user","content":"hi"}]})");
  const std::string text =
      exchange.Stream({R"({"type":"message-start","delta":{"message":{"role":"assistant"}}})",
                       R"({"type":"content-delta","index":0,"delta":{"message":{"content":{"text":"Hel"}}}})",
                       R"({"type":"message-end","delta":{"finish_reason":"ERROR","error":"lost"}})"});
  CHECK(text.find(R"(data: {"error":{"message":"lost")") != std::string::npos);
  CHECK(text.find("[DONE]") == std::string::npos);
  CHECK(exchange.Whole(R"({"id":"1","message":"no such model"})", 404).find("no such model") != std::string::npos);
  CHECK(exchange.status == 404);
}

constexpr std::string_view kThoughtAndCall =
    R"({"id":"msg_1","type":"message","role":"assistant","model":"m","content":[{"type":"thinking","thinking":"T",)"
    R"("signature":"c2ln"},{"type":"text","text":"Hi"},{"type":"tool_use","id":"c","name":"f","input":{"a":1}}],)"
    R"("stop_reason":"tool_use","stop_sequence":null,"usage":{"input_tokens":3,"cache_read_input_tokens":10,)"
    R"("output_tokens":2}})";

TEST_CASE("a Cohere client reads the answer of another provider as its own", "[dialect]") {
  Exchange exchange(H, A, "claude-sonnet-4-5", "anthropic");
  CHECK(exchange.Ask(R"({"messages":[{"role":"user","content":"hi"}],"safety_mode":"STRICT"})") == "400 safety_mode");
  exchange.Ask(R"({"messages":[{"role":"user","content":"hi"}],"safety_mode":"CONTEXTUAL"})");
  CHECK(exchange.Whole(kThoughtAndCall) ==
        R"({"id":"ID","message":{"role":"assistant","content":[{"type":"thinking","thinking":"T"},{"type":"text",)"
        R"("text":"Hi"}],"tool_calls":[{"id":"c","type":"function","extra_content":{"google":{"thought_signature":)"
        R"("YXVyb3JhLTEKYW50aHJvcGljCnIKYzJsbgpU"}},"function":{"name":"f","arguments":"{\"a\":1}"}}]},)"
        R"("finish_reason":"TOOL_CALL","usage":{"billed_units":{"input_tokens":13,"output_tokens":2},"tokens":)"
        R"({"input_tokens":13,"output_tokens":2},"cached_tokens":10}})");
}

TEST_CASE("a Cohere client returns the thinking of a compatible server, and OpenAI gets none", "[dialect]") {
  const std::string_view turn =
      R"({"messages":[{"role":"user","content":"hi"},{"role":"assistant","content":[{"type":"thinking",)"
      R"("thinking":"T"}],"tool_calls":[{"id":"c","type":"function","function":{"name":"f","arguments":"{}"}}]},)"
      R"({"role":"tool","tool_call_id":"c","content":"1"}]})";
  Exchange exchange(H, C, "deepseek-reasoner", "deepseek");
  exchange.facts.type = provider::Type::kDeepSeek;
  CHECK(exchange.Ask(turn).find(R"("reasoning_content":"T")") != std::string::npos);
  exchange.facts.type = provider::Type::kOpenAi;
  exchange.facts.model = "gpt-4o";
  CHECK(exchange.Ask(turn).find("reasoning_content") == std::string::npos);
}

TEST_CASE("a Converse client gets its thinking back to the provider that signed it", "[dialect]") {
  Exchange exchange(B, A, "claude-sonnet-4-5", "anthropic");
  CHECK(exchange.Ask(R"({"messages":[{"role":"user","content":[{"text":"hi"}]}],"guardrailConfig":{"a":"b"}})") ==
        "400 guardrailConfig");
  exchange.Ask(R"({"messages":[{"role":"user","content":[{"text":"hi"}]}]})");
  const std::string answer = exchange.Whole(kThoughtAndCall);
  CHECK(answer.find(R"("stopReason":"tool_use","usage":{"inputTokens":3,"outputTokens":2,"totalTokens":15,)"
                    R"("cacheReadInputTokens":10,"cacheWriteInputTokens":0})") != std::string::npos);
  const size_t begin = answer.find(R"("message":)") + 10;
  const std::string message = answer.substr(begin, answer.find(R"(},"stopReason")") - begin);
  const std::string next =
      exchange.Ask(R"({"messages":[{"role":"user","content":[{"text":"hi"}]},)" + message +
                   R"(,{"role":"user","content":[{"toolResult":{"toolUseId":"c","content":[{"json":{"b":2}}]}}]}],)"
                   R"("additionalModelRequestFields":{"thinking":{"type":"enabled","budget_tokens":2000}}})");
  CHECK(next.find(R"({"type":"thinking","thinking":"T","signature":"c2ln"})") != std::string::npos);
  CHECK(next.find(R"("tool_use_id":"c","content":"{\"b\":2}")") != std::string::npos);
}

TEST_CASE("a Converse client's stream is one of frames", "[dialect]") {
  Exchange exchange(B, C, "gpt-4o", "openai");
  exchange.facts.stream = true;
  exchange.Ask(R"({"messages":[{"role":"user","content":[{"text":"hi"}]}]})");
  CHECK(exchange.sent.body.find(R"("stream":true)") != std::string::npos);
  std::string rest = exchange.Stream({R"({"choices":[{"index":0,"delta":{"role":"assistant","content":"Hi"}}]})",
                                      R"({"choices":[{"index":0,"delta":{},"finish_reason":"stop"}]})",
                                      R"({"choices":[],"usage":{"prompt_tokens":3,"completion_tokens":2}})", "[DONE]"});
  std::string types;
  while (!rest.empty()) {
    const llm::Frame frame = llm::ReadFrame(std::string_view(rest).substr(0, llm::FrameBytes(rest)));
    REQUIRE(frame.valid);
    types += std::string(frame.type) + " " + std::string(frame.payload) + "\n";
    rest.erase(0, llm::FrameBytes(rest));
  }
  CHECK(types == R"(messageStart {"role":"assistant"}
contentBlockDelta {"contentBlockIndex":0,"delta":{"text":"Hi"}}
contentBlockStop {"contentBlockIndex":0}
messageStop {"stopReason":"end_turn"}
metadata {"usage":{"inputTokens":3,"outputTokens":2,"totalTokens":5,)"
                 R"("cacheReadInputTokens":0,"cacheWriteInputTokens":0},"metrics":{"latencyMs":0}}
)");
}

TEST_CASE("an OpenAI client gets embeddings of Cohere", "[dialect]") {
  Workspace workspace;
  TranslatedRequest sent;
  EmbeddingPlan plan{.base64 = false, .single = false, .provider = H};
  RequestFacts facts;
  facts.model = "embed-v4.0";
  REQUIRE(TranslateEmbeddings(workspace, C, R"({"model":"x","input":["a","b"],"dimensions":256})", facts, plan, sent));
  CHECK(sent.operation == "/embed");
  CHECK(sent.body == R"({"model":"embed-v4.0","embedding_types":["float"],"texts":["a","b"],)"
                     R"("input_type":"search_document","output_dimension":256})");
  std::string out;
  CHECK(TranslateEmbeddingsAnswer(workspace, C, plan, "x", 200,
                                  R"({"id":"1","embeddings":{"float":[[1,2],[3,4]]},"meta":{"billed_units":)"
                                  R"({"input_tokens":5}}})",
                                  out) == 200);
  CHECK(out == R"({"object":"list","data":[{"object":"embedding","index":0,"embedding":[1,2]},{"object":"embedding",)"
               R"("index":1,"embedding":[3,4]}],"model":"x","usage":{"prompt_tokens":5,"total_tokens":5}})");
}

TEST_CASE("Vertex AI has the maker in the path, and no model in the body of Claude", "[dialect]") {
  Exchange claude(A, A, "claude-sonnet-4-5@20250929", "vertex");
  claude.facts.type = provider::Type::kVertex;
  CHECK(claude.Ask(R"({"model":"x","max_tokens":9,"stream":true,"messages":[]})") ==
        R"({"anthropic_version":"vertex-2023-10-16","max_tokens":9,"stream":true,"messages":[]})");
  CHECK(claude.sent.operation == "/publishers/anthropic/models/claude-sonnet-4-5%4020250929:streamRawPredict");
  Exchange gemini(C, G, "gemini-2.5-pro", "vertex");
  gemini.facts.type = provider::Type::kVertex;
  gemini.Ask(R"({"model":"x","messages":[{"role":"user","content":"hi"}]})");
  CHECK(gemini.sent.operation == "/publishers/google/models/gemini-2.5-pro:generateContent");
}

}  // namespace
}  // namespace aurora::dialect
