// Every route of the table against the limits and the model rules, directly and through /p/.
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "dataplane/http/routes/cloud_modes.h"
#include "shared/crypto/encoding.h"
#include "tests/dataplane/proxy/admission/counters.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/gzip.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

using model::LimitUnit;

// A provider for each protocol, each with a model of its own name that costs a micro-USD a token.
struct Gateway : Harness {
  Gateway() {
    AddProvider("gemini", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"gemini"});
    AddProvider("bedrock", model::ProviderType::kBedrock, model::Dialect::kConverse, "", {"bedrock"});
    AddProvider("cohere", model::ProviderType::kCohere, model::Dialect::kCohere, "", {"cohere"});
    model::Price price;
    price.rates.input = price.rates.output = 1'000'000;
    for (const model::Model& listed : catalog->models) {
      catalog->prices[catalog->providers[listed.provider_index].name + "/" + listed.id] = {price};
    }
    context.charges = counters.charges();
  }
  ~Gateway() { exchange.reset(); }  // it refers to the counters

  void Limit(LimitUnit unit, int64_t max) {
    key.counted = {counters.Limit(unit, max)};
    auto snapshot = MakeSnapshot();
    snapshot->counts = true;
    context.snapshot = snapshot;
  }
  // The status of this node's own response, or 0 if the request goes to a provider.
  int Try(const std::string& request) {
    Start();
    request_decoder.Reset();
    client.clear();
    log.clear();
    Send(request);
    return Has(log, "dial") ? 0 : exchange->record().status;
  }
  void Spend(int tokens) {
    REQUIRE(Try(Post("/v1/chat/completions", R"({"model":"gpt-4o"})")) == 0);
    Ready();
    Respond(Reply(200, R"({"usage":{"prompt_tokens":)" + std::to_string(tokens) + "}}"));
  }
  const model::UsageRecord& record() const { return exchange->record(); }

  admission::Counters counters;
};

struct Example {
  const routes::RouteInfo* route;
  std::string path;
  std::string body;

  // `members` are added to the body, and end with a comma.
  std::string Request(const std::string& members = "") const {
    const std::string json = "{" + members + body.substr(1);
    const bool wraps = route->suffix == "/count-tokens";
    return Post(path, wraps ? R"({"input":{"invokeModel":{"body":")" + crypto::Base64Encode(json) + R"("}}})" : json);
  }
};

std::vector<Example> AllExamples() {
  const std::map<model::Dialect, std::pair<std::string, std::string>> targets = {
      {model::Dialect::kChat, {"openai", "gpt-4o"}},        {model::Dialect::kResponses, {"openai", "gpt-4o"}},
      {model::Dialect::kMessages, {"anthropic", "claude"}}, {model::Dialect::kGemini, {"gemini", "gemini"}},
      {model::Dialect::kConverse, {"bedrock", "bedrock"}},  {model::Dialect::kCohere, {"cohere", "cohere"}}};
  std::vector<Example> all;
  for (const std::span<const routes::RouteInfo> table : {routes::kFixedRoutes, routes::kModelRoutes}) {
    for (const routes::RouteInfo& route : table) {
      if (route.model_in == routes::ModelIn::kNowhere) {
        continue;
      }
      const auto& [provider, name] = targets.at(route.dialect);
      std::string path(route.path.substr(0, route.path.find('{')));
      if (route.handling == routes::Handling::kPassthrough) {
        path += provider + "/v1/unknown";
      } else if (route.matching != routes::Matching::kWhole && path.ends_with('/')) {
        path += name + std::string(route.suffix);
      }
      if (routes::IsCloudMode(route)) {  // Through /p/, its path counts as an unknown one.
        all.push_back({&route, path, R"({"model":")" + name + R"(","messages":[]})"});
        continue;
      }
      const std::string body = R"({"model":")" + name + R"(","input":"hi"})";
      all.push_back({&route, path, body});
      if (route.handling != routes::Handling::kPassthrough) {
        all.push_back({&route, std::string("/p/").append(provider).append(path), body});
      }
    }
  }
  return all;
}

