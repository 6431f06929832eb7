// Where a request goes after each class of failure, and what the targets of an alias add to it.
#include <string>

#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

using model::TargetRole;

constexpr std::string_view kTooLongBody = R"({"error":{"message":"Too long.","code":"context_length_exceeded"}})";
constexpr std::string_view kFilteredBody = R"({"error":{"message":"Filtered.","code":"content_filter"}})";
constexpr std::string_view kGoodBody = R"({"choices":[],"usage":{"prompt_tokens":3,"completion_tokens":4}})";

// The providers a, b, c and d speak OpenAI's protocol and have the model m.
class AliasRig : public Harness {
 public:
  explicit AliasRig(std::vector<model::AliasTarget> targets) {
    for (const char* name : {"a", "b", "c", "d"}) {
      AddProvider(name, model::ProviderType::kVllm, model::Dialect::kOpenAi, "/v1", {"m"});
    }
    catalog->aliases["any"] = {"any", std::move(targets)};
  }
  void Ask(std::string_view members = "") {
    Send(Post("/v1/chat/completions", R"({"model":"any","messages":[])" + std::string(members) + "}"));
  }
  // Returns what the exchange did up to the write of this attempt.
  std::string Attempt(std::string_view response, size_t piece = 0) {
    Ready();
    std::string before = TakeLog();
    Respond(response, piece);
    return before;
  }
};

std::vector<model::AliasTarget> TwoTargets() {
  return {{"a/m", 1, 0}, {"b/m", 1, 1}};
}

std::vector<model::AliasTarget> WithClassFallbacks() {
  return {{"a/m", 1, 0},
          {"b/m", 1, 1},
          {"c/m", 1, 0, TargetRole::kContextWindow},
          {"d/m", 1, 0, TargetRole::kContentPolicy}};
}

// The body that `target` receives.
std::string SentWithDefaults(std::string target, std::string_view path, std::string_view body,
                             model::TargetDefaults defaults = {"high", 500, ""}) {
  AliasRig h({{.model = std::move(target), .defaults = std::move(defaults)}});
  h.AddProvider("gemini", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"g"});
  h.AddProvider("cohere", model::ProviderType::kCohere, model::Dialect::kCohere, "", {"co"});
  h.AddProvider("bedrock", model::ProviderType::kBedrock, model::Dialect::kConverse, "", {"br"});
  h.Send(Post(path, body));
  h.Ready();
  std::string sent = BodyOf(h.upstream);
  CHECK(Has(h.upstream, "Content-Length: " + std::to_string(sent.size()) + "\r\n"));
  return sent;
}

}  // namespace

TEST_CASE("a relayed 200 whose body or first event is an error goes to the next target") {
  const std::string error = R"({"error":{"message":"Upstream failed","code":502}})";
  const std::string stream = std::string(kSseHead) + Chunk(": wait\n\n") + Chunk("data: " + error + "\n\n");
  for (const std::string& response : {Reply(200, error), stream}) {
    for (const size_t piece : {size_t{0}, size_t{1}}) {
      AliasRig h(TwoTargets());
      h.Ask();
      h.Attempt(response.substr(0, response.size() - (response == stream ? 2 : 0)), piece);  // up to the event's end
      CHECK(h.client.empty());
      CHECK(h.Attempt(Reply(200, kGoodBody, "x-own: 1\r\n"), piece) ==
            (response == stream ? "close;dial b;" : "release;dial b;"));
      CHECK(BodyOf(h.client) == kGoodBody);
      CHECK(Has(h.client, "x-own: 1\r\n"));
      CHECK(h.exchange->record().tokens.output == 4);
      CHECK(h.exchange->record().error.view() == "Failed before: a/m (server error)");
    }
  }
}

TEST_CASE("a stream with an alternative is forwarded from its first event on, byte for byte") {
  AliasRig h(TwoTargets());
  h.Ask(R"(,"stream":true)");
  const std::string start = ": wait\n\ndata: {\"choices\":[{\"delta\":{\"content\":\"hi\"}}]}\n\n";
  h.Attempt(std::string(kSseHead) + Chunk(start), 5);
  CHECK(BodyOf(h.client) == start + "<cut>");
  h.Respond(Chunk("data: {\"error\":{\"code\":502}}\n\n") + "0\r\n\r\n");
  CHECK(h.exchange->record().attempts == 1);
}

TEST_CASE("a client that leaves while the start of a response is held is charged for its prompt") {
  AliasRig h(TwoTargets());
  h.Ask(R"(,"stream":true)");
  h.Attempt(kSseHead);
  h.ClientLeaves();
  CHECK(h.log == "close;done;");
  CHECK(h.exchange->record().tokens.input > 0);
}

TEST_CASE("each class of failure leads to its own fallbacks") {
  for (const auto& [response, next] :
       {std::pair(Reply(400, kTooLongBody), "c"), {Reply(400, kFilteredBody), "d"}, {Reply(500, "{}"), "b"}}) {
    AliasRig h(WithClassFallbacks());
    h.Ask();
    h.Attempt(response);
    CHECK(h.Attempt(Reply(200, kGoodBody)) == "release;dial " + std::string(next) + ";");
    CHECK(BodyOf(h.client) == kGoodBody);
  }
}

TEST_CASE("without a fallback for its class, the client gets the provider's error") {
  for (const bool has_fallback : {false, true}) {
    AliasRig h(has_fallback ? WithClassFallbacks() : TwoTargets());
    h.Ask();
    h.Attempt(Reply(400, kTooLongBody));
    if (has_fallback) {
      h.Attempt(Reply(400, kTooLongBody));
    }
    CHECK(h.client.starts_with("HTTP/1.1 400 "));
    CHECK(BodyOf(h.client) == kTooLongBody);
  }
}

