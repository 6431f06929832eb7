// Requests whose client and provider speak different protocols.
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/gzip.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kAsk = R"({"model":"claude","max_tokens":9,"messages":[{"role":"user","content":"hi"}]})";
constexpr std::string_view kStreamedAsk =
    R"({"model":"claude","max_tokens":9,"stream":true,"messages":[{"role":"user","content":"hi"}]})";
constexpr std::string_view kAnthropicAnswer =
    R"({"id":"msg_1","type":"message","role":"assistant","model":"claude","content":[{"type":"text","text":"Hello"}],)"
    R"("stop_reason":"end_turn","stop_sequence":null,"usage":{"input_tokens":3,"output_tokens":2}})";

constexpr std::string_view kGzipSseHead =
    "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nContent-Encoding: gzip\r\nTransfer-Encoding: "
    "chunked\r\n\r\n";

std::string EventNamed(std::string_view type, std::string_view rest) {
  return "event: " + std::string(type) + "\ndata: {\"type\":\"" + std::string(type) + "\"" + std::string(rest) +
         "}\n\n";
}

std::string AnthropicStart() {
  return EventNamed("message_start",
                    R"(,"message":{"id":"msg_1","type":"message","role":"assistant","model":"claude","content":[],)"
                    R"("stop_reason":null,"stop_sequence":null,"usage":{"input_tokens":3,"output_tokens":1}})") +
         EventNamed("content_block_start", R"(,"index":0,"content_block":{"type":"text","text":""})") +
         EventNamed("content_block_delta", R"(,"index":0,"delta":{"type":"text_delta","text":"Hello"})");
}

std::string AnthropicEnd() {
  return EventNamed("content_block_stop", R"(,"index":0)") +
         EventNamed("message_delta",
                    R"(,"delta":{"stop_reason":"end_turn","stop_sequence":null},"usage":{"output_tokens":2})") +
         EventNamed("message_stop", "");
}

}  // namespace

TEST_CASE("a Chat client reaches a provider that speaks Messages, and reads its answer as its own") {
  Harness h;
  h.Send(Post("/v1/chat/completions", kAsk, "x-request-id: r1\r\n"));
  CHECK(h.TakeLog() == "dial anthropic;");
  h.Ready();
  CHECK(h.upstream.starts_with("POST /v1/messages HTTP/1.1\r\n"));
  CHECK(Has(h.upstream, "anthropic-version: "));
  CHECK(Has(BodyOf(h.upstream), R"("max_tokens":9)"));
  h.Respond(Reply(200, kAnthropicAnswer, "request-id: req_7\r\n"));
  CHECK(h.client.starts_with("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n"));
  CHECK(Has(h.client, "X-Request-ID: r1\r\nx-upstream-request-id: req_7\r\n"));
  CHECK(Has(BodyOf(h.client), R"("object":"chat.completion")"));
  CHECK(Has(BodyOf(h.client), R"("content":"Hello")"));
  CHECK(Has(BodyOf(h.client), R"("prompt_tokens":3,"completion_tokens":2)"));
  const model::UsageRecord& record = h.exchange->record();
  CHECK(record.outcome == model::Outcome::kSuccess);
  CHECK(record.tokens.input == 3);
  CHECK(record.tokens.output == 2);
}

TEST_CASE("a translated stream is the same however its bytes arrive, and ends as the client expects") {
  const std::string stream = AnthropicStart() + AnthropicEnd();
  std::string whole;
  for (size_t piece = 0; piece < 200; piece += 7) {
    Harness h;
    h.Send(Post("/v1/chat/completions", kStreamedAsk));
    h.Ready();
    h.Respond(std::string(kSseHead) + Chunk(stream) + "0\r\n\r\n", piece);
    const std::string body = BodyOf(h.client);
    whole = piece == 0 ? body : whole;
    CHECK(body == whole);
    CHECK(h.exchange->record().tokens.output == 2);
    CHECK(h.finishes == 1);
  }
  CHECK(Has(whole, R"("delta":{"content":"Hello"})"));
  CHECK(whole.ends_with("data: [DONE]\n\n"));
}

