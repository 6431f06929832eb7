#include "dataplane/proxy/exchange/response/stop_scan.h"

#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

using model::Stopped;

TEST_CASE("the stop reason of each protocol says whether a response was truncated or refused") {
  for (const char* const json :
       {R"({"choices":[{"finish_reason":"stop"},{"finish_reason" : "length"}]})",
        R"({"delta":{"stop_reason":"max_tokens"}})", R"({"stop_reason":"model_context_window_exceeded"})",
        R"({"finishReason": "MAX_TOKENS"})", R"({"stopReason":"max_tokens"})",
        R"({"incomplete_details": {"reason": "max_output_tokens"}})"}) {
    CAPTURE(json);
    CHECK(FindStop(json) == Stopped::kTruncated);
  }
  for (const char* const json :
       {R"({"finish_reason":"content_filter"})", R"({"stop_reason":"refusal"})",
        R"({"promptFeedback":{"blockReason":"SAFETY"}})", R"({"stopReason":"guardrail_intervened"})"}) {
    CAPTURE(json);
    CHECK(FindStop(json) == Stopped::kRefused);
  }
}

TEST_CASE("a model's text, other members and a cut document are no stop reason") {
  for (const char* const json : {R"({"content":"\"finish_reason\":\"length\"","finish_reason":"tool_calls"})",
                                 R"({"input":{"reason":"length"}})", R"({"finish_reason":null,"x":"length"})",
                                 R"(["finish_reason","length"])", R"({"finish_reason":"length)", R"(eason")", ""}) {
    CAPTURE(json);
    CHECK(FindStop(json) == Stopped::kNot);
  }
}

}  // namespace
}  // namespace aurora::exchange
