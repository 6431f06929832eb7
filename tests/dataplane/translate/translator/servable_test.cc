// Requests that a provider would reject or misread as the client has written them, and responses that no reader knows.
#include "dataplane/translate/translator/correct.h"
#include "dataplane/translate/translator/dropped_fields.h"
#include "dataplane/translate/translator/null_fields.h"
#include "dataplane/translate/translator/request_media.h"
#include "shared/base/request_features.h"
#include "shared/provider/inputs.h"
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

std::string WithNullsOmitted(std::string body) {
  OmitNulls(body);
  return body;
}

TEST_CASE("the nulls of a protocol are omitted, and those of the client's data stay") {
  CHECK(WithNullsOmitted(R"({"n":null,"messages":[{"role":"assistant","content":null,"refusal":null}],)"
                         R"("tools":[{"function":{"strict":null,"parameters":{"default":null}}}]})") ==
        R"({"messages":[{"role":"assistant","content":null}],"tools":[{"function":{"parameters":{"default":null}}}]})");
  CHECK(WithNullsOmitted(R"({"messages":[{"content":[{"cache_control":null,"input":{"a":null}}]}]})") ==
        R"({"messages":[{"content":[{"input":{"a":null}}]}]})");
  CHECK(WithNullsOmitted(R"({"input":[{"type":"reasoning","content":null},null],"text":[1,2]})") ==
        R"({"input":[{"type":"reasoning"},null],"text":[1,2]})");
  CHECK(WithNullsOmitted(R"({ "metadata" : {"a":null} })") == R"({ "metadata" : {"a":null} })");
}

TEST_CASE("only an error that names a null leads to a retry without it") {
  const SentRequest sent{C, R"({"messages":[{"refusal" : null}],"tools":[{"function":{"strict":null}}]})"};
  for (const std::string_view error : {
           R"({"error":{"message":"'messages.0' : property 'refusal' is unsupported"}})",
           R"({"detail":[{"loc":["body","tools",0,"function","strict"],"msg":"Input should be a valid boolean"}]})",
           R"({"error":{"message":"Invalid value.","param":"tools[0].function.strict"}})",
           R"([{"error":{"message":"Value is not a string: null"}}])",
           "Failed to deserialize the JSON body: invalid type: null, expected a boolean",
       }) {
    INFO(error);
    CHECK(Diagnose(sent, {}, error) == std::vector<Correction>{{.kind = Correction::Kind::kNulls}});
    CHECK(Diagnose({C, R"({"messages":[{"content":"\"strict\": null"}]})"}, {}, error).empty());
  }
  CHECK(Diagnose(sent, {}, R"({"error":{"message":"The prompt is empty.","param":null,"code":null}})").empty());
}

TEST_CASE("a provider that is known to reject nulls gets none") {
  const std::string body = R"({"model":"m","messages":[{"role":"user","content":"a","name":null}]})";
  CHECK_FALSE(Exchange(C, C, "m", "mistral").Ask(body).contains("null"));
  CHECK_FALSE(Exchange(C, C, "m", "groq").Ask(body).contains("null"));
  CHECK(Exchange(C, C, "m", "openai").Ask(body) == body);
}

TEST_CASE("a dropped field is removed only at its path") {
  const std::vector<std::string> paths = {"a", "list[*].b.c", "absent"};
  Losses losses;
  CHECK(WithoutFields(R"({"a":1,"x":{"a":2},"list":[{"b":{"c":3,"d":4},"c":5},[{"b":[{"c":6}]}],7]})", paths, losses) ==
        R"({"x":{"a":2},"list":[{"b":{"d":4},"c":5},[{"b":[{}]}],7]})");
  CHECK(losses.dropped() == "a, list.b.c");
  CHECK_FALSE(WithoutFields(R"({"x":{"a":2}})", paths, losses).has_value());
  CHECK_FALSE(WithoutFields(R"(--form "a")", paths, losses).has_value());
}

