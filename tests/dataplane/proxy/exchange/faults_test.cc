// Failing providers together with fallbacks, keep-alives and wrong headers.
#include <string>
#include <vector>

#include "dataplane/http/payload/completion.h"
#include "dataplane/proxy/exchange/ending.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/gzip.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

using model::Outcome;

constexpr std::string_view kStreamRequest = R"({"model":"gpt-4o","stream":true})";
constexpr std::string_view kLastChunkOfBody = "0\r\n\r\n";
constexpr std::string_view kUntilCloseHead = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n";

std::string DeltaEvent(std::string_view text, std::string_view reason = "null") {
  return R"(data: {"choices":[{"delta":{"content":")" + std::string(text) + R"("},"finish_reason":)" +
         std::string(reason) + "}]}\n\n";
}

std::string UsageEvent() {
  return "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":10,\"completion_tokens\":3}}\n\n";
}

struct OpenStream : Harness {
  void Ask(std::string_view body = kStreamRequest, std::string_view path = "/v1/chat/completions") {
    on_drain = [this](const Outbox& box) {
      failed.insert(failed.end(), box.failed_attempts.begin(), box.failed_attempts.end());
      reset = reset || box.reset_client;
    };
    Start();
    request_decoder.Reset();
    client.clear();
    Send(Post(path, body));
    Ready();
  }
  void ProviderCloses() {
    exchange->ResponseEnd(false, out);
    Drain();
  }
  const model::UsageRecord& record() const { return exchange->record(); }

  std::vector<model::UsageRecord> failed;
  bool reset = false;
};

}  // namespace

TEST_CASE("only a failure of the provider is retried, and only before the client has any of its response") {
  for (int reason = 0; reason <= static_cast<int>(EndReason::kClientGone); ++reason) {
    for (int progress = 0; progress <= static_cast<int>(Progress::kResponse); ++progress) {
      const auto why = static_cast<EndReason>(reason);
      const auto seen = static_cast<Progress>(progress);
      const EndRule rule = RuleOf(why, seen);
      CAPTURE(reason, progress);
      CHECK(rule.may_retry == (why == EndReason::kUpstreamFailed && seen <= Progress::kKeepAlives));
      CHECK((rule.action != EndAction::kErrorResponse || seen == Progress::kNothing));
      CHECK((rule.action != EndAction::kEndBody || why == EndReason::kComplete || seen == Progress::kLastEvent));
    }
  }
}

TEST_CASE("a stream is complete only with its final event, wherever it is cut and however the body ends") {
  const std::string last = DeltaEvent("b", R"("stop")");
  const std::string stream = DeltaEvent("a") + last;
  const bool until_close = GENERATE(false, true);
  for (size_t size = DeltaEvent("a").size(); size <= stream.size(); ++size) {
    OpenStream h;
    h.Ask();
    if (until_close) {
      h.Respond(std::string(kUntilCloseHead) + stream.substr(0, size));
      h.ProviderCloses();
    } else {
      h.Respond(std::string(kSseHead) + Chunk(stream.substr(0, size)) + std::string(kLastChunkOfBody));
    }
    CAPTURE(size);
    const bool complete = size >= stream.size() - 2;  // its blank line may be missing
    CHECK((h.record().outcome == Outcome::kSuccess) == complete);
    if (complete) {
      CHECK(BodyOf(h.client) == stream.substr(0, size));
    } else {
      CHECK(BodyOf(h.client).starts_with(DeltaEvent("a") + R"(data: {"error":{)"));
    }
  }
}

