// What one request may not do however it goes on: last longer, ask again, keep a connection, outlive its key.
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

std::string PlainRequest() {
  return Post("/v1/chat/completions", R"({"model":"gpt-4o"})");
}

}  // namespace

TEST_CASE("a credential that was answered 429 is not asked again for the same request, also without a rest") {
  Harness h;
  model::Credential second;
  second.slot = 1;
  second.header_lines = "Authorization: Bearer second\r\n";
  h.catalog->providers[0].credentials.push_back(second);
  h.catalog->providers[0].resilience.max_retries = 5;
  h.Send(PlainRequest());
  for (int i = 0; i < 2; ++i) {
    h.Ready();
    h.Respond(Reply(429, "{}", "Retry-After: 0\r\n"));
  }
  CHECK(h.log == "dial openai;release;dial openai;release;done;");
}

TEST_CASE("the time of a request is that of all its attempts together") {
  Harness h;
  h.catalog->providers[0].timeouts.total = Duration::Seconds(10);
  const Instant end = h.context.now + Duration::Seconds(10);
  h.Send(PlainRequest());
  h.Advance(Duration::Seconds(4));
  h.UpstreamFails(UpstreamFailure::kConnect);
  h.AdvanceToDeadline();  // the pause before the second attempt
  REQUIRE(h.log == "dial openai;dial openai;");
  h.Ready();
  CHECK(h.exchange->NextDeadline() == end);
  h.AdvanceToDeadline();
  CHECK(h.client.substr(9, 3) == "504");
}

TEST_CASE("a body that trickles in is given up, although each byte comes in time") {
  Harness h;
  h.Send("POST /v1/chat/completions HTTP/1.1\r\nHost: g\r\nx-api-key: sk_aur_1\r\nContent-Length: 1000\r\n\r\n{");
  int bytes = 0;
  while (h.client.empty() && bytes < 100) {
    h.Advance(h.context.options.body_timeout * 9 / 10);
    if (h.client.empty()) {
      h.Send(" ");
      ++bytes;
    }
  }
  CHECK(h.client.substr(0, 12) == "HTTP/1.1 408");
  CHECK(bytes == 5);
}

TEST_CASE("a connection that its provider will close does not go back to the pool") {
  for (const bool reusable : {true, false}) {
    Harness h;
    h.Send(PlainRequest());
    h.Ready();
    h.Respond("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n");
    h.exchange->ResponseBody("{}", h.out);
    h.exchange->ResponseEnd(reusable, h.out);
    h.Drain();
    CHECK(h.log == (reusable ? "dial openai;release;done;" : "dial openai;close;done;"));
  }
}

TEST_CASE("a key that alone has changed ends its running stream, another's change does not") {
  for (const bool ours : {true, false}) {
    Harness h;
    h.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true})"));
    h.Ready();
    h.Respond(std::string(kSseHead) + Chunk("data: x\n\n"));
    h.key.ended = ours;
    auto next = std::make_shared<model::Snapshot>(*h.context.snapshot);  // the catalog stays the very same
    next->key_shards = h.MakeSnapshot()->key_shards;
    h.context.snapshot = next;
    h.exchange->PolicyChanged(next, h.out);
    h.Drain();
    CHECK(h.exchange->finished() == ours);
  }
}

}  // namespace aurora::exchange
