// ResponseRelay alone: no key, no route lookup, no attempts and no settlement.
#include "dataplane/proxy/exchange/response/response_relay.h"

#include <string>

#include "shared/http/decoder.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

using Kind = ResponseRelay::Result::Kind;

// Drops events with "drop", blocks at "block", and asks about those with "ask".
class WordFilter final : public steps::Step {
 public:
  uint8_t sees() const override { return kEvents; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override {
    work.error = {400, "guardrail_violation", "Blocked.", ""};
    work.question = &question_;
    return event.data == "drop"    ? steps::Verdict::kHold
           : event.data == "block" ? steps::Verdict::kBlock
           : event.data == "ask"   ? steps::Verdict::kAsk
                                   : steps::Verdict::kPass;
  }

 private:
  model::Provider server_;
  steps::Question question_{.server = &server_};
};

struct RelayRig {
  RelayRig() {
    context.arena = &arena;
    context.buffers = &pool;
    provider.name = "east";
    request.Open(http::Head(), &routes::kChatCompletions);
  }
  void AddFilter() {
    filters.policy().Add(filter);
    REQUIRE(filters.BeginRequest({}).kind == Filtered::kPass);
  }
  // Without a length, so that the client gets the bytes of the body without framing.
  void Begin(int status, std::string_view type) {
    http::Head client_head;
    client_head.minor_version = 0;
    client.Open(client_head);
    std::string_view text =
        arena.Copy("HTTP/1.1 " + std::to_string(status) + " X\r\nContent-Type: " + std::string(type) + "\r\n\r\n");
    const http::Limits limits;
    http::HeadScratch scratch;
    http::Decoder decoder(http::Decoder::Kind::kResponse, limits, &scratch);
    REQUIRE(decoder.Next(text) == http::Decoder::Event::kHead);
    REQUIRE(relay.Begin(decoder.head(), {.provider = &provider, .pause = {}}, out).kind == Kind::kRunning);
    REQUIRE(Take().starts_with("HTTP/1.1 " + std::to_string(status)));
  }
  Kind Feed(std::string_view bytes) { return relay.OnBody(arena.Copy(bytes), out).kind; }
  std::string Take() {
    std::string text;
    for (size_t i = 0; i < out.client.count(); ++i) {
      text += out.client[i];
    }
    out.Clear();
    return text;
  }

  memory::Arena arena;
  memory::BufferPool pool;
  Context context;
  model::Provider provider;
  model::UsageRecord record;
  WordFilter filter;
  Outbox out;
  ClientRequest request{context};
  FilterChain filters{context};
  ClientResponse client{context, record};
  Tracer tracer;
  ResponseRelay relay{context, request, filters, client, record, tracer};
};

TEST_CASE("a JSON response passes unchanged, and its usage is read across reads") {
  RelayRig rig;
  rig.Begin(200, "application/json");
  CHECK(rig.Feed(R"({"usage":{"prompt_tok)") == Kind::kRunning);
  CHECK(rig.Feed(R"(ens":3,"completion_tokens":4}})") == Kind::kRunning);
  CHECK(rig.relay.OnEnd(rig.out).kind == Kind::kComplete);
  CHECK(rig.Take() == R"({"usage":{"prompt_tokens":3,"completion_tokens":4}})");
  CHECK(rig.relay.FinishUsage());
  CHECK(rig.record.tokens.input == 3);
  CHECK(rig.record.tokens.output == 4);
  CHECK_FALSE(rig.relay.streaming());
}

TEST_CASE("an event is forwarded as soon as it is complete") {
  RelayRig rig;
  rig.Begin(200, "text/event-stream");
  CHECK(rig.relay.streaming());
  rig.Feed("data: 1\n\ndata: ");
  CHECK(rig.Take() == "data: 1\n\n");
  rig.Feed("2\n\ndata: 3");
  CHECK(rig.Take() == "data: 2\n\n");
  CHECK(rig.relay.OnEnd(rig.out).kind == Kind::kComplete);
  CHECK(rig.Take() == "data: 3");
  CHECK_FALSE(rig.relay.FinishUsage());
}

TEST_CASE("nothing passes a filter that drops or blocks") {
  RelayRig rig;
  rig.AddFilter();
  rig.Begin(200, "text/event-stream");
  CHECK(rig.Feed("data: 1\n\ndata: drop\n\ndata: 2\n\ndata: block\n\ndata: 3\n\n") == Kind::kStreamBlocked);
  CHECK(rig.Take() == "data: 1\n\ndata: 2\n\n");
  CHECK(rig.filters.rejection().error.code == "guardrail_violation");
  CHECK(rig.record.error.view() == "Blocked.");
}

TEST_CASE("events keep their order while a filter waits, also if the provider ends meanwhile") {
  RelayRig rig;
  rig.AddFilter();
  rig.Begin(200, "text/event-stream");
  rig.Feed("data: 1\n\ndata: ask\n\ndata: 2\n\n");
  CHECK(rig.out.ask != nullptr);
  CHECK(rig.out.pause_upstream);
  rig.Feed("data: 3\n\n");
  CHECK(rig.relay.OnEnd(rig.out).kind == Kind::kRunning);
  CHECK(rig.Take() == "data: 1\n\n");
  CHECK(rig.relay.OnReply(200, "", rig.out).kind == Kind::kComplete);
  CHECK(rig.Take() == "data: ask\n\ndata: 2\n\ndata: 3\n\n");
}

TEST_CASE("an event that a filter must see whole is bounded") {
  RelayRig rig;
  rig.context.options.body_bytes_max = 100;
  rig.AddFilter();
  rig.Begin(200, "text/event-stream");
  CHECK(rig.Feed("data: " + std::string(94, 'x')) == Kind::kRunning);
  CHECK(rig.Feed("x") == Kind::kBroken);
  CHECK(rig.Take().empty());
}

TEST_CASE("a slow client pauses the provider and gets the deadline") {
  RelayRig rig;
  rig.Begin(200, "text/event-stream");
  rig.relay.OnClientBlocked(rig.out);
  CHECK(rig.out.pause_upstream);
  rig.Feed("data: 1\n\n");
  CHECK(rig.relay.deadline() == rig.context.now + rig.context.options.body_timeout);
  rig.relay.OnClientDrained(rig.out);
  CHECK(rig.out.resume_upstream);
  CHECK(rig.relay.deadline() == rig.context.now + rig.provider.timeouts.idle);
}

}  // namespace
}  // namespace aurora::exchange