// The routes that cost nothing, written out so that a change of the table has to be made twice.
bool IsFree(const Example& example) {
  const std::string_view path = example.route->path;
  if (example.path.ends_with("/count-tokens") || example.path.ends_with("/count-tokens:rawPredict")) {
    return true;
  }
  if (path == "/v1beta/files" || path == "/upload/v1beta/files" || path == "/download/v1beta/files/") {
    return true;
  }
  return path == "/v1/messages/count_tokens" || path == "/v1/responses/input_tokens" || path == "/v1/files" ||
         path == "/v1/uploads" || path == "/v1/conversations" || example.route->suffix == ":countTokens";
}

TEST_CASE("a spent budget or token limit stops every route that can cost") {
  for (const LimitUnit unit : {LimitUnit::kMicroUsd, LimitUnit::kTokens}) {
    for (const int spent : {10'000, 9'990}) {  // the second leaves too little for a chat request
      Gateway gateway;
      gateway.Limit(unit, 10'000);
      gateway.Spend(spent);
      REQUIRE(gateway.Try(Post("/v1/chat/completions", R"({"model":"gpt-4o"})")) == 429);
      for (const Example& example : AllExamples()) {
        CAPTURE(example.path, unit, spent);
        CHECK(gateway.Try(example.Request()) == (IsFree(example) ? 0 : 429));
      }
      CHECK(gateway.Try(Post("/v1/videos", R"({"prompt":"no model, so no price"})")) == 429);
      CHECK(gateway.Try(Get("/p/openai/v1/unknown")) == 429);
      CHECK(gateway.Try(Get("/v1/batches/b1")) == 0);
      CHECK(gateway.Try(Post("/v1/batches/b1/cancel", "")) == 0);
      CHECK(gateway.Try(Get("/p/openai/v1/models")) == 0);
    }
  }
}

TEST_CASE("every route is served while the budget lasts, and stopped by a limit on requests") {
  for (const Example& example : AllExamples()) {
    CAPTURE(example.path);
    Gateway budgeted;
    budgeted.Limit(LimitUnit::kMicroUsd, 10'000);
    CHECK(budgeted.Try(example.Request()) == 0);
    Gateway limited;
    limited.Limit(LimitUnit::kRequests, 1);
    limited.Spend(1);
    CHECK(limited.Try(example.Request()) == 429);
  }
}

TEST_CASE("a forbidden model is rejected on every route, wherever the request names it") {
  for (const Example& example : AllExamples()) {
    Gateway gateway;
    gateway.key.denied_models = {"big"};
    const auto with = [&](const std::string& member) { return gateway.Try(example.Request(member + ",")); };
    for (const char* member :
         {R"("models":["gpt-4o","big"])", R"("tools":[{"type":"advisor","model":"big"}])",
          R"("fallbacks":[{"model":"big"}])", R"("fallbacks":["big"])", R"("requests":[{"params":{"model":"big"}}])",
          R"("mod\u0065ls":["b\u0069g"])", R"("input_file_id":"file-1")",
          R"("items":[{"type":"additional_tools","tools":[{"model":"big"}]}])", R"("moderation":{"model":"big"})",
          R"("method":{"reinforcement":{"grader":{"model":"big"}}})", R"("tools":[{"parameters":{"model":"big"}}])",
          R"("plugins":[{"analysis_models":["big"]}])", R"("modelId":"big")",
          R"("requests":[{"model":"models/big"}])"}) {
      CAPTURE(example.path, member);
      CHECK(with(member) == 403);
    }
    CAPTURE(example.path);
    CHECK(with(R"("models":["small"],"metadata":{"model":"big"},"tools":[{"input_schema":{"model":"big"}}])") == 0);
  }
}

TEST_CASE("a model in the tools of an input item is checked, and one in the user's data is not") {
  Gateway gateway;
  gateway.key.denied_models = {"big"};
  const auto with = [&](const std::string& member) {
    return gateway.Try(Post("/v1/responses", R"({"model":"gpt-4o",)" + member + "}"));
  };
  CHECK(with(R"("input":[{"type":"additional_tools","tools":[{"model":"big"}]}])") == 403);
  CHECK(with(R"("input":[{"role":"assistant","model":"big","content":[{"model":"big"}]}])") == 0);
  CHECK(with(R"("tools":[{"parameters":{"properties":{"car":{"default":{"model":"big"}}}}}])") == 0);
  CHECK(with(R"("models":[],"x":)" + std::string(250, '[') + std::string(250, ']')) == 400);
  CHECK(Has(gateway.client, "json_too_deep"));
  std::string many;
  for (int i = 0; i < 256; ++i) {
    many += "\"m" + std::to_string(i) + "\",";
  }
  CHECK(with(R"("models":[)" + many + R"("m0"])") == 0);
  CHECK(with(R"("models":[)" + many + R"("one more"])") == 403);
}

TEST_CASE("through /p/ the spelling of a model or a path changes no rule") {
  Gateway denied;
  denied.key.denied_models = {"gpt-4o", "big"};
  CHECK(denied.Try(Post("/p/openai/v1/chat/completions", R"({"model":"GPT-4o"})")) == 403);
  CHECK(denied.Try(Post("/p/openai/v1/chat/completions", R"({"model":"m","models":["GPT-4o"]})")) == 403);
  for (const char* path : {"/p/bedrock//model/big/invoke", "/p/openai/Deployments/big/x", "/p/openai/%6dodels/big:x"}) {
    CAPTURE(path);
    CHECK(denied.Try(Post(path, R"({"model":"m"})")) == 403);
  }
  for (const char* path : {"/v1/chat/completions", "/v1beta/openai/chat/completions", "/v1/chat/%63ompletions"}) {
    CAPTURE(path);
    Gateway gateway;
    REQUIRE(gateway.Try(Post(std::string("/p/openai") + path, R"({"model":"GPT-4o","stream":true})")) == 0);
    gateway.Ready();
    CHECK(Has(gateway.upstream, R"("include_usage":true},"model":"GPT-4o")"));
    gateway.Respond(Reply(200, R"({"usage":{"prompt_tokens":3}})"));
    CHECK(gateway.record().cost_nano_usd == 3000);
  }
}

TEST_CASE("a stream without usage on an unknown path, and a response that is too large, are estimated") {
  Gateway gateway;
  gateway.Limit(LimitUnit::kTokens, 10'000);
  REQUIRE(gateway.Try(Post("/p/openai/unknown", R"({"model":"gpt-4o"})")) == 0);
  gateway.Ready();
  gateway.Respond(std::string(kSseHead) + Chunk("data: {\"text\":\"wordword\"}\n\n") + "0\r\n\r\n");
  CHECK(gateway.record().tokens.output == 2);

  gateway.context.options.body_bytes_max = 1000;
  REQUIRE(gateway.Try(
              Post("/v1/chat/completions", R"({"model":"claude","messages":[{"role":"user","content":"hi"}]})")) == 0);
  gateway.Ready();
  gateway.Respond(Reply(200, std::string(2000, ' ')));
  CHECK(gateway.record().status == 502);
  CHECK(gateway.record().tokens.input > 0);
}

TEST_CASE("a key with allowed_models may make calls that run no model") {
  Gateway gateway;
  gateway.key.allowed_models = {{"gpt-4o", "gemini"}};
  CHECK(gateway.Try(Get("/v1/responses/resp_1")) == 0);
  CHECK(gateway.Try(Get("/p/openai/v1/responses/resp_1")) == 0);
  std::string upload = Post("/v1/files", "--b\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\nx\r\n--b--\r\n");
  upload.replace(upload.find("application/json"), 16, "multipart/form-data; boundary=b");
  CHECK(gateway.Try(upload) == 0);
  CHECK(gateway.Try(Post("/v1/responses/resp_1/cancel", "")) == 0);
  CHECK(gateway.Try(Post("/v1/conversations", R"({"model":"big","model":"big"})")) == 403);
  CHECK(gateway.Try(Post("/v1/batches/b1/cancel", "")) == 0);
  CHECK(gateway.Try(Post("/v1beta/models/gemini:batchEmbedContents", R"({"requests":[{"model":"models/gemini"}]})")) ==
        0);
  for (const char* path : {"/v1/threads", "/v1/threads/t1/messages", "/v1/fine_tuning/jobs/j1/pause",
                           "/v1/chat/completions/chatcmpl-1", "/p/gemini/upload/v1beta/files"}) {
    CAPTURE(path);
    CHECK(gateway.Try(Post(path, "{}")) == 0);
  }
  CHECK(gateway.Try(Post("/v1/threads/runs", "{}")) == 403);
  CHECK(gateway.Try(Post("/v1/videos", "{}")) == 403);
  CHECK(gateway.Try(Post("/v1/threads/t1/runs", "{}")) == 403);
  CHECK(gateway.Try(Post("/p/openai/v1/unknown", "{}")) == 403);
  CHECK(gateway.Try(Post("/p/bedrock/model/big/converse", R"({"model":"gpt-4o"})")) == 403);
  CHECK(gateway.Try(Post("/p/bedrock/model/big/invoke", R"({"model":"gpt-4o"})")) == 403);
}

TEST_CASE("a path that a provider may read as one that generates is neither free nor without a model") {
  for (const char* path : {"/v1/responses/", "/p/openai/v1/responses/", "/v1/chat/completions//",
                           "/v1/responses/compact/", "/v1/responses//compact", "/v1/responses/%63ompact"}) {
    CAPTURE(path);
    Gateway spent;
    spent.Limit(LimitUnit::kMicroUsd, 1000);
    spent.Spend(1000);
    CHECK(spent.Try(Post(path, R"({"model":"gpt-4o"})")) == 429);
    Gateway restricted;
    restricted.key.allowed_models = {{"gpt-4o"}};
    for (const char* body : {R"({"model":"big","model":"big"})", R"({"model":"big","stream":0})", "{}"}) {
      CHECK(restricted.Try(Post(path, body)) == 403);
    }
  }
}

TEST_CASE("usage that a free route reports is charged") {
  Gateway gateway;
  gateway.Limit(LimitUnit::kTokens, 10'000);
  REQUIRE(gateway.Try(Post("/p/gemini/v1beta/models/gemini:countTokens", "{}")) == 0);
  gateway.Ready();
  gateway.Respond(Reply(200, R"({"usageMetadata":{"promptTokenCount":30,"candidatesTokenCount":20}})"));
  CHECK(gateway.counters.Spent() == 50);
}

TEST_CASE("only the protocol's own limit on output caps the estimate of a cancelled stream") {
  struct Case {
    std::string path, member;
    int64_t output;
  };
  for (const Case& one : std::vector<Case>{{"/v1/chat/completions", "max_tokens", 1},
                                           {"/v1/chat/completions", "max_completion_tokens", 1},
                                           {"/v1/chat/completions", "max_output_tokens", 2},
                                           {"/v1/responses", "max_output_tokens", 1},
                                           {"/v1/responses", "max_tokens", 2},
                                           {"/p/openai/v1beta/models/m:streamGenerateContent", "max_tokens", 2}}) {
    CAPTURE(one.path, one.member);
    Gateway gateway;
    REQUIRE(gateway.Try(Post(one.path, R"({"model":"gpt-4o","stream":true,")" + one.member + R"(":1})")) == 0);
    gateway.Ready();
    gateway.Respond(std::string(kSseHead) + Chunk("data: {\"delta\":\"wordword\"}\n\n"));
    gateway.ClientLeaves();
    CHECK(gateway.record().tokens.output == one.output);
  }
}

TEST_CASE("the cap on an estimate covers all choices, and is read from the settings of Gemini and Converse") {
  const std::string google = "/p/openai/v1beta/models/m:streamGenerateContent";
  const std::string schema = R"("responseSchema":{"description":")" + std::string(9000, 'x') + R"("},)";
  const std::vector<std::tuple<std::string, std::string, int64_t>> cases = {
      {"/v1/chat/completions", R"("max_tokens":2,"n":3)", 6},
      {"/v1/completions", R"("max_tokens":2,"prompt":["a","b"])", 10},
      {google, R"("generationConfig":{"maxOutputTokens":2})", 2},
      {google, R"("generationConfig":{)" + schema + R"("maxOutputTokens":2})", 2},
      {google, R"("generation_config":{"candidate_count":2,"max_output_tokens":2})", 4},
      {"/p/openai/model/m/converse-stream", R"("inferenceConfig":{"maxTokens":3})", 3},
      {"/v1/chat/completions", R"("inferenceConfig":{"maxTokens":3})", 10}};
  for (const auto& [path, members, output] : cases) {
    CAPTURE(path, members.substr(0, 80));
    Gateway gateway;
    REQUIRE(gateway.Try(Post(path, R"({"model":"gpt-4o","stream":true,)" + members + "}")) == 0);
    gateway.Ready();
    gateway.Respond(std::string(kSseHead) + Chunk("data: {\"delta\":\"" + std::string(40, 'w') + "\"}\n\n"));
    gateway.ClientLeaves();
    CHECK(gateway.record().tokens.output == output);
  }
}

TEST_CASE("a photo is estimated as an image, and base64 in a text as text") {
  const std::string base64(1'000'000, 'A');
  Gateway gateway;
  gateway.Limit(LimitUnit::kTokens, 50'000);
  for (const std::string& part :
       {R"({"image_url":{"url":"data:image/png;base64,)" + base64 + "\"}}",
        R"({"source": {"data": ")" + base64 + "\"}}", R"({"result":"iVBOR)" + base64 + "\"}"}) {
    CHECK(gateway.Try(Post("/v1/chat/completions", R"({"model":"gpt-4o","messages":[)" + part + "]}")) == 0);
  }
  CHECK(gateway.Try(Post("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"content":")" + base64 + "\"}]}")) ==
        429);
}

TEST_CASE("a key over its limit is rejected before its body is decompressed") {
  for (const LimitUnit unit : {LimitUnit::kRequests, LimitUnit::kTokens}) {
    Gateway gateway;
    gateway.Limit(unit, unit == LimitUnit::kRequests ? 1 : 1000);
    gateway.Spend(1000);
    CHECK(gateway.Try(Post("/v1/chat/completions", "not gzip", "Content-Encoding: gzip\r\n")) == 429);
    CHECK(gateway.record().request_bytes == 0);
    CHECK(gateway.record().limited == model::Limited::kLimit);
  }
  Gateway fresh;
  fresh.Limit(LimitUnit::kRequests, 1);
  CHECK(fresh.Try(Post("/v1/chat/completions", testing::Gzip(R"({"model":"gpt-4o"})"), "Content-Encoding: gzip\r\n")) ==
        0);
}

struct StreamCase {
  std::string path, model, event;  // the event has one token of text
};

TEST_CASE("a stream that the client leaves is charged for the text that passed, in the log and in the budget") {
  const std::string chat = R"({"id":"chatcmpl-123","choices":[{"index":0,"delta":{"content":"word"}}]})";
  const std::vector<StreamCase> cases = {
      {"/v1/chat/completions", "gpt-4o", chat},
      {"/v1/messages", "gpt-4o", chat},
      {"/p/openai/v1/chat/completions", "gpt-4o", chat},
      {"/v1/responses", "gpt-4o", R"({"type":"response.output_text.delta","item_id":"msg_1","delta":"word"})"},
      {"/v1/messages", "claude", R"({"type":"content_block_delta","delta":{"type":"text_delta","text":"word"}})"},
      {"/v1beta/models/gemini:streamGenerateContent?alt=sse", "gemini",
       R"({"candidates": [{"content": {"parts": [{"text": "word"}],"role": "model"}}]})"},
      {"/v2/chat", "cohere", R"({"type":"content-delta","delta":{"message":{"content":{"text":"word"}}}})"}};
  for (const StreamCase& stream : cases) {
    CAPTURE(stream.path, stream.model);
    Gateway gateway;
    gateway.Limit(LimitUnit::kMicroUsd, 1'000'000);
    const std::string body = R"({"model":")" + stream.model +
                             R"(","stream":true,"max_tokens":5000,"messages":[{"role":"user","content":"hi"}]})";
    REQUIRE(gateway.Try(Post(stream.path, body)) == 0);
    gateway.Ready();
    gateway.Respond(kSseHead);
    for (int i = 0; i < 200; ++i) {
      std::string events;
      for (int j = 0; j < 10; ++j) {
        events += "data: " + stream.event + "\n\n";
      }
      gateway.Respond(Chunk(events));
      gateway.context.now = gateway.context.now + Duration::Millis(100);
    }
    gateway.ClientLeaves();
    CHECK(gateway.record().tokens.output == 2000);
    CHECK(gateway.record().tokens.input == static_cast<int64_t>(body.size() / 4));
    CHECK(gateway.record().unread);
    CHECK(gateway.counters.Spent() * 1000 == gateway.record().cost_nano_usd);
    CHECK(gateway.record().cost_nano_usd > 2'000'000);
  }
}