TEST_CASE("the finish reason of a long event is found in any read") {
  const std::string event = DeltaEvent(std::string(70'000, 'x'), R"("stop")");
  for (size_t back = 1; back < 40; ++back) {
    OpenStream h;
    h.Ask();
    h.Respond(std::string(kSseHead) + Chunk(event.substr(0, event.size() - back)));
    h.Respond(Chunk(event.substr(event.size() - back)) + std::string(kLastChunkOfBody));
    CAPTURE(back);
    CHECK(h.record().outcome == Outcome::kSuccess);
  }
}

TEST_CASE("JSON that ends with its connection is complete only with its closing bracket") {
  const std::string json = R"({"choices":[{"message":{"content":"a \"}]}\" b"}}]})";
  for (size_t size = 1; size <= json.size(); ++size) {
    OpenStream h;
    h.Ask(R"({"model":"gpt-4o"})");
    h.Respond("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n\r\n" + json.substr(0, size));
    h.ProviderCloses();
    CAPTURE(size);
    CHECK(BodyOf(h.client) == (size == json.size() ? json : json.substr(0, size) + "<cut>"));
    CHECK((h.record().outcome == Outcome::kSuccess) == (size == json.size()));
  }
}

TEST_CASE("an HTTP/1.0 client gets a reset if its body breaks off, because a close would end the body") {
  OpenStream h;
  h.on_drain = [&h](const Outbox& box) { h.reset = h.reset || box.reset_client; };
  std::string request = Post("/v1/chat/completions", R"({"model":"gpt-4o"})");
  h.Send(request.replace(request.find("HTTP/1.1"), 8, "HTTP/1.0"));
  h.Ready();
  h.Respond("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + Chunk("{"));
  CHECK_FALSE(h.reset);
  h.UpstreamFails(UpstreamFailure::kReset);
  CHECK(h.reset);
}

TEST_CASE("responses that break off open the breaker although each has begun well, and a complete one resets it") {
  OpenStream h;
  h.catalog->providers[0].resilience.breaker_failures = 3;
  const auto serve = [&h](const std::string& events) {
    h.Ask();
    h.Respond(std::string(kSseHead) + Chunk(events) + std::string(kLastChunkOfBody));
    return h.health.Breaker({h.catalog->providers[0], 0}, h.context.now);
  };
  const std::string overloaded = R"(data: {"error":{"type":"server_error","message":"busy"}})" + std::string("\n\n");
  CHECK(serve(DeltaEvent("a")) == health::BreakerState::kClosed);
  CHECK(serve(DeltaEvent("a")) == health::BreakerState::kClosed);
  CHECK(serve(DeltaEvent("a", R"("stop")")) == health::BreakerState::kClosed);
  CHECK(serve(DeltaEvent("a")) == health::BreakerState::kClosed);
  CHECK(serve(DeltaEvent("a") + overloaded) == health::BreakerState::kClosed);
  CHECK(serve(DeltaEvent("a")) == health::BreakerState::kOpen);
}

TEST_CASE("responses with status 500 open the breaker, and one with status 400 resets it") {
  OpenStream h;
  h.catalog->providers[0].resilience.breaker_failures = 2;
  h.catalog->providers[0].resilience.max_retries = 0;
  const auto serve = [&h](int status) {
    h.Ask();
    h.Respond(Reply(status, R"({"error":{"message":"no"}})"));
    return h.health.Breaker({h.catalog->providers[0], 0}, h.context.now);
  };
  CHECK(serve(500) == health::BreakerState::kClosed);
  CHECK(serve(400) == health::BreakerState::kClosed);
  CHECK(serve(500) == health::BreakerState::kClosed);
  CHECK(serve(500) == health::BreakerState::kOpen);
}

TEST_CASE("an empty response to a request for a stream leads to the next target") {
  const std::string type = GENERATE("text/plain", "text/event-stream");
  OpenStream h;
  h.AddProvider("second", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  h.Ask();
  h.Respond("HTTP/1.1 200 OK\r\nContent-Type: " + type + "\r\nContent-Length: 0\r\n\r\n");
  CHECK(Has(h.log, "dial second;"));
  CHECK(h.client.empty());
}

TEST_CASE("an empty stream or one that breaks after its headers is not reported as a missing response") {
  const bool breaks = GENERATE(false, true);
  OpenStream h;
  h.catalog->providers[0].resilience.max_retries = 0;
  h.Ask();
  h.Respond(std::string("HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: ") + (breaks ? "9" : "0") +
            "\r\n\r\n");
  if (breaks) {
    h.UpstreamFails(UpstreamFailure::kReset);
  }
  INFO(h.client);
  CHECK(Has(h.client, "aborted its response"));
}

TEST_CASE("a stream with a wrong type is read as a stream, in any reads and also if it is compressed") {
  const std::string text = DeltaEvent("a", R"("stop")");
  const std::string start = GENERATE("", "\xEF\xBB\xBF");
  const std::string type = GENERATE("Content-Type: text/plain\r\n", "");
  const bool compressed = GENERATE(false, true);
  const std::string stream = start + text + UsageEvent();
  for (const size_t piece : {size_t{0}, size_t{1}}) {
    OpenStream h;
    h.Ask();
    h.Respond("HTTP/1.1 200 OK\r\n" + type + (compressed ? "Content-Encoding: gzip\r\n" : "") +
                  "Transfer-Encoding: chunked\r\n\r\n" + Chunk(compressed ? aurora::testing::Gzip(stream) : stream) +
                  std::string(kLastChunkOfBody),
              piece);
    CHECK(Has(h.client, "Content-Type: text/event-stream\r\n"));
    CHECK(BodyOf(h.client) == text);
    CHECK(h.record().tokens.input == 10);
  }
}

TEST_CASE("an error with the type of a stream reaches the client as the provider has sent it") {
  const std::string error = "{\n \"error\": {\"code\": 400, \"message\": \"No such field.\"}\n}\n";
  OpenStream h;
  h.Ask();
  h.Respond("HTTP/1.1 400 Bad Request\r\nContent-Type: text/event-stream\r\nContent-Length: " +
            std::to_string(error.size()) + "\r\n\r\n" + error);
  CHECK(h.client.starts_with("HTTP/1.1 400 "));
  CHECK(BodyOf(h.client) == error);
  CHECK(h.record().outcome == Outcome::kClientError);
}

TEST_CASE("an error that is decompressed does not keep the length of its compressed form") {
  const std::string error = R"({"error":{"message":")" + std::string(400, 'x') + "\"}}";
  const std::string compressed = aurora::testing::Gzip(error);
  OpenStream h;
  h.Ask();
  h.Respond("HTTP/1.1 404 Not Found\r\nContent-Type: text/event-stream\r\nContent-Encoding: gzip\r\nContent-Length: " +
            std::to_string(compressed.size()) + "\r\n\r\n" + compressed);
  CHECK(!Has(h.client, "Content-Length: " + std::to_string(compressed.size())));
  CHECK(BodyOf(h.client) == error);
}

TEST_CASE("a document with the type of a stream is complete if the client has not asked for a stream") {
  const std::string document = R"({"choices":[{"message":{"content":"a"}}]})";
  for (const size_t missing : {size_t{0}, size_t{1}}) {
    OpenStream h;
    h.Ask(R"({"model":"gpt-4o"})");
    h.Respond(std::string(kSseHead) + Chunk(document.substr(0, document.size() - missing)) +
              std::string(kLastChunkOfBody));
    CHECK((BodyOf(h.client) == document) == (missing == 0));
    CHECK((h.record().outcome == Outcome::kSuccess) == (missing == 0));
  }
}

TEST_CASE("an error that follows the events without a field name becomes an error event with its message") {
  OpenStream h;
  h.Ask();
  h.Respond(std::string(kSseHead) + Chunk(DeltaEvent("a") + R"({"error":{"code":503,"message":"Overloaded"}})") +
            std::string(kLastChunkOfBody));
  CHECK(BodyOf(h.client).starts_with(DeltaEvent("a") + R"(data: {"error":{)"));
  CHECK(Has(h.client, "Overloaded"));
  CHECK(h.record().outcome == Outcome::kServerError);
}

TEST_CASE("a stream is complete in each way that servers end one") {
  const std::string end = GENERATE(DeltaEvent("b", R"("stop")") + " ", "id: 1\ndata: [DONE]\n\n",
                                   "event: done\r\ndata: [DONE]\r\n\r\n", "retry: 5\ndata:[DONE]");
  OpenStream h;
  h.Ask();
  h.Respond(std::string(kSseHead) + Chunk(DeltaEvent("a") + end) + std::string(kLastChunkOfBody));
  CAPTURE(end);
  CHECK(!Has(h.client, "error"));
  CHECK(h.record().outcome == Outcome::kSuccess);
}

TEST_CASE("the arguments of a tool call in a stream of Gemini do not hide its finish reason") {
  const std::string arguments = GENERATE(R"({"choices":["alpha","delta"]})", R"({"blockReason":null})");
  llm::StreamCompletion completion;
  completion.Read(llm::ReadFactsOfDocument(R"({"candidates":[{"content":{"parts":[{"functionCall":{"args":)" +
                                           arguments + R"(}}]},"finishReason":"STOP"}]})"));
  CHECK(completion.finished());
}

TEST_CASE("a stream with several choices needs the finish reason of each, unless the provider ignores their number") {
  const auto choice = [](int index, std::string_view reason) {
    return R"(data: {"choices":[{"index":)" + std::to_string(index) + R"(,"delta":{},"finish_reason":)" +
           std::string(reason) + "}]}\n\n";
  };
  const auto succeeds = [](const std::string& stream) {
    OpenStream h;
    h.Ask(R"({"model":"gpt-4o","stream":true,"n":2})");
    h.Respond(std::string(kUntilCloseHead) + stream);
    h.ProviderCloses();
    return h.record().outcome == Outcome::kSuccess;
  };
  const std::string one = choice(0, "null") + choice(1, "null") + choice(0, R"("stop")");
  CHECK(!succeeds(one));
  CHECK(succeeds(one + choice(1, R"("stop")")));
  CHECK(!succeeds(choice(0, R"("stop")") + choice(1, "null")));
  CHECK(
      succeeds(R"(data: {"choices":[{"index":0,"delta":{"tool_calls":[{"index":1}]},"finish_reason":"tool_calls"}]})"));
  CHECK(succeeds(one + "data: [DONE]\n\n"));
  CHECK(succeeds(choice(0, "null") + choice(0, R"("stop")")));
}

TEST_CASE("text that only begins like an event is no stream") {
  const std::string text = GENERATE(": a\nhello", "id: ann@example.org\n", "event: a\n\n", "data: ann@example.org\n\n");
  OpenStream h;
  h.Ask();
  h.Respond("HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: " + std::to_string(text.size()) +
            "\r\n\r\n" + text);
  CHECK(Has(h.client, "Content-Type: text/plain\r\n"));
  CHECK(BodyOf(h.client) == text);
}

TEST_CASE("a stream with a wrong type is recognized behind blank lines and many comments") {
  std::string comments;
  while (comments.size() < 5000) {
    comments += ": processing\n\n";
  }
  const std::string start = GENERATE_COPY(std::string(" \n"), comments);
  OpenStream h;
  h.Ask();
  h.Respond("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" +
            Chunk(start + DeltaEvent("a", R"("stop")") + UsageEvent()) + std::string(kLastChunkOfBody));
  CHECK(BodyOf(h.client).ends_with(DeltaEvent("a", R"("stop")")));
  CHECK(h.record().tokens.input == 10);
}

TEST_CASE("a body that ends with its connection needs a closing bracket only if it is JSON") {
  const auto succeeds = [](std::string_view path, const std::string& type, const std::string& body) {
    OpenStream h;
    h.Ask(R"({"model":"gpt-4o"})", path);
    h.Respond("HTTP/1.1 200 OK\r\nContent-Type: " + type + "\r\n\r\n" + body);
    h.ProviderCloses();
    return h.record().outcome == Outcome::kSuccess;
  };
  CHECK(succeeds("/v1/audio/speech", "audio/pcm", "[\x01\x02"));
  CHECK(!succeeds("/v1/moderations", "application/json", "{\"a\":"));
  CHECK(!succeeds("/v1/chat/completions", "application/json", " \n \n"));
  CHECK(!succeeds("/v1/chat/completions", "application/json", ""));
}

TEST_CASE("a stream in the form of an array needs its closing bracket, also if its chunks end properly") {
  for (const std::string_view body : {"[{}", "[{}]"}) {
    OpenStream h;
    h.Ask();
    h.Respond("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n" + Chunk(body) +
              std::string(kLastChunkOfBody));
    CHECK((h.record().outcome == Outcome::kSuccess) == body.ends_with(']'));
  }
}

TEST_CASE("keep-alives go on after a request is sent again without stream_options") {
  OpenStream h;
  h.Ask();
  h.Respond(Reply(400, R"({"error":{"message":"Unknown parameter: stream_options"}})"));
  h.Ready();
  h.Advance(h.context.options.keepalive_comment);
  CHECK(BodyOf(h.client) == ": keep-alive\n\n<cut>");
}

TEST_CASE("after a keep-alive every failure becomes an error event that the client's SDK recognizes") {
  const std::string response =
      GENERATE(Reply(504, R"({"message":"Endpoint request timed out"})"), Reply(403, ""), Reply(200, "<html>"),
               Reply(400, R"({"error":null,"detail":"no"})"), Reply(300, "{}"),
               "HTTP/1.1 500 X\r\nContent-Type: text/event-stream\r\nContent-Length: 9\r\n\r\ndata: 1\n\n");
  const bool messages = GENERATE(false, true);
  OpenStream h;
  h.catalog->providers[0].resilience.max_retries = h.catalog->providers[1].resilience.max_retries = 0;
  messages ? h.Ask(R"({"model":"claude","stream":true})", "/v1/messages") : h.Ask();
  h.Advance(h.context.options.keepalive_comment);
  h.Respond(response);
  CAPTURE(response);
  CHECK(BodyOf(h.client).starts_with(messages ? ": keep-alive\n\nevent: error\ndata: {\"type\":\"error\",\"error\":{"
                                              : ": keep-alive\n\ndata: {\"error\":{"));
  CHECK(h.record().outcome != Outcome::kSuccess);
}

TEST_CASE("the usage of a failed attempt is recorded under its own provider, and the fallback inherits none of it") {
  OpenStream h;
  h.AddProvider("second", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  h.Ask();
  h.Respond(std::string(kSseHead) +
            Chunk(R"(data: {"error":{"code":503},"usage":{"prompt_tokens":70000,"completion_tokens":0,)"
                  R"("prompt_tokens_details":{"cached_tokens":70000}}})"
                  "\n\n"));
  h.Ready();
  h.Respond(std::string(kSseHead) + Chunk(DeltaEvent("a", R"("stop")") + UsageEvent()) + std::string(kLastChunkOfBody));
  REQUIRE(h.failed.size() == 1);
  CHECK(h.failed[0].provider.view() == "openai");
  CHECK(h.failed[0].tokens.cached_input == 70000);
  CHECK(h.failed[0].outcome == Outcome::kServerError);
  CHECK(h.failed[0].request_id.view() == h.record().request_id.view());
  CHECK(h.record().provider.view() == "second");
  CHECK(h.record().tokens.input == 10);
  CHECK(h.record().tokens.cached_input == 0);
}

TEST_CASE("a client that is blocked before the response begins pauses its provider") {
  OpenStream h;
  h.Ask();
  h.exchange->ClientBlocked(h.out);
  h.Respond(kSseHead);
  CHECK(Has(h.log, "pause;"));
}

TEST_CASE("a stream that this node cannot read names the reason, and does not blame a broken connection") {
  OpenStream h;
  h.Ask();
  h.Respond("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nContent-Encoding: gzip\r\n\r\nnot gzip at all");
  CHECK(Has(h.client, "cannot be decompressed"));
}

}  // namespace aurora::exchange