TEST_CASE("a fallback for a class needs no retries, and serves no other failure") {
  const std::vector<model::AliasTarget> targets = {{"a/m"}, {"c/m", 1, 0, TargetRole::kContextWindow}};
  AliasRig without_retries(targets);
  without_retries.catalog->providers[2].resilience.max_retries = 0;
  without_retries.Ask();
  without_retries.Attempt(Reply(400, kTooLongBody));
  CHECK(without_retries.log == "release;dial c;");

  AliasRig limited(targets);
  limited.health.CoolCredential(limited.catalog->providers[2].credentials[0].slot,
                                limited.context.now + Duration::Seconds(9));
  limited.Ask();
  CHECK(limited.Attempt(Reply(429, "{}")) == "dial a;");
  CHECK(limited.client.starts_with("HTTP/1.1 429 "));
}

TEST_CASE("a key that may not use a fallback never reaches it, and a fallback alone serves nobody") {
  for (const std::string allowed : {"a", "c"}) {
    AliasRig h(WithClassFallbacks());
    h.key.allowed_providers = {{allowed}};
    h.Ask();
    if (allowed == "a") {
      h.Attempt(Reply(400, kTooLongBody));
    }
    CHECK(h.client.starts_with(allowed == "a" ? "HTTP/1.1 400 " : "HTTP/1.1 403 "));
  }
}

TEST_CASE("encrypted reasoning of another account is sent to the next one, without a cooldown") {
  AliasRig h({{"a/m"}});
  model::Provider& provider = h.catalog->providers[2];
  provider.resilience.max_retries = 0;
  provider.credentials.push_back(provider.credentials[0]);
  provider.credentials[1].slot = 21;
  provider.credentials[1].header_lines = "Authorization: Bearer second\r\n";
  h.Send(Post("/v1/responses", R"({"model":"a/m","store":false,"input":[{"role":"user","content":"hi"},)"
                               R"({"type":"reasoning","encrypted_content":"gAAA"}]})"));
  h.Ready();
  const bool second_first = Has(h.upstream, "Bearer second");
  h.Respond(Reply(400, R"({"error":{"message":"Not verified.","code":"invalid_encrypted_content"}})"));
  h.Ready();
  CHECK(Has(h.upstream, second_first ? "Bearer up-a" : "Bearer second"));
  CHECK(h.health.CredentialReady(20, h.context.now));
  CHECK(h.health.CredentialReady(21, h.context.now));
}

TEST_CASE("a target's own timeout leads to the next target, also after headers and comments") {
  for (const std::string& sent : {std::string(), std::string(kSseHead) + Chunk(": wait\n\n")}) {
    AliasRig h({{.model = "a/m", .timeout = Duration::Seconds(2)}, {"b/m", 1, 1}});
    h.Ask(R"(,"stream":true)");
    h.Ready();
    h.TakeLog();
    h.Advance(Duration::Millis(1999));
    if (!sent.empty()) {
      h.Respond(sent);
    }
    CHECK(h.log.empty());
    h.Advance(Duration::Millis(1));
    CHECK(h.log == "close;dial b;");
  }
}

TEST_CASE("a target's defaults are written in each client's protocol") {
  CHECK(SentWithDefaults("a/m", "/v1/chat/completions", R"({"model":"any"})") ==
        R"({"reasoning_effort":"high","max_tokens":500,"model":"m"})");
  CHECK(SentWithDefaults("openai/gpt-4o", "/v1/chat/completions", R"({"model":"any"})") ==
        R"({"reasoning_effort":"high","max_completion_tokens":500,"model":"gpt-4o"})");
  CHECK(SentWithDefaults("a/m", "/v1/responses", R"({"model":"any","reasoning":{"summary":"auto"}})") ==
        R"({"max_output_tokens":500,"model":"m","reasoning":{"effort":"high","summary":"auto"}})");
  CHECK(SentWithDefaults("anthropic/claude", "/v1/messages", R"({"model":"any","max_tokens":9})") ==
        R"({"output_config":{"effort":"high"},"model":"claude","max_tokens":9})");
  CHECK(SentWithDefaults("gemini/g", "/v1beta/models/any:generateContent", R"({"generation_config":{}})") ==
        R"({"generation_config":{"thinkingConfig":{"thinkingBudget":4096},"maxOutputTokens":500}})");
  CHECK(SentWithDefaults("cohere/co", "/v2/chat", R"({"model":"any"})", {"none", 0, ""}) ==
        R"({"thinking":{"type":"disabled"},"model":"co"})");
  CHECK(SentWithDefaults("bedrock/br", "/model/any/converse", "{}", {"", 500, ""}) ==
        R"({"inferenceConfig":{"maxTokens":500}})");
}

TEST_CASE("the client's own parameters win over a target's defaults") {
  CHECK(SentWithDefaults("a/m", "/v1/chat/completions",
                         R"({"model":"any","max_completion_tokens":1,"reasoning_effort":"low","top_k":2})",
                         {"high", 500, R"({"top_k":9,"min_p":0.1})"}) ==
        R"({"min_p":0.1,"model":"m","max_completion_tokens":1,"reasoning_effort":"low","top_k":2})");
}

TEST_CASE("default parameters are translated, and extra_body is added afterwards") {
  const std::string sent = SentWithDefaults("anthropic/claude", "/v1/chat/completions",
                                            R"({"model":"any","messages":[{"role":"user","content":"hi"}]})",
                                            {"", 500, R"({"inference_geo":"us"})"});
  CHECK(Has(sent, R"("max_tokens":500)"));
  CHECK(sent.starts_with(R"({"inference_geo":"us",)"));
}

}  // namespace aurora::exchange