TEST_CASE("the media of a conversation are found in the results of tools too") {
  const auto media_of = [](std::string_view list, std::string_view item) {
    return MediaOfConversation("{\"" + std::string(list) + "\":[" + std::string(item) + "]}");
  };
  CHECK(media_of("messages", R"({"content":[{"type":"tool_result","content":[{"type":"image"}]}]})") == kHasImage);
  CHECK(media_of("messages", R"({"content":[{"toolResult":{"content":[{"video":{"source":{}}}]}}]})") == kHasVideo);
  CHECK(media_of("messages", R"({"content":[{"document":{"format":"pdf","source":{}}}]})") == kHasPdf);
  CHECK(media_of("input", R"({"output":[{"type":"input_file","file_url":"https://a.test/b"}]})") == kHasPdf);
  CHECK(media_of("contents", R"({"parts":[{"inline_data":{"mime_type":"audio\/wav"}}]})") == kHasAudio);

  CHECK(media_of("messages", R"({"content":[{"type":"document","source":{"media_type":"text/plain"}}]})") == 0);
  CHECK(media_of("messages", R"({"role":"assistant","audio":{"id":"a"}})") == 0);
  CHECK(media_of("contents", R"({"parts":[{"functionResponse":{"response":{"type":"image"}}}]})") == 0);
}

TEST_CASE("a gap in the catalog does not make a model of a family that sees a text model") {
  const std::vector<std::string> only_text = {"text"};
  const auto sees = [&only_text](std::string_view model) {
    return provider::TakesInput(provider::CapabilitiesOf(provider::Type::kFireworks, model), only_text, kHasImage);
  };
  for (const std::string_view model : {"accounts/fireworks/models/qwen2p5-vl-72b-instruct", "ft:gpt-4.1-2025-04-14",
                                       "google/gemma-3-27b-it", "meta-llama/Llama-4-Scout", "mistral-medium-3"}) {
    INFO(model);
    CHECK(sees(model) == true);
  }
  for (const std::string_view model : {"gpt-oss-120b", "gpt-3.5-turbo", "deepseek-chat", "mistral-large-2407"}) {
    INFO(model);
    CHECK(sees(model) == false);
  }
  CHECK_FALSE(provider::TakesInput({}, {}, kHasImage).has_value());
}

TEST_CASE("a client of Chat Completions turns thinking off at any model that can, unless it sets an effort") {
  const std::string off = R"({"model":"m","messages":[{"role":"user","content":"a"}],"thinking":{"type":"disabled"})";
  CHECK(Exchange(C, G, "gemini-2.5-flash", "gemini").Ask(off + "}").contains(R"("thinkingBudget":0)"));
  CHECK_FALSE(Exchange(C, C, "qwen3", "ollama").Ask(off + R"(,"reasoning_effort":"low"})").contains("none"));
  CHECK(Exchange(C, C, "m", "deepseek").Ask(off + "}") == off + "}");
}

TEST_CASE("the numbers that Google's older SDKs write for enums are translated") {
  Exchange exchange(G, C, "m", "openai");
  const std::string sent = exchange.Ask(
      R"({"contents":[{"parts":[{"text":"a"}]}],"tools":[{"functionDeclarations":[{"name":"f","parameters":{"type":6,)"
      R"("properties":{"type":{"type":1,"nullable":true},"b":{"type":5,"items":{"type":3},"minItems":"1"},)"
      R"("c":{"type":0,"any_of":[{"type":2},{"type":4},{"type":7}]}}}}]}],)"
      R"("toolConfig":{"functionCallingConfig":{"mode":2}},"safetySettings":[{"category":1,"threshold":4}],)"
      R"("generationConfig":{"responseModalities":[1],"responseSchema":{"type":5,"items":{"type":1}}}})");
  INFO(sent);
  CHECK(sent.contains(R"("parameters":{"type":"object","properties":{"type":{"type":["string","null"]},)"
                      R"("b":{"type":"array","items":{"type":"integer"},"minItems":1},)"
                      R"("c":{"anyOf":[{"type":"number"},{"type":"boolean"},{"type":"null"}]}}})"));
  CHECK(sent.contains(R"("tool_choice":"required")"));
  CHECK(sent.contains(R"("schema":{"type":"array","items":{"type":"string"}})"));
  CHECK(exchange.Ask(R"({"contents":[{"parts":[{"text":"a"}]}],"safetySettings":[{"threshold":1}]})") ==
        "400 safetySettings");
}

TEST_CASE("a response whose parts are all unknown is an error, and one with text beside them is not") {
  struct Row {
    Protocol provider;
    std::string front;
    std::string unknown;
    std::string text;
    std::string back;
  };
  for (const Row& row : std::vector<Row>{
           {G, R"({"candidates":[{"finishReason":"STOP","content":{"parts":[)", R"({"hologram":{}})", R"({"text":"a"})",
            "]}}]}"},
           {A, R"({"type":"message","stop_reason":"end_turn","content":[)", R"({"type":"hologram"})",
            R"({"type":"text","text":"a"})", "]}"},
           {B, R"({"stopReason":"end_turn","output":{"message":{"content":[)", R"({"hologram":{}})", R"({"text":"a"})",
            "]}}}"},
           {H, R"({"finish_reason":"COMPLETE","message":{"content":[)", R"({"type":"hologram"})",
            R"({"type":"text","text":"a"})", "]}}"},
           {R, R"({"object":"response","status":"completed","output":[)", R"({"type":"hologram"})",
            R"({"type":"message","content":[{"text":"a"}]})", "]}"},
           {C, R"({"choices":[{"finish_reason":"stop","message":{"content":[)", R"({"type":"hologram"})",
            R"({"type":"text","text":"a"})", "]}}]}"},
       }) {
    INFO(row.front);
    Exchange exchange(row.provider == C ? A : C, row.provider, "m", "p");
    CHECK(exchange.Whole(row.front + row.unknown + row.back).contains("'hologram'"));
    CHECK(exchange.status == 502);
    for (const std::string& parts : {row.unknown + "," + row.text, std::string()}) {
      exchange.Whole(row.front + parts + row.back);
      CHECK(exchange.status == 200);
    }
  }

  Exchange stream(C, G, "m", "p");
  stream.Stream({R"({"candidates":[{"finishReason":"STOP","content":{"parts":[{"hologram":{}}]}}]})"});
  CHECK(stream.failure.status == 502);
}

}  // namespace
}  // namespace aurora::dialect