TEST_CASE("Google's clients get a stream as events with alt=sse, and as an array without it") {
  const std::string path = "/v1beta/models/claude:streamGenerateContent";
  const std::string ask = R"({"contents":[{"role":"user","parts":[{"text":"hi"}]}]})";
  for (const std::string query : {"?alt=sse", "?prettyPrint=false&$alt=sse"}) {
    Harness events;
    events.Send(Post(path + query, ask));
    events.Ready();
    CHECK(Has(BodyOf(events.upstream), R"("stream":true)"));
    events.Respond(std::string(kSseHead) + Chunk(AnthropicStart() + AnthropicEnd()) + "0\r\n\r\n");
    CHECK(Has(events.client, "Content-Type: text/event-stream"));
    CHECK(BodyOf(events.client).starts_with("data: {\"candidates\":"));
  }
  for (const std::string query : {"", "?alt=json", "?xalt=sse"}) {
    Harness array;
    array.Send(Post(path + query, ask));
    array.Ready();
    CHECK_FALSE(Has(BodyOf(array.upstream), R"("stream":true)"));
    array.Respond(Reply(200, kAnthropicAnswer));
    CHECK(Has(array.client, "Content-Type: application/json"));
    const std::string body = BodyOf(array.client);
    CHECK(body.starts_with(R"([{"candidates":[{"content":{"parts":[{"text":"Hello"}])"));
    CHECK(body.ends_with("}]"));
    CHECK(array.exchange->record().tokens.output == 2);
  }
  Harness refused;
  refused.Send(Post(path, ask));
  refused.Ready();
  refused.Respond(Reply(400, R"({"type":"error","error":{"type":"invalid_request_error","message":"no"}})"));
  CHECK(BodyOf(refused.client).starts_with(R"({"error":{"code":400)"));
}

TEST_CASE("a translated stream that breaks off ends with an error, never as if it were complete") {
  Harness h;
  h.Send(Post("/v1/chat/completions", kStreamedAsk));
  h.Ready();
  h.Respond(std::string(kSseHead) + Chunk(AnthropicStart()));
  h.UpstreamFails(UpstreamFailure::kReset);
  CHECK(Has(BodyOf(h.client), R"(data: {"error":{)"));
  CHECK_FALSE(Has(h.client, "[DONE]"));
  CHECK(Has(h.log, "hangup;"));
  Harness ended;
  ended.Send(Post("/v1/chat/completions", kStreamedAsk));
  ended.Ready();
  ended.Respond(std::string(kSseHead) + Chunk(AnthropicStart()) + "0\r\n\r\n");
  CHECK(Has(BodyOf(ended.client), R"(data: {"error":{)"));
  CHECK_FALSE(Has(ended.client, "[DONE]"));
}

TEST_CASE("a translated stream that breaks off behind its last word is complete") {
  Harness h;
  h.Send(Post("/v1/messages",
              R"({"model":"gpt-4o","max_tokens":9,"stream":true,"messages":[{"role":"user","content":"hi"}]})"));
  h.Ready();
  const std::string last = R"({"choices":[{"index":0,"delta":{"content":"Hello"},"finish_reason":"stop"}]})";
  h.Respond(std::string(kSseHead) + Chunk("data: " + last + "\n\n"));
  h.UpstreamFails(UpstreamFailure::kReset);
  CHECK(Has(BodyOf(h.client), "event: message_stop"));
  CHECK_FALSE(Has(h.client, "error"));
}

