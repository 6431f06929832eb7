// Providers that are silent for long, and providers that refuse what this gateway asked of them.
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/gzip.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kStreamedRequest = R"({"model":"gpt-4o","stream":true})";
constexpr std::string_view kComment = ": keep-alive\n\n";
constexpr Duration kPause = Duration::Seconds(15);

// A stream that was asked for and whose provider has been silent until the client got a comment.
struct Silent : Harness {
  explicit Silent(std::string_view path = "/v1/chat/completions", std::string_view body = kStreamedRequest) {
    Send(Post(path, body));
    Ready();
    Advance(kPause);
  }
};

}  // namespace

TEST_CASE("a silent provider does not leave the client in silence, before and after the head of the answer") {
  Silent h;
  CHECK(h.client.starts_with("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream"));
  CHECK(BodyOf(h.client) == std::string(kComment) + "<cut>");
  h.Advance(kPause);
  h.Respond(kSseHead);
  h.Advance(kPause);
  h.Respond(Chunk("data: {\"choices\":[{}]}\n\n"));
  h.Advance(kPause);
  h.Respond(Chunk("data: [DONE]\n\n") + "0\r\n\r\n");
  CHECK(BodyOf(h.client) == std::string(kComment) + std::string(kComment) + std::string(kComment) +
                                "data: {\"choices\":[{}]}\n\n" + std::string(kComment) + "data: [DONE]\n\n");
  CHECK(h.client.find("HTTP/1.1", 1) == std::string::npos);
  CHECK(h.finishes == 1);
  CHECK(h.exchange->record().outcome == model::Outcome::kSuccess);
}

TEST_CASE("a provider that fails after a long silence is still followed by the next") {
  Harness h;
  h.AddProvider("second", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  h.Send(Post("/v1/chat/completions", kStreamedRequest));
  h.Ready();
  h.Advance(kPause);
  h.TakeLog();
  h.Respond(Reply(503, "{}"));
  CHECK(Has(h.TakeLog(), "dial second;"));
  h.Ready();
  h.Respond(std::string(kSseHead) + Chunk("data: 1\n\n") + "0\r\n\r\n");
  CHECK(BodyOf(h.client) == std::string(kComment) + "data: 1\n\n");
}

TEST_CASE("a refusal after a long silence reaches the client as an error event") {
  Silent h;
  h.Respond(Reply(400, "{\"error\":\n{\"message\":\"no\"}}"));
  CHECK(BodyOf(h.client) == std::string(kComment) + "data: {\"error\":\ndata: {\"message\":\"no\"}}\n\n");
  CHECK(h.exchange->record().status == 400);
  Silent anthropic("/v1/messages", R"({"model":"claude","stream":true})");
  anthropic.Respond(Reply(400, R"({"type":"error"})"));
  CHECK(BodyOf(anthropic.client) == std::string(kComment) + "event: error\ndata: {\"type\":\"error\"}\n\n");
  Silent page;
  page.Respond("HTTP/1.1 403 X\r\nContent-Type: text/html\r\nContent-Length: 6\r\n\r\n<html>");
  CHECK(Has(BodyOf(page.client), R"("message":"Provider 'openai' rejected the request.")"));
  Silent gone;
  gone.UpstreamFails(UpstreamFailure::kReset);
  CHECK(Has(BodyOf(gone.client), R"("code":"provider_error")"));
  CHECK(gone.finishes == 1);
}

TEST_CASE("a whole answer after a long silence arrives as one event") {
  Silent h;
  h.Respond(Reply(200, R"({"choices":[]})"));
  CHECK(BodyOf(h.client) == std::string(kComment) + "data: {\"choices\":[]}\n\ndata: [DONE]\n\n");
}

TEST_CASE("nothing is added to passthrough, to Google's streams and to answers that are no streams") {
  Harness google;
  google.AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"flash"});
  google.Send(Post("/v1beta/models/flash:streamGenerateContent?alt=sse", "{}"));
  Harness passed;
  passed.Send(Post("/p/openai/v1/chat/completions", kStreamedRequest));
  Harness whole;
  whole.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o"})"));
  for (Harness* h : {&google, &passed, &whole}) {
    h->Ready();
    h->Advance(Duration::Seconds(60));
    CHECK(h->client.empty());
    h->Respond(kSseHead);
    h->TakeClient();
    h->Advance(Duration::Seconds(60));
    CHECK(h->client.empty() == (h != &whole));  // a stream that nobody asked for may have comments
  }
}

