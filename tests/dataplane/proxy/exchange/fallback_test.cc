// What keeps a translated request with its provider, and what makes it leave.
#include <map>

#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kStreamed = R"({"model":"any","stream":true,"messages":[{"role":"user","content":"hi"}]})";
constexpr std::string_view kOverloaded =
    "event: error\ndata: {\"type\":\"error\",\"error\":{\"type\":\"overloaded_error\",\"message\":\"Busy\"}}\n\n";

// Claude first, then GPT.
void AddAlias(Harness& h) {
  h.catalog->aliases["any"] = {"any", {{"anthropic/claude", 1, 0}, {"openai/gpt-4o", 1, 1}}};
}

void AnswersAsGpt(Harness& h) {
  CHECK(h.TakeLog() == "close;dial openai;");
  CHECK(h.client.empty());
  h.Ready();
  const std::string events =
      "data: {\"choices\":[{\"index\":0,\"delta\":{\"content\":\"Hello\"}}]}\n\ndata: [DONE]\n\n";
  h.Respond(std::string(kSseHead) + Chunk(events) + "0\r\n\r\n");
  CHECK(BodyOf(h.client) == events);
  CHECK(h.finishes == 1);
  CHECK(h.exchange->record().attempts == 2);
  CHECK(h.exchange->record().outcome == model::Outcome::kSuccess);
  CHECK(h.exchange->record().error.view().starts_with("Failed before: anthropic/claude ("));
}

TEST_CASE("a stream that fails before its first event is answered by the next model") {
  Harness h;
  AddAlias(h);
  h.Send(Post("/v1/chat/completions", kStreamed));
  h.Ready();
  h.TakeLog();
  h.Respond(std::string(kSseHead));
  CHECK(h.client.empty());
  h.Respond(Chunk(kOverloaded));
  AnswersAsGpt(h);
}

TEST_CASE("so is one whose first token does not come in time, if requests may be sent twice") {
  for (const bool resend : {true, false}) {
    Harness h;
    AddAlias(h);
    h.catalog->providers[1].timeouts.first_byte = Duration::Seconds(3);
    h.catalog->providers[1].resilience.resend_unanswered = resend;
    h.Send(Post("/v1/chat/completions", kStreamed));
    h.Ready();
    h.TakeLog();
    h.Respond(std::string(kSseHead));
    h.Advance(Duration::Seconds(4));
    if (resend) {
      AnswersAsGpt(h);
    } else {
      CHECK(h.client.starts_with("HTTP/1.1 504 "));
    }
  }
}

TEST_CASE("with no other model the client gets the error as a status") {
  Harness h;
  h.catalog->providers[1].resilience.max_retries = 0;
  h.Send(
      Post("/v1/chat/completions", R"({"model":"claude","stream":true,"messages":[{"role":"user","content":"hi"}]})"));
  h.Ready();
  h.Respond(std::string(kSseHead) + Chunk(kOverloaded));
  CHECK(h.client.starts_with("HTTP/1.1 503 "));
  CHECK(Has(BodyOf(h.client), R"("message":"Busy")"));
  CHECK(h.finishes == 1);
}

TEST_CASE("after the first content no other model is asked") {
  Harness h;
  AddAlias(h);
  h.Send(Post("/v1/chat/completions", kStreamed));
  h.Ready();
  h.TakeLog();
  h.Respond(std::string(kSseHead) + Chunk("data: {\"type\":\"message_start\",\"message\":{}}\n\n") +
            Chunk(R"(data: {"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"Hi"}})"
                  "\n\n") +
            Chunk(kOverloaded));
  CHECK_FALSE(Has(h.log, "dial"));
  CHECK(Has(BodyOf(h.client), R"(data: {"error":{"message":"Busy")"));
}

