#include "dataplane/http/payload/last_event.h"

#include <initializer_list>
#include <string_view>

#include "tests/support/test.h"

namespace aurora::llm {
namespace {

bool EndsStream(std::initializer_list<std::string_view> events) {
  LastEventWatch watch;
  for (const std::string_view event : events) {
    watch.Read(event);
  }
  return watch.seen();
}

}  // namespace

TEST_CASE("the last event of each protocol ends a stream until another event follows") {
  for (const std::string_view last :
       {"data: [DONE]\n\n", "data:[DONE]\r\n\r\n", "\n: ping\nevent: message_stop\ndata: {}\n\n",
        "event:response.completed\r\n", "event: response.incomplete\n", "event: response.failed\n",
        "event: message-end\n", R"(data: {"type":"message-end","delta":{}})"}) {
    INFO(last);
    CHECK(EndsStream({"data: {}\n\n", last}));
    CHECK(EndsStream({last, ": keep-alive\n\n"}));
    CHECK_FALSE(EndsStream({last, "data: {}\n\n"}));
  }
}

TEST_CASE("an event that only resembles the last one does not end a stream") {
  for (const std::string_view event :
       {"", ":", "event: message_stop", "event: message_stopped\n", "event: content_block_stop\n", "[DONE]\n\n",
        R"(data: {"text":"data: [DONE]"})", R"(data: {"type":"response.completed.x"})",
        R"(data: {"candidates":[{"content":{"parts":[{"functionCall":{"args":{"finishReason":"done"}}}]}}]})",
        R"(data: {"candidates":[{"finishReason":"STOP","index":0}]})"}) {
    INFO(event);
    CHECK_FALSE(EndsStream({event}));
  }
}

}  // namespace aurora::llm