namespace {

enum class Cut : uint8_t { kReset, kSilence, kRevocation, kDrain };

// Returns what the client gets after the provider's `events`.
std::string CutStream(Harness& h, std::string_view path, std::string_view ask, std::string_view events, Cut cut) {
  h.context.options.revoke_running_streams = true;
  h.context.options.keepalive_comment = Duration::Seconds(100'000);
  h.Send(Post(path, ask));
  h.Ready();
  h.Respond(std::string(kSseHead) + Chunk(events), 1000);
  const size_t before = BodyOf(h.client).rfind("<cut>");
  if (cut == Cut::kReset) {
    h.UpstreamFails(UpstreamFailure::kReset);
  } else if (cut == Cut::kSilence) {
    h.AdvanceToDeadline();
  } else if (cut == Cut::kRevocation) {
    h.key.enabled = false;
    h.Policy();
  } else {
    h.exchange->ShutDown(h.out);
    h.Drain();
  }
  CHECK(h.finishes == 1);
  return BodyOf(h.client).substr(before);
}

}  // namespace

TEST_CASE("a translated stream that is interrupted gives the same reason as a relayed one") {
  const std::pair<std::string_view, std::string_view> clients[] = {
      {"/v1/chat/completions", kStreamedAsk},
      {"/v1/responses", R"({"model":"claude","stream":true,"input":"hi"})"},
      {"/v2/chat", kStreamedAsk},
      {"/v1beta/models/claude:streamGenerateContent?alt=sse", R"({"contents":[{"parts":[{"text":"hi"}]}]})"},
  };
  for (const Cut cut : {Cut::kReset, Cut::kSilence, Cut::kRevocation, Cut::kDrain}) {
    Harness relayed;
    const std::string event = CutStream(relayed, "/v1/messages", kStreamedAsk, AnthropicStart(), cut);
    const size_t begin = event.find(R"("message":")") + 10;
    const std::string reason = event.substr(begin, event.find('"', begin + 1) - begin);
    REQUIRE(reason.size() > 10);
    for (const auto& [path, ask] : clients) {
      Harness h;
      const std::string end = CutStream(h, path, ask, AnthropicStart(), cut);
      INFO(end);
      CHECK(Has(end, reason));
      CHECK(Has(end, "event: response.failed\n") == (path == "/v1/responses"));
    }
  }
  Harness h;
  CHECK(Has(CutStream(h, "/v1/chat/completions", kStreamedAsk, AnthropicStart(), Cut::kDrain),
            R"("code":"shutting_down")"));
}

TEST_CASE("nothing follows the last event of a stream, however its connection ends") {
  struct Case {
    std::string_view path;
    std::string_view ask;
    std::string events;
  };
  constexpr std::string_view kGpt = R"({"model":"gpt-4o","stream":true,"input":"hi"})";
  const Case cases[] = {
      {"/v1/messages", kStreamedAsk, AnthropicStart() + AnthropicEnd()},
      {"/p/anthropic/v1/messages", kStreamedAsk, AnthropicStart() + AnthropicEnd() + ": ping\n\n"},
      {"/v1/chat/completions", kStreamedAsk, AnthropicStart() + AnthropicEnd()},
      {"/v1/chat/completions", R"({"model":"gpt-4o","stream":true})", "data: {}\n\ndata: [DONE]\n\n"},
      {"/v1/responses", kGpt, EventNamed("response.incomplete", "")},
      {"/v1/responses", kGpt, EventNamed("response.completed", R"(,"x":")" + std::string(100'000, 'x') + "\"")},
  };
  for (const auto& [path, ask, events] : cases) {
    for (const Cut cut : {Cut::kReset, Cut::kSilence, Cut::kRevocation, Cut::kDrain}) {
      INFO(path << " " << events.substr(0, 30) << " " << static_cast<int>(cut));
      Harness h;
      CHECK(CutStream(h, path, ask, events, cut).empty());
      CHECK(h.exchange->record().outcome == model::Outcome::kSuccess);
      CHECK(h.exchange->record().error.view().empty());
      Harness early;
      CHECK(Has(CutStream(early, path, ask, events.substr(0, events.rfind("data: ") + 8), cut), "error"));
    }
  }
}

TEST_CASE("an error of the provider reaches the client in its own form, with the pause it asks for") {
  Harness h;
  h.catalog->providers[1].resilience.max_retries = 0;
  h.Send(Post("/v1/chat/completions", kAsk));
  h.Ready();
  h.Respond(Reply(429, R"({"type":"error","error":{"type":"rate_limit_error","message":"slow down"}})",
                  "Retry-After: 7\r\n"));
  CHECK(h.client.starts_with("HTTP/1.1 429 "));
  CHECK(Has(h.client, "Retry-After: 7\r\n"));
  CHECK(Has(BodyOf(h.client), R"({"error":{"message":"slow down")"));
  CHECK(h.exchange->record().outcome == model::Outcome::kRateLimited);
}

TEST_CASE("the pause that OpenAI tells in headers of its own reaches an Anthropic client as Retry-After") {
  Harness h;
  h.catalog->providers[0].resilience.max_retries = 0;
  h.Send(Post("/v1/messages", R"({"model":"gpt-4o","max_tokens":9,"messages":[{"role":"user","content":"hi"}]})"));
  h.Ready();
  h.Respond(Reply(429, R"({"error":{"message":"slow down"}})",
                  "x-ratelimit-remaining-tokens: 0\r\nx-ratelimit-reset-tokens: 6m0s\r\n"));
  CHECK(h.client.starts_with("HTTP/1.1 429 "));
  CHECK(Has(h.client, "Retry-After: 360\r\n"));
}

TEST_CASE("what a provider cannot express is refused with the field, or goes to the next that can") {
  constexpr std::string_view kTwo =
      R"({"model":"both","n":2,"max_tokens":9,"messages":[{"role":"user","content":"hi"}]})";
  Harness h;
  h.AddProvider("claude-here", model::ProviderType::kAnthropic, model::Dialect::kAnthropic, "", {"both"});
  h.Send(Post("/v1/chat/completions", kTwo));
  CHECK(h.client.starts_with("HTTP/1.1 400 "));
  CHECK(Has(h.client, R"("param":"n")"));
  CHECK_FALSE(Has(h.log, "dial"));
  Harness other;
  other.AddProvider("claude-here", model::ProviderType::kAnthropic, model::Dialect::kAnthropic, "", {"both"});
  model::Alias alias;
  alias.name = "any";
  alias.targets = {{"claude-here/both", 1, 0}, {"openai/gpt-4o", 1, 1}};
  other.catalog->aliases["any"] = alias;
  other.Send(Post("/v1/chat/completions", R"({"model":"any","n":2,"messages":[{"role":"user","content":"hi"}]})"));
  CHECK(other.TakeLog() == "dial openai;");
}

