// Bedrock as a provider: its paths, signatures, streams and errors.
#include "dataplane/http/payload/frame.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kModel = "anthropic.claude-sonnet-4-5-v1:0";
constexpr std::string_view kFramesHead =
    "HTTP/1.1 200 OK\r\nContent-Type: application/vnd.amazon.eventstream\r\nx-amzn-RequestId: req-9\r\n"
    "Transfer-Encoding: chunked\r\n\r\n";

void AddBedrock(Harness& h, bool signs) {
  model::Provider& p =
      h.AddProvider("bedrock", model::ProviderType::kBedrock, model::Dialect::kConverse, "", {std::string(kModel)});
  p.authority = "bedrock-runtime.eu-west-1.amazonaws.com";
  p.constant_lines = "Host: " + p.authority + "\r\n";
  if (signs) {
    p.credentials[0].header_lines.clear();
    p.credentials[0].signer =
        std::make_shared<const aws::Signer>(*aws::ParseKeys("AKIDEXAMPLE:secret:token"), "eu-west-1", "bedrock");
  }
}

std::string Ask(bool stream) {
  return R"({"model":")" + std::string(kModel) + R"(","messages":[{"role":"user","content":"hi"}])" +
         (stream ? R"(,"stream":true,"stream_options":{"include_usage":true}})" : "}");
}

std::string FrameOf(std::string_view type, std::string_view payload, bool exception = false) {
  std::string out;
  const size_t begin = llm::BeginFrame(type, exception, out);
  out += payload;
  llm::EndFrame(begin, out);
  return out;
}

std::string Hello() {
  return FrameOf("messageStart", R"({"role":"assistant"})") +
         FrameOf("contentBlockDelta", R"({"contentBlockIndex":0,"delta":{"text":"Hello"}})") +
         FrameOf("contentBlockStop", R"({"contentBlockIndex":0})");
}

std::string End() {
  return FrameOf("messageStop", R"({"stopReason":"end_turn"})") +
         FrameOf("metadata", R"({"usage":{"inputTokens":3,"outputTokens":2,"totalTokens":15,)"
                             R"("cacheReadInputTokens":10},"metrics":{"latencyMs":5}})");
}

}  // namespace

TEST_CASE("a request to Bedrock names the model in its path, and is signed with its last body") {
  Harness h;
  AddBedrock(h, true);
  h.Send(Post("/v1/chat/completions", Ask(false), "x-amz-date: 1\r\nX-Amz-Security-Token: theirs\r\n"));
  CHECK(h.TakeLog() == "dial bedrock;");
  h.Ready();
  CHECK(h.upstream.starts_with("POST /model/anthropic.claude-sonnet-4-5-v1%3A0/converse HTTP/1.1\r\n"));
  CHECK_FALSE(Has(h.upstream, "x-amz-date: 1"));
  CHECK_FALSE(Has(h.upstream, "theirs"));
  const std::string body = BodyOf(h.upstream);
  CHECK(Has(body, R"("messages":[{"role":"user","content":[{"text":"hi"}]}])"));
  char text[1024];
  http::Buffer lines{std::span<char>(text)};
  h.catalog->providers.back().credentials[0].signer->Sign(
      {"POST", "/model/anthropic.claude-sonnet-4-5-v1%3A0/converse", "bedrock-runtime.eu-west-1.amazonaws.com",
       "application/json", crypto::Sha256Of(body)},
      h.context.unix_us / 1'000'000, lines);
  CHECK(Has(h.upstream, lines.view()));
  CHECK_FALSE(Has(h.upstream, "Bearer"));
  CHECK_FALSE(Has(h.upstream, "secret"));
}

TEST_CASE("an API key for Bedrock is sent as it is") {
  Harness h;
  AddBedrock(h, false);
  h.Send(Post("/v1/chat/completions", Ask(false)));
  h.Ready();
  CHECK(Has(h.upstream, "Authorization: Bearer up-bedrock\r\n"));
  CHECK_FALSE(Has(h.upstream, "X-Amz-Date"));
}

