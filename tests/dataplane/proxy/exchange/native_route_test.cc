// The fallback from a native route, and the streams of clients in their Bedrock mode.
#include <string>

#include "dataplane/http/payload/frame.h"
#include "dataplane/proxy/exchange/gate.h"
#include "dataplane/translate/clouds/event_stream.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kHi = R"({"max_tokens":9,"messages":[{"role":"user","content":"hi"}]})";
constexpr std::string_view kConversed = R"({"output":{"message":{"content":[{"text":"a"}]}},"stopReason":"end_turn"})";
constexpr std::string_view kInvokeHead =
    "HTTP/1.1 200 OK\r\nContent-Type: application/vnd.amazon.eventstream\r\nTransfer-Encoding: chunked\r\n\r\n";

struct OnBedrock : Harness {
  OnBedrock() { AddProvider("aws", model::ProviderType::kBedrock, model::Dialect::kConverse, "", {}); }

  // These two return whether the provider's native route is called.
  bool Ask(const std::string& operation = "invoke") {
    Start();
    client.clear();
    Send(Post("/model/anthropic.claude-sonnet-4-5/" + operation, kHi));
    Ready();
    return Has(upstream, "/invoke");
  }
  bool AfterStatus(int status, size_t piece = 0) {
    const std::string reply = Reply(status, R"({"message":"no"})");
    Respond(reply, piece);
    Ready();
    return Has(upstream, "/invoke");
  }
};

std::string InvokeChunk(std::string_view data) {
  std::string frames;
  clouds::EncodeInvokeStream("data: " + std::string(data) + "\n\n", frames);
  return Chunk(frames);
}

TEST_CASE("a closed route is avoided for ten minutes once the common route has worked") {
  OnBedrock h;
  REQUIRE(h.Ask());
  REQUIRE_FALSE(h.AfterStatus(403));
  h.Respond(Reply(403, R"({"message":"no access to the model"})"));
  CHECK(h.exchange->record().status == 403);

  REQUIRE(h.Ask());
  REQUIRE_FALSE(h.AfterStatus(403, /*piece=*/1));
  h.Respond(Reply(200, kConversed));
  CHECK(h.exchange->record().status == 200);
  CHECK(h.exchange->record().attempts == 2);

  CHECK_FALSE(h.Ask());
  CHECK(h.Ask("invoke-with-response-stream"));
  h.context.now = h.context.now + Duration::Seconds(600);
  CHECK(h.Ask());
}

TEST_CASE("a rejected body does not close the route") {
  OnBedrock h;
  REQUIRE(h.Ask());
  REQUIRE_FALSE(h.AfterStatus(400));
  h.Respond(Reply(200, kConversed));
  CHECK(h.Ask());
}

TEST_CASE("a parameter that can be fitted keeps the request on the native route") {
  OnBedrock h;
  h.Send(Post("/model/anthropic.claude-sonnet-4-5/invoke", R"({"temperature":0.5,)" + std::string(kHi.substr(1))));
  h.Ready();
  REQUIRE(Has(h.upstream, "temperature"));
  h.Respond(Reply(400, R"({"message":"`temperature` is deprecated for this model."})"));
  h.Ready();
  CHECK(Has(h.upstream, "/invoke"));
  CHECK_FALSE(Has(h.upstream, "temperature"));
}

TEST_CASE("the fallback starts no cooldown and uses up no retry") {
  OnBedrock h;
  model::Provider& aws = h.catalog->providers.back();
  aws.resilience.max_retries = 1;
  aws.credentials.push_back(aws.credentials[0]);
  ++aws.credentials[1].slot;

  REQUIRE(h.Ask());
  REQUIRE_FALSE(h.AfterStatus(401));
  CHECK(h.health.HasCredential(aws, /*tried=*/1, h.context.now));
  CHECK(h.health.HasCredential(aws, /*tried=*/2, h.context.now));
  h.Respond(Reply(500, "{}"));
  CHECK_FALSE(h.exchange->finished());
}

TEST_CASE("an exception in the first frame is retried") {
  OnBedrock h;
  REQUIRE(h.Ask("invoke-with-response-stream"));
  h.Respond(std::string(kInvokeHead) + InvokeChunk(R"({"type":"error","error":{"type":"overloaded_error"}})"));
  CHECK(h.client.empty());
  h.TakeLog();
  h.AdvanceToDeadline();
  CHECK(h.TakeLog() == "dial aws;");
}

TEST_CASE("a client in its Bedrock mode gets only frames: while it waits, and when the stream breaks off") {
  OnBedrock h;
  REQUIRE(h.Ask("invoke-with-response-stream"));
  h.AdvanceToDeadline();
  std::string expected = "ping ";
  SECTION("in a frame") {
    h.Respond(std::string(kInvokeHead) + InvokeChunk(R"({"type":"message_start","message":{}})") +
                  Chunk(std::string(2, '\0')) + "0\r\n\r\n",
              5);
    expected += "chunk internalServerException ";
  }
  SECTION("before its start") {
    h.Respond(Reply(400, R"({"message":"Input is too long"})"));
    expected += "validationException ";
  }

  CHECK(Has(h.client, clouds::kEventStreamType));
  std::string types;
  for (std::string rest = BodyOf(h.client); llm::FrameBytes(rest) > 0; rest.erase(0, llm::FrameBytes(rest))) {
    types.append(llm::ReadFrame(std::string_view(rest).substr(0, llm::FrameBytes(rest))).type).append(" ");
  }
  CHECK(types == expected);
}

TEST_CASE("another node gets the body that the client has sent") {
  struct Closed final : Gate {
    GateLook Look() const override { return {}; }
  } gate;
  OnBedrock h;
  h.context.gate = &gate;
  h.Ask();
  CHECK(h.exchange->held_body() == kHi);
}

}  // namespace
}  // namespace aurora::exchange
