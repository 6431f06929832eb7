#include "dataplane/http/payload/event_facts.h"

#include <initializer_list>
#include <string_view>

#include "dataplane/http/payload/completion.h"
#include "dataplane/http/payload/repeated_deltas.h"
#include "dataplane/http/payload/skeleton.h"
#include "tests/support/test.h"

namespace aurora::llm {
namespace {

bool EndsStream(std::initializer_list<std::string_view> events) {
  StreamCompletion completion;
  for (const std::string_view event : events) {
    std::string joined(event);
    completion.Read(ReadFacts(ParseSseEvent(event, joined.data())));
  }
  return completion.has_last_event();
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
       {"", ":", "event: message_stopped\n", "event: content_block_stop\n", "[DONE]\n\n",
        R"(data: {"text":"data: [DONE]"})", R"(data: {"type":"response.completed.x"})",
        R"(data: {"candidates":[{"content":{"parts":[{"functionCall":{"args":{"finishReason":"done"}}}]}}]})",
        R"(data: {"candidates":[{"finishReason":"STOP","index":0}]})"}) {
    INFO(event);
    CHECK_FALSE(EndsStream({event}));
  }
}

TEST_CASE("nothing in the arguments of a tool is taken for a fact") {
  const std::string arguments = R"({"type":"error","id":"x","error":"x","finishReason":"STOP","blockReason":"x"})";
  const std::string data = GENERATE_COPY(
      R"({"candidates":[{"content":{"parts":[{"functionCall":{"args":)" + arguments + "}}]}}]}",
      R"({"content_block":{"input":)" + arguments + "}}", R"({"choices":[],"item":{"input":)" + arguments + "}}");
  const EventFacts facts = ReadFactsOfDocument(data);
  CHECK((facts.type.empty() && facts.id.empty() && facts.error.empty() && !facts.has_finish_reason));
}

TEST_CASE("an error whose members are all empty is none") {
  CHECK(ReadFactsOfDocument(R"({"error":{"code":0,"message": "","type":null}})").error.empty());
  CHECK(!ReadFactsOfDocument(R"({"error":{"message":"","code":500}})").error.empty());
}

TEST_CASE("a long list does not crowd the choices out of a skeleton") {
  Skeleton skeleton;
  skeleton.Add(R"(data: {"search_results":[{})");
  for (int i = 0; i < 2000; ++i) {
    skeleton.Add(R"(,{"snippet":"some text"})");
  }
  skeleton.Add(R"(],"choices":[{"finish_reason":"stop"}]})");
  CHECK(skeleton.ReadEvent().has_finish_reason);
}

TEST_CASE("the skeleton of a long event has its facts, however it is divided") {
  std::string text(GENERATE(0U, 1U), 'a');
  while (text.size() < 100'000) {
    text += R"(\"}\\)";
  }
  const std::string event = ": {\"\ndata: {\"response\":{\"instructions\":\"" + text + R"(","output":[{"text":[")" +
                            text + "\"]}],\ndata: " + R"("error":{"code":"c"}},"type":"response.failed"})" + "\n\n";
  const size_t piece = GENERATE(1U, 7U, 1'000'000U);
  Skeleton skeleton;
  for (size_t at = 0; at < event.size(); at += piece) {
    skeleton.Add(std::string_view(event).substr(at, piece));
  }
  CHECK((skeleton.closed() && skeleton.text().size() < 2048));
  CHECK(skeleton.ReadEvent().last);
  CHECK(skeleton.ReadEvent().error == R"({"code":"c"})");
}

TEST_CASE("a skeleton drops deep numbers, and notices a comment between them") {
  std::string numbers;
  for (int i = 0; i < 50; ++i) {
    numbers += "\n  -0.0123456,";
  }
  const std::string json = R"({"data":[{"v":[)" + numbers + "\n: ]\"\n" + numbers + R"({"a"  :"]"}]}],"model":"m"})";
  const size_t piece = GENERATE(1U, 17U, 10'000U);
  Skeleton skeleton;
  for (size_t at = 0; at < json.size(); at += piece) {
    skeleton.Add(std::string_view(json).substr(at, piece));
  }
  CHECK(skeleton.text() == R"({"data":[{"v":[]}],"model":"m"})");
}

TEST_CASE("an event is skipped only if it continues the single text of the one before it") {
  RepeatedDeltas deltas;
  const auto skips = [&deltas](const std::string& delta, const std::string& rest = "") {
    const std::string event = R"(data: {"choices":[{"delta":{)" + delta + "}" + rest + "}]}\n\n";
    std::string scratch = event;
    const SseEvent parsed = ParseSseEvent(event, scratch.data());
    if (const uint64_t quarters = deltas.QuartersOf(event); quarters > 0) {
      CHECK(quarters == ReadFacts(parsed).quarters);
      return true;
    }
    deltas.Learn(event, parsed.data, ReadFacts(parsed));
    return false;
  };
  CHECK_FALSE(skips(R"("content":"first")"));
  CHECK(skips(R"("content":"a")"));
  CHECK(skips(R"("content":"\"finish_reason\":\"stop\" \u4e2d")"));

  const std::string rest = GENERATE(R"(,"finish_reason":"stop")", R"(,"usage":{})", R"(,"text":"second")");
  CHECK_FALSE(skips(R"("content":"b")", rest));
  CHECK_FALSE(skips(R"("content":"c")", rest));
  CHECK_FALSE(skips(R"("content":"d")"));
}

}  // namespace aurora::llm