TEST_CASE("a stream of frames becomes the client's events however its bytes arrive, with its usage") {
  const std::string stream = Hello() + End();
  std::string whole;
  for (size_t piece = 0; piece < 240; piece += 7) {
    Harness h;
    AddBedrock(h, true);
    h.Send(Post("/v1/chat/completions", Ask(true)));
    h.Ready();
    CHECK(Has(h.upstream, "/converse-stream HTTP/1.1\r\n"));
    h.Respond(std::string(kFramesHead) + Chunk(stream) + "0\r\n\r\n", piece);
    const std::string body = BodyOf(h.client);
    whole = piece == 0 ? body : whole;
    CHECK(body == whole);
    CHECK(h.finishes == 1);
    const model::UsageRecord& record = h.exchange->record();
    CHECK(record.stream);
    CHECK(record.tokens.input == 13);
    CHECK(record.tokens.cached_input == 10);
    CHECK(record.tokens.output == 2);
  }
  CHECK(Has(whole, R"("delta":{"content":"Hello"})"));
  CHECK(Has(whole, R"("prompt_tokens":13,"completion_tokens":2)"));
  CHECK(whole.ends_with("data: [DONE]\n\n"));
}

TEST_CASE("frames that pass unchanged are counted all the same") {
  const std::string stream = Hello() + End();
  for (const size_t piece : {size_t{0}, size_t{1}, size_t{100}}) {
    Harness h;
    AddBedrock(h, true);
    h.Send(Post("/p/bedrock/model/any/converse-stream", "{}"));
    h.Ready();
    CHECK(h.upstream.starts_with("POST /model/any/converse-stream HTTP/1.1\r\n"));
    CHECK(Has(h.upstream, "Credential=AKIDEXAMPLE/"));
    h.Respond(std::string(kFramesHead) + Chunk(stream) + "0\r\n\r\n", piece);
    CHECK(BodyOf(h.client) == stream);
    CHECK(h.exchange->record().tokens.input == 13);
    CHECK(h.exchange->record().tokens.output == 2);
  }
}

TEST_CASE("a stream that fails, breaks off or is damaged ends with an error") {
  std::string damaged = Hello();
  damaged[damaged.size() - 20] ^= 1;
  const std::pair<std::string, std::string_view> cases[] = {
      {Hello() + FrameOf("throttlingException", R"({"message":"slow down"})", true), "slow down"},
      {Hello(), "incomplete"},
      {Hello() + End().substr(0, 40), "incomplete"},
      {Hello() + std::string(40, '\0'), "corrupt frame"},
      {damaged, "corrupt frame"}};
  for (const auto& [stream, why] : cases) {
    INFO(why);
    Harness h;
    AddBedrock(h, true);
    h.Send(Post("/v1/chat/completions", Ask(true)));
    h.Ready();
    h.Respond(std::string(kFramesHead) + Chunk(stream) + "0\r\n\r\n");
    CHECK(Has(BodyOf(h.client), R"(data: {"error":{)"));
    CHECK(Has(BodyOf(h.client), why));
    CHECK_FALSE(Has(h.client, "[DONE]"));
    CHECK(h.finishes == 1);
  }
}

TEST_CASE("the kind of a Bedrock error stands in its head") {
  const std::tuple<int, std::string_view, std::string_view> cases[] = {
      {400, "ValidationException", "HTTP/1.1 400 "},
      {400, "ServiceQuotaExceededException:http://internal.amazon.com/", "HTTP/1.1 429 "},
      {403, "UnrecognizedClientException", "HTTP/1.1 502 "},  // the gateway's key is wrong, and not the client's
      {403, "AccessDeniedException", "HTTP/1.1 403 "},
      {404, "ResourceNotFoundException", "HTTP/1.1 404 "}};
  for (const auto& [status, kind, line] : cases) {
    INFO(kind);
    Harness h;
    AddBedrock(h, true);
    h.Send(Post("/v1/chat/completions", Ask(false)));
    h.Ready();
    h.Respond(Reply(status, R"({"message":"as it is"})", "x-amzn-ErrorType: " + std::string(kind) + "\r\n"));
    CHECK(h.client.starts_with(line));
    CHECK(Has(BodyOf(h.client), status == 403 && line.find("502") != std::string_view::npos
                                    ? "rejected the gateway's credential"
                                    : "as it is"));
  }
}

