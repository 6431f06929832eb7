// The response cache in an exchange: what is kept, who gets it, and what it says of itself.
#include <memory>

#include "dataplane/cache/lru.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

class OneLoop final : public cache::Answers {
 public:
  const cache::Rules& rules() const override { return rules_; }
  std::shared_ptr<const cache::Answer> Find(const cache::Key& key, Instant now, Duration age_max) override {
    cache::Lru::Gone gone;
    return lru.Find(key, now, age_max, gone);
  }
  void Keep(const cache::Key& key, std::shared_ptr<const cache::Answer> answer) override {
    cache::Lru::Gone gone;
    lru.Keep(key, std::move(answer), gone);
  }
  cache::Lru lru{{.bytes_max = 1 << 20, .ttl = Duration::Seconds(60)}};

 private:
  const cache::Rules rules_{.answer_bytes_max = 4096, .readers = cache::Readers::kKey};
};

constexpr std::string_view kAskWhole = R"({"model":"gpt-4o","messages":[]})";
constexpr std::string_view kAskStream =
    R"({"model":"gpt-4o","messages":[],"stream":true,"stream_options":{"include_usage":true}})";
const std::string kCounted = R"({"choices":[{"message":{"content":"a"},"finish_reason":"stop"}],)"
                             R"("usage":{"prompt_tokens":3,"completion_tokens":2}})";
const std::string kCountedEvents =
    "data: {\"choices\":[{\"delta\":{\"content\":\"a\"},\"finish_reason\":\"stop\"}]}\n\n"
    "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":3,\"completion_tokens\":2}}\n\n";

struct Cached : Harness {
  Cached() { context.cache = &answers; }
  // Returns what the client gets. `answer` "": no provider is expected to be asked.
  std::string Ask(std::string_view body, const std::string& answer, std::string_view headers = "") {
    log.clear();
    client.clear();
    Start();
    Send(Post("/v1/chat/completions", body, headers));
    if (!answer.empty()) {
      CHECK(log == "dial openai;");
      Ready();
      Respond(answer);
    }
    CHECK(exchange->finished());
    return client;
  }
  OneLoop answers;
};

}  // namespace

TEST_CASE("an equal request gets the same answer without a provider, and costs nothing") {
  Cached h;
  const std::string first = h.Ask(kAskWhole, Reply(200, kCounted));
  CHECK(Has(first, "x-aurora-cache: miss\r\n"));
  CHECK(h.exchange->record().cached == model::Cached::kMiss);
  h.context.now = h.context.now + Duration::Seconds(5);
  const std::string second = h.Ask(kAskWhole, "");
  CHECK(h.log == "done;");
  CHECK(BodyOf(second) == kCounted);
  CHECK(Has(second, "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n"));
  CHECK(Has(second, "x-aurora-cache: hit\r\nAge: 5\r\n"));
  const model::UsageRecord& record = h.exchange->record();
  CHECK(record.cached == model::Cached::kHit);
  CHECK(record.provider.view() == "openai");
  CHECK(record.model.view() == "gpt-4o");
  CHECK(record.tokens.input + record.tokens.output + record.cost_nano_usd + record.attempts == 0);
  CHECK(record.outcome == model::Outcome::kSuccess);
  CHECK(record.metered);
}

TEST_CASE("a stream is replayed as a stream, event for event") {
  Cached h;
  const std::string events = kCountedEvents + "data: [DONE]\n\n";
  const std::string first = h.Ask(kAskStream, std::string(kSseHead) + Chunk(events) + "0\r\n\r\n");
  REQUIRE(BodyOf(first) == events);
  const std::string second = h.Ask(kAskStream, "");
  CHECK(BodyOf(second) == events);
  CHECK(Has(second, "Content-Type: text/event-stream"));
  CHECK(h.exchange->record().stream);
  CHECK(BodyOf(h.Ask(kAskWhole, Reply(200, kCounted))) == kCounted);  // a whole answer is another request
}

TEST_CASE("an answer that is no whole success is not kept") {
  Cached h;
  h.Ask(kAskWhole, Reply(400, "{}"));
  h.Ask(kAskWhole, Reply(200, R"({"choices":[],"usage":{"prompt_tokens":3,"completion_tokens":2}})"));
  h.Ask(kAskWhole, Reply(200, R"({"error":{"message":"busy"}})"));
  h.Ask(kAskWhole, Reply(200, std::string(5000, ' ') + kCounted));                 // longer than one answer may be
  h.Ask(kAskStream, std::string(kSseHead) + Chunk(kCountedEvents) + "0\r\n\r\n");  // its last event is missing
  CHECK(h.answers.lru.size() == 0);
}

TEST_CASE("the caller can refuse an old answer, refuse to leave one, and refuse to wait for a new one") {
  Cached h;
  const std::string newer = R"({"id":"newer",)" + kCounted.substr(1);
  CHECK(Has(h.Ask(kAskWhole, "", "Cache-Control: only-if-cached\r\n"), "not_cached"));
  h.Ask(kAskWhole, Reply(200, kCounted), "Cache-Control: no-store\r\n");
  CHECK(h.answers.lru.size() == 0);
  h.Ask(kAskWhole, Reply(200, kCounted));
  CHECK(BodyOf(h.Ask(kAskWhole, Reply(200, newer), "Cache-Control: no-cache\r\n")) == newer);
  CHECK(BodyOf(h.Ask(kAskWhole, "", "Cache-Control: only-if-cached\r\n")) == newer);
}

TEST_CASE("another key does not get the answer, and neither does a request after a change of the guardrails") {
  Cached h;
  h.Ask(kAskWhole, Reply(200, kCounted));
  h.key.id = "key-2";
  h.context.snapshot = nullptr;
  CHECK(Has(h.Ask(kAskWhole, Reply(200, kCounted)), "x-aurora-cache: miss"));
  ++h.catalog->guards_number;
  h.context.snapshot = nullptr;
  CHECK(Has(h.Ask(kAskWhole, Reply(200, kCounted)), "x-aurora-cache: miss"));
  CHECK(Has(h.Ask(kAskWhole, ""), "x-aurora-cache: hit"));
}

TEST_CASE("an answer of the second provider is not kept in the name of the first") {
  Cached h;
  h.AddProvider("backup", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  h.Send(Post("/v1/chat/completions", kAskWhole));
  h.UpstreamFails(UpstreamFailure::kConnect);
  REQUIRE(h.log == "dial openai;dial backup;");
  h.Ready();
  h.Respond(Reply(200, kCounted));
  REQUIRE(BodyOf(h.client) == kCounted);
  CHECK(h.answers.lru.size() == 0);
}

TEST_CASE("a translated answer is kept as the client got it") {
  Cached h;
  const std::string ask = R"({"model":"claude","messages":[{"role":"user","content":"hi"}],"max_tokens":5,"seed":1})";
  h.Start();
  h.Send(Post("/v1/chat/completions", ask));
  REQUIRE(h.log == "dial anthropic;");
  h.Ready();
  h.Respond(Reply(200, R"({"id":"m","type":"message","role":"assistant","model":"c","stop_reason":"end_turn",)"
                       R"("content":[{"type":"text","text":"Hello"}],"usage":{"input_tokens":1,"output_tokens":1}})"));
  const std::string first = h.TakeClient();
  REQUIRE(Has(first, "chat.completion"));
  const std::string second = h.Ask(ask, "");
  CHECK(BodyOf(second) == BodyOf(first));
  CHECK(Has(second, "x-aurora-dropped: ") == Has(first, "x-aurora-dropped: "));
}

}  // namespace aurora::exchange