TEST_CASE("an alias falls back from one protocol to another before the first byte") {
  Harness h;
  model::Alias alias;
  alias.name = "any";
  alias.targets = {{"anthropic/claude", 1, 0}, {"openai/gpt-4o", 1, 1}};
  h.catalog->aliases["any"] = alias;
  h.Send(Post("/v1/chat/completions", R"({"model":"any","messages":[{"role":"user","content":"hi"}]})"));
  CHECK(h.TakeLog() == "dial anthropic;");
  h.Ready();
  h.Respond(Reply(503, "{}"));
  CHECK(Has(h.TakeLog(), "dial openai;"));
  h.Ready();
  CHECK(BodyOf(h.upstream) == R"({"model":"gpt-4o","messages":[{"role":"user","content":"hi"}]})");
  h.Respond(Reply(200, R"({"choices":[]})"));
  CHECK(BodyOf(h.client) == R"({"choices":[]})");
}

TEST_CASE("dropped fields are named, and every client protocol reaches every provider protocol") {
  Harness h;
  h.AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"flash"});
  h.Send(Post("/v1/chat/completions",
              R"({"model":"claude","seed":1,"max_tokens":9,"messages":[{"role":"user","content":"hi"}]})"));
  h.Ready();
  h.Respond(Reply(200, kAnthropicAnswer));
  CHECK(Has(h.client, "x-aurora-dropped: seed\r\n"));
  const std::string messages = R"("max_tokens":9,"messages":[{"role":"user","content":"hi"}]})";
  const std::string contents = R"({"contents":[{"role":"user","parts":[{"text":"hi"}]}]})";
  const struct {
    std::string path, body, line;
  } kPairs[] = {
      {"/v1/chat/completions", R"({"model":"flash",)" + messages, "POST /v1beta/models/flash:generateContent "},
      {"/v1/messages", R"({"model":"flash",)" + messages, "POST /v1beta/models/flash:generateContent "},
      {"/v1/messages", R"({"model":"gpt-4o",)" + messages, "POST /v1/chat/completions "},
      {"/v1/responses", R"({"model":"claude","input":"hi","store":false})", "POST /v1/messages "},
      {"/v1/responses", R"({"model":"flash","input":"hi","store":false})",
       "POST /v1beta/models/flash:generateContent "},
      {"/v1beta/models/claude:generateContent", contents, "POST /v1/messages "},
      {"/v1beta/models/gpt-4o:generateContent", contents, "POST /v1/chat/completions "},
      {"/v1/embeddings", R"({"model":"flash","input":"hi"})", "POST /v1beta/models/flash:batchEmbedContents "},
  };
  for (const auto& pair : kPairs) {
    INFO(pair.path << " " << pair.line);
    Harness one;
    one.AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"flash"});
    one.Send(Post(pair.path, pair.body));
    one.Ready();
    CHECK(one.upstream.substr(0, pair.line.size()) == pair.line);
  }
}

TEST_CASE("a provider that falls silent in a response that is being collected causes 504") {
  Harness h;
  h.Send(Post("/v1/chat/completions", kAsk));
  h.Ready();
  const std::string reply = Reply(200, kAnthropicAnswer);
  h.Respond(reply.substr(0, reply.size() - 1));
  h.AdvanceToDeadline();
  CHECK(h.client.starts_with("HTTP/1.1 504"));
  CHECK(Has(h.client, "x-should-retry: false"));
  CHECK(h.exchange->record().outcome == model::Outcome::kTimeout);
}

TEST_CASE("a compressed stream is translated event by event") {
  Harness h;
  h.Send(Post("/v1/chat/completions", kStreamedAsk));
  h.Ready();
  h.Respond(std::string(kGzipSseHead) + Chunk(testing::Gzip(AnthropicStart() + AnthropicEnd())) + "0\r\n\r\n");
  CHECK(Has(BodyOf(h.client), R"("content":"Hello")"));
  CHECK(BodyOf(h.client).ends_with("data: [DONE]\n\n"));
}

TEST_CASE("a compressed stream that fails before its first event can be followed by a plain one") {
  Harness h;
  h.Send(Post("/v1/chat/completions", kStreamedAsk));
  h.Ready();
  h.Respond(std::string(kGzipSseHead) + Chunk(testing::Gzip(AnthropicStart()).substr(0, 5)));
  REQUIRE(h.client.empty());
  h.UpstreamFails(UpstreamFailure::kReset);
  h.AdvanceToDeadline();
  h.Ready();
  h.Respond(std::string(kSseHead) + Chunk(AnthropicStart() + AnthropicEnd()) + "0\r\n\r\n");
  CHECK(Has(BodyOf(h.client), "Hello"));
  CHECK(h.exchange->record().outcome == model::Outcome::kSuccess);
}

}  // namespace aurora::exchange
