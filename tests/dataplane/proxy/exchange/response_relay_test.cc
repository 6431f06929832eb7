// ResponseRelay alone: no key, no route lookup, no attempts and no settlement.
#include "dataplane/proxy/exchange/response/response_relay.h"

#include <string>

#include "shared/http/decoder.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

using Kind = ResponseRelay::Result::Kind;

// Drops events with "drop", blocks at "block", and asks about those with "ask".
class WordFilter final : public steps::ResponseFilter {
 public:
  uint8_t sees() const override { return kEvents; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override {
    work.error = {400, "guardrail_violation", "Blocked.", ""};
    return event.data == "drop"    ? steps::Verdict::kHold
           : event.data == "block" ? steps::Verdict::kBlock
           : event.data == "ask"   ? work.Ask({.server = &server_})
                                   : steps::Verdict::kPass;
  }

 private:
  model::Provider server_;
};

struct Words final : steps::RequestFilter {
  std::unique_ptr<steps::ResponseFilter> ForAttempt(int /*status*/) const override {
    return std::make_unique<WordFilter>();
  }
};

struct RelayRig {
  RelayRig() {
    context.arena = &arena;
    context.buffers = &pool;
    provider.name = "east";
    request.Open(http::Head(), &routes::kChatCompletions);
  }
  void AddFilter() { filters.policy().Add<Words>(); }
  settlement::Ending Report() {
    settlement::Ending ending;
    relay.Report(record, ending);
    return ending;
  }
  // An HTTP/1.0 client gets the bytes of the body without framing.
  void Begin(int status, std::string_view type) {
    http::Head client_head;
    client_head.minor_version = 0;
    client.Open(client_head);
    std::string_view text =
        arena.Copy("HTTP/1.1 " + std::to_string(status) + " X\r\nContent-Type: " + std::string(type) +
                   "\r\nTransfer-Encoding: chunked\r\n\r\n");
    const http::Limits limits;
    http::HeadScratch scratch;
    http::Decoder decoder(http::Decoder::Kind::kResponse, limits, &scratch);
    REQUIRE(decoder.Next(text) == http::Decoder::Event::kHead);
    const ResponseRelay::Source source{
        .provider = &provider, .model = &record.model, .workflow = filters, .snapshot = context.snapshot};
    REQUIRE(relay.Begin(decoder.head(), source, nullptr, out).kind == Kind::kRunning);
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
  Outbox out;
  ClientRequest request{context};
  RequestFilters filters;
  ClientResponse client{context, record};
  Tracer tracer;
  ResponseRelay relay{context, request, client, tracer};
};

template <class Bytes>
concept Writable = requires(ClientResponse client, Bytes bytes, Outbox out) { client.Write(bytes, out); };
template <class Bytes>
concept Cacheable = requires(CacheFill fill, Bytes bytes) { fill.Add(bytes); };
template <class Box>
concept HasOpenClient = requires(Box out) { out.client.Add("x"); } || requires(Box out) { out.client.pieces_; };
template <class Own>
concept Approves = requires { Own::Of(std::string_view()); };

TEST_CASE("bytes that nothing has approved can be neither written nor cached") {
  STATIC_REQUIRE(Writable<Approved> && Cacheable<Approved>);
  STATIC_REQUIRE_FALSE(Writable<std::string_view> || Writable<std::string> || Writable<const char*>);
  STATIC_REQUIRE_FALSE(Cacheable<std::string_view>);
  STATIC_REQUIRE_FALSE(std::is_constructible_v<Approved, std::string_view>);
  STATIC_REQUIRE_FALSE(HasOpenClient<Outbox> || Approves<OwnMessage>);
}

TEST_CASE("a JSON response passes unchanged, and its usage is read across reads") {
  RelayRig rig;
  rig.Begin(200, "application/json");
  CHECK(rig.Feed(R"({"usage":{"prompt_tok)") == Kind::kRunning);
  CHECK(rig.Feed(R"(ens":3,"completion_tokens":4}})") == Kind::kRunning);
  CHECK(rig.relay.OnEnd(false, rig.out).kind == Kind::kComplete);
  CHECK(rig.Take() == R"({"usage":{"prompt_tokens":3,"completion_tokens":4}})");
  CHECK(rig.record.tokens.input == 0);
  CHECK(rig.Report().usage_reported);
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
  CHECK(rig.relay.OnEnd(false, rig.out).kind == Kind::kComplete);
  CHECK(rig.Take() == "data: 3");
  CHECK_FALSE(rig.Report().usage_reported);
}

TEST_CASE("nothing passes a filter that drops or blocks") {
  RelayRig rig;
  rig.AddFilter();
  rig.Begin(200, "text/event-stream");
  CHECK(rig.Feed("data: 1\n\ndata: drop\n\ndata: 2\n\ndata: block\n\ndata: 3\n\n") == Kind::kBlocked);
  CHECK(rig.Take() == "data: 1\n\ndata: 2\n\n");
  CHECK(rig.relay.filters().rejection().error.code == "guardrail_violation");
  CHECK(rig.relay.filters().rejection().error.message == "Blocked.");
}

TEST_CASE("events keep their order while a filter waits, also if the provider ends meanwhile") {
  RelayRig rig;
  rig.AddFilter();
  rig.Begin(200, "text/event-stream");
  rig.Feed("data: 1\n\ndata: ask\n\ndata: 2\n\n");
  CHECK(rig.out.ask != nullptr);
  CHECK(rig.out.pause_upstream);
  rig.Feed("data: 3\n\n");
  CHECK(rig.relay.OnEnd(false, rig.out).kind == Kind::kRunning);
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
  CHECK(rig.Feed("x") == Kind::kUnusable);
  CHECK(rig.Take().empty());
}

TEST_CASE("a slow client pauses the provider and gets the deadline") {
  RelayRig rig;
  rig.Begin(200, "text/event-stream");
  rig.client.set_blocked(true);
  rig.relay.Pace(rig.out);
  CHECK(rig.out.pause_upstream);
  rig.Feed("data: 1\n\n");
  CHECK(rig.relay.deadline() == rig.context.now + rig.context.options.body_timeout);
  rig.client.set_blocked(false);
  rig.relay.Pace(rig.out);
  CHECK(rig.out.resume_upstream);
  CHECK(rig.relay.deadline() == rig.context.now + rig.provider.timeouts.idle);
}

}  // namespace
}  // namespace aurora::exchange