TEST_CASE("a complete comment line is forwarded before its event is complete") {
  Harness h;
  h.Send(Post("/v1/chat/completions", kStreamedRequest));
  h.Ready();
  h.Respond(kSseHead);
  h.TakeClient();
  h.Respond(Chunk(": pi"));
  CHECK(h.client.empty());
  h.Respond(Chunk("ng\n: two"));
  CHECK(h.TakeClient() == Chunk(": ping\n"));
  h.Respond(Chunk("\ndata: 1"));
  CHECK(h.TakeClient() == Chunk(": two\n"));
  h.Respond(Chunk("\n\n"));
  CHECK(h.TakeClient() == Chunk("data: 1\n\n"));
}

TEST_CASE("a provider that refuses stream_options gets the request again without them, and none later") {
  Harness h;
  for (const int status : {400, 422}) {
    h.catalog->providers[0].slot = static_cast<model::Slot>(status);
    h.context.snapshot = h.MakeSnapshot();
    h.Start();
    h.request_decoder.Reset();
    h.Send(Post("/v1/chat/completions", kStreamedRequest));
    h.Ready();
    CHECK(Has(h.upstream, "stream_options"));
    h.Respond(
        Reply(status, R"({"detail":[{"loc":["body","stream_options"],"msg":"Extra inputs are not permitted"}]})"));
    CHECK(h.client.empty());
    h.Ready();
    CHECK(BodyOf(h.upstream) == kStreamedRequest);
    h.Respond(std::string(kSseHead) + Chunk("data: 1\n\n") + "0\r\n\r\n");
    CHECK(BodyOf(h.TakeClient()) == "data: 1\n\n");
    h.Start();
    h.Send(Post("/v1/chat/completions", kStreamedRequest));
    h.Ready();
    CHECK(BodyOf(h.upstream) == kStreamedRequest);
    h.ClientLeaves();
  }
  Harness other;
  other.Send(Post("/v1/chat/completions", kStreamedRequest));
  other.Ready();
  other.Respond(Reply(400, R"({"error":"no"})"));
  CHECK(BodyOf(other.client) == R"({"error":"no"})");
}

TEST_CASE("an id that one account does not know is looked for in the next") {
  Harness h;
  model::Credential second = h.catalog->providers[0].credentials[0];
  second.slot = 99;
  second.header_lines = "Authorization: Bearer second\r\n";
  h.catalog->providers[0].credentials.push_back(second);
  h.AddProvider("other", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  h.Send(Get("/v1/files/file-1"));
  CHECK(h.TakeLog() == "dial openai;");
  h.Ready();
  CHECK(Has(h.upstream, "Bearer up-openai"));
  h.Respond(Reply(404, "{}"));
  h.AdvanceToDeadline();
  h.Ready();
  CHECK(Has(h.upstream, "Bearer second"));
  h.Respond(Reply(404, "{}"));
  CHECK(Has(h.TakeLog(), "dial other;"));
  h.Ready();
  CHECK(h.client.empty());
  h.Respond(Reply(200, R"({"id":"file-1"})"));
  CHECK(BodyOf(h.client) == R"({"id":"file-1"})");
  Harness answers;
  answers.catalog->providers[0].credentials.push_back(second);
  answers.Send(Post("/v1/responses", R"({"model":"gpt-4o","previous_response_id":"resp_1"})"));
  answers.Ready();
  const bool first = Has(answers.upstream, "Bearer up-openai");
  answers.Respond(Reply(400, R"({"error":{"code":"previous_response_not_found"}})"));
  answers.AdvanceToDeadline();
  answers.Ready();
  CHECK(Has(answers.upstream, first ? "Bearer second" : "Bearer up-openai"));
  answers.Respond(Reply(400, "{}"));
  CHECK(BodyOf(answers.client) == "{}");
}

TEST_CASE("a compressed stream is decompressed, so that its usage and its end can be read") {
  const std::string kept = "data: {\"choices\":[{}]}\n\n";
  const std::string packed = aurora::testing::Gzip(
      kept + "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":7,\"completion_tokens\":3}}\n\n" + kept);
  constexpr std::string_view kHead =
      "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nContent-Encoding: gzip\r\n"
      "Transfer-Encoding: chunked\r\n\r\n";
  for (const size_t piece : {size_t{0}, size_t{1}, size_t{7}}) {
    Harness h;
    h.Send(Post("/v1/chat/completions", kStreamedRequest));
    h.Ready();
    h.Respond(std::string(kHead) + Chunk(packed) + "0\r\n\r\n", piece);
    CHECK(BodyOf(h.client) == kept + kept);
    CHECK_FALSE(Has(h.client, "Content-Encoding"));
    CHECK(h.exchange->record().tokens.input == 7);
  }
  Harness asked;
  asked.Send(
      Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true,"stream_options":{"include_usage":true}})"));
  asked.Ready();
  asked.Respond(std::string(kHead) + Chunk(packed) + "0\r\n\r\n");
  CHECK(Has(BodyOf(asked.client), R"("usage":{"prompt_tokens":7)"));
  CHECK(asked.exchange->record().tokens.input == 7);
}

}  // namespace aurora::exchange