TEST_CASE("a Converse client reaches Bedrock as it is, with the key and the model's name of this gateway") {
  Harness h;
  AddBedrock(h, true);
  h.catalog->models.back().upstream_id = "eu.claude";
  const std::string body = R"({"messages":[{"role":"user","content":[{"text":"hi"}]}],"newField":1})";
  h.Send(Post("/model/bedrock%2Fanthropic.claude-sonnet-4-5-v1%3A0/converse-stream", body));
  CHECK(h.TakeLog() == "dial bedrock;");
  h.Ready();
  CHECK(h.upstream.starts_with("POST /model/eu.claude/converse-stream HTTP/1.1\r\n"));
  CHECK(BodyOf(h.upstream) == body);
  h.Respond(std::string(kFramesHead) + Chunk(Hello() + End()) + "0\r\n\r\n", 33);
  CHECK(Has(h.client, "Content-Type: application/vnd.amazon.eventstream\r\n"));
  CHECK(BodyOf(h.client) == Hello() + End());
  CHECK(h.exchange->record().tokens.input == 13);
  CHECK(h.exchange->record().endpoint == model::Endpoint::kConverse);
}

TEST_CASE("a Converse client reaches other providers, and reads frames") {
  Harness h;
  h.Send(Post("/model/gpt-4o/converse-stream", R"({"messages":[{"role":"user","content":[{"text":"hi"}]}]})"));
  h.Ready();
  CHECK(h.upstream.starts_with("POST /v1/chat/completions HTTP/1.1\r\n"));
  const std::string events = R"(data: {"choices":[{"index":0,"delta":{"content":"Hello"},"finish_reason":"stop"}]})"
                             "\n\ndata: [DONE]\n\n";
  h.Respond(std::string(kSseHead) + Chunk(events) + "0\r\n\r\n");
  CHECK(Has(h.client, "Content-Type: application/vnd.amazon.eventstream\r\n"));
  const std::string body = BodyOf(h.client);
  CHECK(body.starts_with(FrameOf("messageStart", R"({"role":"assistant"})")));
  CHECK(Has(body, R"({"contentBlockIndex":0,"delta":{"text":"Hello"}})"));
  Harness cut;
  cut.Send(Post("/model/gpt-4o/converse-stream", R"({"messages":[{"role":"user","content":[{"text":"hi"}]}]})"));
  cut.Ready();
  const std::string begun = "data: {\"choices\":[{\"index\":0,\"delta\":{\"content\":\"Hello\"}}]}\n\n";
  cut.Respond(std::string(kSseHead) + Chunk(begun) + Chunk("data: {]\n\n") + "0\r\n\r\n");
  CHECK(Has(cut.client, ":exception-type"));
}

TEST_CASE("an error has the form of the client's path") {
  Harness h;
  h.Send(Post("/model/unknown/converse", "{}"));
  CHECK(h.client.starts_with("HTTP/1.1 404 "));
  CHECK(Has(h.client, R"({"__type":"ResourceNotFoundException","message":)"));
  Harness cohere;
  cohere.Send(Post("/v2/chat", R"({"model":"unknown","messages":[]})"));
  CHECK(Has(cohere.client, "\r\n\r\n{\"message\":"));
}

TEST_CASE("a Cohere client reaches Cohere as it is, and others translated") {
  Harness h;
  h.AddProvider("cohere", model::ProviderType::kCohere, model::Dialect::kCohere, "", {"command-a"});
  const std::string body = R"({"model":"command-a","messages":[{"role":"user","content":"hi"}],"new_field":1})";
  h.Send(Post("/v2/chat", body));
  h.Ready();
  CHECK(h.upstream.starts_with("POST /v2/chat HTTP/1.1\r\n"));
  CHECK(BodyOf(h.upstream) == body);
  Harness other;
  other.Send(Post("/v2/chat", R"({"model":"claude","messages":[{"role":"user","content":"hi"}]})"));
  other.Ready();
  CHECK(other.upstream.starts_with("POST /v1/messages HTTP/1.1\r\n"));
}

TEST_CASE("an event of any length is translated whole") {
  Harness h;
  h.Send(Post("/v1/messages",
              R"({"model":"gpt-4o","max_tokens":9,"stream":true,"messages":[{"role":"user","content":"hi"}]})"));
  h.Ready();
  const std::string text(200'000, 'x');
  h.Respond(std::string(kSseHead) +
                Chunk(R"(data: {"choices":[{"index":0,"delta":{"content":")" + text +
                      R"("},"finish_reason":"stop"}]})" + "\n\n") +
                "0\r\n\r\n",
            16'384);
  CHECK(Has(BodyOf(h.client), R"("delta":{"type":"text_delta","text":")" + text + "\""));
  CHECK_FALSE(Has(h.client, "finish_reason"));
}

}  // namespace aurora::exchange