TEST_CASE("a client that leaves pays the prompt once it was sent, and exactly the usage once that was reported") {
  const std::string request = Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true,"user":"12345678"})");
  for (const int stage : {0, 1, 2}) {
    Gateway gateway;
    gateway.Limit(LimitUnit::kMicroUsd, 10'000);
    REQUIRE(gateway.Try(request) == 0);
    if (stage > 0) {
      gateway.Ready();
    }
    if (stage > 1) {
      gateway.Respond(std::string(kSseHead) +
                      Chunk("data: {\"choices\":[{\"delta\":{\"content\":\"a long text of few tokens\"}}]}\n\n"
                            "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":3,\"completion_tokens\":2}}\n\n"));
    }
    gateway.ClientLeaves();
    CHECK(gateway.counters.Spent() == std::array{0, 12, 5}[static_cast<size_t>(stage)]);
    CHECK(gateway.counters.Spent() * 1000 == gateway.record().cost_nano_usd);
    CHECK(gateway.record().unread == (stage == 1));
  }
}

TEST_CASE("reading a stored object does not count its usage again") {
  for (const char* path : {"/v1/responses/resp_1", "/p/openai/v1/responses/resp_1", "/v1/chat/completions/c1"}) {
    Gateway gateway;
    gateway.Limit(LimitUnit::kTokens, 10'000);
    REQUIRE(gateway.Try(Get(path)) == 0);
    gateway.Ready();
    gateway.Respond(Reply(200, R"({"usage":{"input_tokens":30,"output_tokens":20}})"));
    CHECK(gateway.record().tokens.input + gateway.record().tokens.output == 0);
    CHECK(gateway.counters.Spent() == 0);
  }
}

TEST_CASE("a chat stream and Converse are metered through /p/") {
  Gateway gateway;
  REQUIRE(gateway.Try(Post("/p/openai/v1/chat/completions", R"({"model":"gpt-4o","stream":true})")) == 0);
  gateway.Ready();
  CHECK(Has(gateway.upstream, R"("stream_options":{"include_usage":true})"));
  gateway.Respond(std::string(kSseHead) +
                  Chunk("data: {\"choices\":[],\"usage\":{\"prompt_tokens\":3,\"completion_tokens\":2}}\n\n") +
                  "0\r\n\r\n");
  CHECK_FALSE(Has(gateway.client, "usage"));
  CHECK(gateway.record().cost_nano_usd == 5000);

  REQUIRE(gateway.Try(Post("/p/bedrock/model/bedrock/converse", "{}")) == 0);
  gateway.Ready();
  gateway.Respond(Reply(200, R"({"usage":{"inputTokens":4,"outputTokens":3}})"));
  CHECK(gateway.record().cost_nano_usd == 7000);
}

}  // namespace
}  // namespace aurora::exchange