TEST_CASE("a client is told when to come back, in whatever form its provider says it") {
  const std::tuple<std::string, std::string, std::string_view, std::string_view> cases[] = {
      {"gpt-4o", "x-ratelimit-remaining-tokens: 0\r\nx-ratelimit-reset-tokens: 6m0s\r\n", "{}", "Retry-After: 360\r\n"},
      {"gpt-4o",
       "x-ratelimit-remaining-tokens: 9\r\nx-ratelimit-reset-tokens: 6m0s\r\nx-ratelimit-reset-requests: 1ms\r\n", "{}",
       "Retry-After: 1\r\n"},
      {"flash", "", R"({"error":{"code":429,"status":"RESOURCE_EXHAUSTED","details":[{"retryDelay":"7s"}]}})",
       "Retry-After: 7\r\n"}};
  for (const auto& [model, headers, body, line] : cases) {
    INFO(line);
    Harness h;
    h.AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"flash"});
    for (model::Provider& provider : h.catalog->providers) {
      provider.resilience.max_retries = 0;
    }
    h.Send(Post("/v1/messages",
                R"({"model":")" + model + R"(","max_tokens":9,"messages":[{"role":"user","content":"hi"}]})"));
    h.Ready();
    h.Respond(Reply(429, body, headers));
    CHECK(h.client.starts_with("HTTP/1.1 429 "));
    CHECK(Has(h.client, line));
  }
}

TEST_CASE("the turns of a long conversation reach one credential, those of many reach all") {
  std::map<std::string, int> used;
  for (int conversation = 0; conversation < 40; ++conversation) {
    std::string kept;
    for (int turn = 0; turn < 3; ++turn) {
      Harness h;
      h.health = health::Health(Rng(static_cast<uint64_t>(conversation * 3 + turn)));
      for (int i = 1; i < 4; ++i) {
        model::Credential next = h.catalog->providers[0].credentials[0];
        next.id = "key" + std::to_string(i);
        next.slot = static_cast<model::Slot>(100 + i);
        next.header_lines = "Authorization: Bearer up-" + std::to_string(i) + "\r\n";
        h.catalog->providers[0].credentials.push_back(next);
      }
      std::string body = R"({"model":"gpt-4o","messages":[{"role":"user","content":")" + std::to_string(conversation) +
                         std::string(4000, 'x') + "\"}";
      for (int i = 0; i < turn; ++i) {
        body += R"(,{"role":"assistant","content":"Yes?"},{"role":"user","content":"Go"})";
      }
      h.Send(Post("/v1/chat/completions", body + "]}"));
      h.Ready();
      const size_t at = h.upstream.find("Bearer ");
      const std::string credential = h.upstream.substr(at, h.upstream.find('\r', at) - at);
      CHECK((turn == 0 || credential == kept));
      kept = credential;
    }
    ++used[kept];
  }
  CHECK(used.size() == 4);
}

TEST_CASE("a rejected credential gives way to the provider's other one, and is left alone afterwards") {
  Harness h;
  model::Credential spare = h.catalog->providers[0].credentials[0];
  spare.slot = 1;
  spare.header_lines = "Authorization: Bearer spare\r\n";
  h.catalog->providers[0].credentials.push_back(spare);
  const int status = GENERATE(401, 402);
  int rejected = 0;
  for (int i = 0; i < 30; ++i) {
    h.Start();
    h.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o"})"));
    h.Ready();
    if (!Has(h.upstream, "Bearer spare")) {
      ++rejected;
      h.Respond(Reply(status, "{}", "x-should-retry: false\r\n"));
      h.Ready();
    }
    h.Respond(Reply(200, "{}"));
    CHECK(h.exchange->record().status == 200);
  }
  CHECK(rejected == 1);
}

TEST_CASE("an account without credit or a failed model gives way to the next target, and is not asked again") {
  const int status = GENERATE(401, 402, 408, 424);
  Harness h;
  AddAlias(h);
  h.Send(Post("/v1/chat/completions", kStreamed));
  h.Ready();
  h.Respond(Reply(status, "{}"));
  CHECK(h.log == "dial anthropic;release;dial openai;");
  h.Ready();
  h.Respond(Reply(status, "{}"));
  CHECK(h.exchange->record().status == status);
  CHECK(h.exchange->record().attempts == 2);
}

