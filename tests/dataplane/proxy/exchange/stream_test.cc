// Laws of an event stream on its way through one exchange.
#include "dataplane/http/payload/frame.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kUsage = R"({"choices":[],"usage":{"prompt_tokens":7,"completion_tokens":3}})";

std::string EventOf(std::string_view data, std::string_view line_end = "\n") {
  return "data: " + std::string(data) + std::string(line_end) + std::string(line_end);
}

// A stream that was asked for and whose head has come.
struct Streaming : Harness {
  Streaming() { Begin(); }
  explicit Streaming(const model::Price& price) {
    catalog->prices["gpt-4o"] = {price};
    Begin();
  }
  void Begin() {
    catalog->providers[0].resilience.breaker_failures = 1;
    Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true})"));
    Ready();
    Respond(kSseHead);
  }
};

}  // namespace

TEST_CASE("a stream cut at any two places passes whole, less the usage event only we asked for", "[long]") {
  for (const std::string_view line_end : {"\r\n", "\n", "\r"}) {
    const std::string first = EventOf(R"({"choices":[{}]})", line_end);
    const std::string done = EventOf("[DONE]", line_end);
    const std::string all = first + EventOf(kUsage, line_end) + done;
    size_t wrong = 0;
    for (size_t i = 1; i < all.size(); ++i) {
      for (size_t j = i + 1; j < all.size(); ++j) {
        Streaming h;
        h.Respond(Chunk(all.substr(0, i)));
        h.Respond(Chunk(all.substr(i, j - i)));
        h.Respond(Chunk(all.substr(j)) + "0\r\n\r\n");
        wrong += BodyOf(h.client) == first + done ? size_t{0} : size_t{1};
      }
    }
    INFO("line end of " << line_end.size() << " bytes, the first is " << int{line_end.front()});
    CHECK(wrong == 0);
  }
}

TEST_CASE("a stream with a Content-Length stays framed when our usage event is cut out of it") {
  Harness h;
  h.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true})"));
  h.Ready();
  const std::string kept = EventOf(R"({"choices":[{}]})");
  const std::string body = kept + EventOf(kUsage);
  h.Respond("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nContent-Length: " + std::to_string(body.size()) +
            "\r\n\r\n" + body);
  CHECK_FALSE(Has(h.client, "Content-Length"));
  CHECK(BodyOf(h.client) == kept);
}

TEST_CASE("a provider that breaks off a stream opens its breaker") {
  Streaming h;
  h.Respond(Chunk(EventOf("x")));
  h.UpstreamFails(UpstreamFailure::kReset);
  CHECK(h.health.Breaker({h.catalog->providers[0], 0}, h.context.now) == health::BreakerState::kOpen);
}

TEST_CASE("an override that takes the model away ends its running stream") {
  Streaming h;
  h.Respond(Chunk(EventOf("x")));
  h.catalog->overrides["gpt-4o"] = {"gpt-4o", false, std::nullopt};
  h.Policy();
  CHECK(h.exchange->finished());
  CHECK(Has(h.client, "model_not_allowed"));
}

TEST_CASE("a stream that is silent from its start wakes for its keep-alive comment") {
  Streaming h;
  h.AdvanceToDeadline();
  CHECK(BodyOf(h.client) == ": keep-alive\n\n<cut>");
}

TEST_CASE("a stream that the client left costs what it had used") {
  model::Price price;
  price.rates.input = price.rates.output = 1'000'000;
  Streaming h(price);
  h.Respond(Chunk(EventOf(R"({"choices":[{}],"usage":{"prompt_tokens":7,"completion_tokens":3}})")));
  h.ClientLeaves();
  CHECK(h.exchange->record().cost_nano_usd == 10'000);
}

TEST_CASE("through /p/, a broken stream at a path without a route ends in the protocol that the request shows") {
  const auto end_of = [](std::string_view path, std::string_view headers, std::string_view type) {
    Harness h;
    h.Send(Post(path, "{}", headers));
    h.Ready();
    h.Respond("HTTP/1.1 200 OK\r\nContent-Type: " + std::string(type) + "\r\nTransfer-Encoding: chunked\r\n\r\n");
    h.UpstreamFails(UpstreamFailure::kReset);
    return BodyOf(h.client);
  };
  constexpr std::string_view kType = "text/event-stream";
  CHECK(end_of("/p/anthropic/v1/complete", "anthropic-version: 2023-06-01\r\n", kType).starts_with("event: error\n"));
  CHECK(end_of("/p/openai/publishers/anthropic/models/m:streamRawPredict", "", kType).starts_with("event: error\n"));
  CHECK(end_of("/p/openai/other", "", kType).starts_with(R"(data: {"error":)"));
  const std::string frame =
      end_of("/p/openai/model/m/invoke-with-response-stream", "", "application/vnd.amazon.eventstream");
  CHECK((llm::FrameBytes(frame) == frame.size() && llm::ReadFrame(frame).exception));
}

TEST_CASE("a client that leaves after the last event has been served, and one that leaves before it has cancelled") {
  for (const bool done : {true, false}) {
    Harness h;
    h.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true})"));
    h.Ready();
    const std::string event = R"(data: {"choices":[{"delta":{"content":"Hi"},"finish_reason":"stop"}]})";
    h.Respond(std::string(kSseHead) + Chunk(event + (done ? "\n\ndata: [DONE]\n\n" : "\n\n")));
    h.ClientLeaves();
    CHECK(h.exchange->record().outcome == (done ? model::Outcome::kSuccess : model::Outcome::kCancelled));
  }
}

}  // namespace aurora::exchange