TEST_CASE("a 401 on a path that the client chose says nothing about the credential") {
  Harness h;
  h.catalog->providers[0].credentials.push_back(h.catalog->providers[0].credentials[0]);
  h.catalog->providers[0].credentials[1].slot = 1;
  h.Send(Get("/p/openai/v1/anything"));
  h.Ready();
  h.Respond(Reply(401, "{}"));
  CHECK(h.log == "dial openai;release;done;");
}

TEST_CASE("a credential that failed at one provider does not count as tried at the next") {
  Harness h;
  h.catalog->aliases["any"] = {"any", {{"openai/gpt-4o", 1, 0}, {"second/gpt-4o", 1, 1}, {"third/gpt-4o", 1, 2}}};
  model::Credential spare = h.catalog->providers[0].credentials[0];
  spare.slot = 1;
  h.catalog->providers[0].credentials.push_back(spare);
  for (const std::string name : {"second", "third"}) {
    model::Provider& other = h.AddProvider(name, model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "", {"gpt-4o"});
    other.credentials.push_back(other.credentials[0]);
    ++other.credentials[1].slot;
  }
  for (model::Provider& provider : h.catalog->providers) {
    provider.resilience.max_retries = 9;
  }
  h.Send(Post("/v1/chat/completions", R"({"model":"any"})"));
  for (int i = 0; i < 4; ++i) {
    h.Ready();
    h.Respond(Reply(429, "{}"));
  }
  CHECK(h.log == "dial openai;release;dial openai;release;dial second;release;dial second;release;dial third;");
}

TEST_CASE("a missing route /responses is remembered for a while, and a missing object is not") {
  for (const bool route : {true, false}) {
    Harness h;
    const auto first_path = [&h] {
      h.Start();
      h.upstream.clear();
      h.Send(Post("/v1/responses", R"({"model":"gpt-4o","input":"hi"})"));
      h.Ready();
      return h.upstream.substr(0, h.upstream.find(" HTTP"));
    };
    CHECK(first_path() == "POST /v1/responses");
    h.Respond(Reply(404, route ? "" : R"({"error":{"message":"Vector store 'vs_1' not found."}})"));
    h.Ready();
    CHECK(Has(h.upstream, "POST /v1/chat/completions"));
    h.ClientLeaves();
    CHECK(first_path() == (route ? "POST /v1/chat/completions" : "POST /v1/responses"));
    h.ClientLeaves();
    h.Advance(health::Health::kNoResponsesLasts);
    CHECK(first_path() == "POST /v1/responses");
    h.ClientLeaves();
  }
}

TEST_CASE("a relayed stream whose request was adapted is metered, and lists what was dropped") {
  Harness h;
  h.catalog->models[0].capabilities = provider::CapabilitiesOf(provider::Type::kOpenAi, "gpt-5");
  h.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true,"stop":["x"],"messages":[]})"));
  h.Ready();
  CHECK(BodyOf(h.upstream) ==
        R"({"model":"gpt-4o","stream":true,"messages":[],"stream_options":{"include_usage":true}})");
  h.Respond(std::string(kSseHead) +
            Chunk("data: {\"choices\":[],\"usage\":{\"prompt_tokens\":7,\"completion_tokens\":3}}\n\n") +
            Chunk("data: [DONE]\n\n") + "0\r\n\r\n");
  CHECK(Has(h.client, "x-aurora-dropped: stop\r\n"));
  CHECK(BodyOf(h.client) == "data: [DONE]\n\n");
  CHECK(h.exchange->record().tokens.input == 7);
}

TEST_CASE("a model that fails every request does not use up the retry budget") {
  Harness h;
  AddAlias(h);
  for (int i = 0; i < 100; ++i) {
    h.Start();
    h.Send(Post("/v1/chat/completions", kStreamed));
    h.Ready();
    h.TakeLog();
    h.Respond(Reply(424, "{}"));
    REQUIRE(Has(h.TakeLog(), "dial openai;"));
    h.ClientLeaves();
  }
}

}  // namespace
}  // namespace aurora::exchange
