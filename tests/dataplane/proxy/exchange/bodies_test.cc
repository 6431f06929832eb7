// Large bodies: what is decided before they arrive, their memory, and their work on other threads. Also budgets that
// reject models without a price.
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "dataplane/proxy/admission/admission.h"
#include "tests/dataplane/proxy/admission/counters.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/gzip.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kChatPath = "/v1/chat/completions";
constexpr std::string_view kGzipped = "Content-Encoding: gzip\r\n";
constexpr int64_t kMiB = 1 << 20;

std::string ChatOf(size_t bytes, std::string_view model = "gpt-4o") {
  return R"({"model":")" + std::string(model) + R"(","messages":[{"role":"user","content":")" +
         std::string(bytes, 'x') + R"("}]})";
}

std::string HeadOf(const std::string& request) {
  return request.substr(0, request.find("\r\n\r\n") + 4);
}

struct Bounded : Harness {
  Bounded() {
    context.bodies = budget.get();
    context.options.offloads = true;
    on_drain = [this](const Outbox& box) {
      job = box.ask != nullptr ? box.ask->job : job;
      paused = (paused || box.pause_client) && !box.resume_client && !box.finished;
    };
  }
  ~Bounded() { exchange.reset(); }  // it refers to the budget

  // Two other requests of this key, or of two other keys.
  void Occupy(bool same_key, int64_t bytes) {
    uint16_t share = admission::ShareOf(crypto::Sha256Of("sk_aur_1"));
    for (int i = 0; i < 2; ++i) {
      others.emplace_back().Open(budget.get(), {same_key ? share : ++share});
      REQUIRE(others.back().Resize(static_cast<uint64_t>(bytes / 2)) == memory::Grant::kGranted);
    }
  }
  int RunJobs() {
    int count = 0;
    for (; job != nullptr; ++count) {
      std::exchange(job, nullptr)->Run();
      exchange->Replied(200, "", out);
      Drain();
    }
    return count;
  }
  void WaitForResponse() {
    while (client.empty()) {
      AdvanceToDeadline();
    }
  }

  std::unique_ptr<memory::BodyBudget> budget = std::make_unique<memory::BodyBudget>(20 * kMiB);
  std::deque<memory::BodyLease> others;
  std::shared_ptr<steps::Job> job;
  bool paused = false;
};

TEST_CASE("a body waits for memory before it is read, and gives it back when the response begins") {
  Bounded h;
  h.Occupy(true, 14 * kMiB);
  const std::string body = ChatOf(100'000);
  h.Send(HeadOf(Post(kChatPath, body, "Expect: 100-continue\r\n")));
  h.AdvanceToDeadline();
  CHECK(h.paused);
  CHECK(h.client.empty());
  CHECK(h.pool.bytes_in_use() <= 1024);
  h.others.clear();
  h.AdvanceToDeadline();
  CHECK_FALSE(h.paused);
  CHECK(h.TakeClient().starts_with("HTTP/1.1 100"));
  h.Send(body);
  CHECK(h.budget->used() >= 300'000);
  h.Ready();
  CHECK(BodyOf(h.upstream) == body);
  CHECK(h.budget->used() >= 100'000);
  h.Respond(std::string(kSseHead) + Chunk("data: x\n\n"));
  CHECK(h.budget->used() == 0);
}

TEST_CASE("a sent request counts once, and waits for the room for its copies before another attempt") {
  Bounded h;
  h.catalog->providers[0].resilience.max_retries = 1;
  h.Send(Post(kChatPath, ChatOf(400'000)));
  h.Ready();
  CHECK(h.budget->used() / 10'000 == 40);
  h.Occupy(false, 20 * kMiB - 500'000);
  h.Respond(Reply(503, "{}"));
  h.log.clear();
  for (const Instant end = h.context.now + Duration::Seconds(5); h.context.now < end;) {
    h.AdvanceToDeadline();
  }
  CHECK(h.log.empty());
  h.others.clear();
  h.AdvanceToDeadline();
  CHECK(h.log == "dial openai;");
  CHECK(h.budget->used() / 10'000 == 120);
}

TEST_CASE("after a brief wait a key over its share gets 429, and any key 503 if the process is full") {
  const std::string chunked =
      "POST /v1/chat/completions HTTP/1.1\r\nHost: g\r\nx-api-key: sk_aur_1\r\n"
      "Transfer-Encoding: chunked\r\n\r\n";
  for (const bool same_key : {true, false}) {
    for (const std::string& request :
         {HeadOf(Post(kChatPath, ChatOf(100'000))), Post(kChatPath, ChatOf(5000)), chunked + Chunk(ChatOf(5000)),
          Post(kChatPath, aurora::testing::Gzip(ChatOf(4 * kMiB)), kGzipped)}) {
      Bounded h;
      h.Occupy(same_key, (same_key ? 14 : 20) * kMiB);
      const Instant began = h.context.now;
      h.Send(request);
      h.RunJobs();
      h.WaitForResponse();
      CHECK(h.context.now - began == memory::BodyLease::kWaitMax);
      CHECK(h.client.starts_with(same_key ? "HTTP/1.1 429" : "HTTP/1.1 503"));
      CHECK(Has(h.client, same_key ? "body_memory_exceeded" : "gateway_busy"));
      CHECK(Has(h.client, "Retry-After: 1"));
      CHECK_FALSE(h.paused);
      CHECK(h.pool.bytes_in_use() < 100'000);
    }
  }
}

TEST_CASE("a small request is served although the budget is used up") {
  Bounded h;
  h.Occupy(false, 20 * kMiB);
  h.Send(Post(kChatPath, ChatOf(1000, "claude")));
  CHECK(h.log == "dial anthropic;");
}

TEST_CASE("a large body is decompressed, scanned and translated by jobs, with the same result as on the loop") {
  const std::string request = Post(kChatPath, aurora::testing::Gzip(ChatOf(2 * kMiB, "claude")), kGzipped);
  Bounded h;
  h.Send(request);
  CHECK(h.RunJobs() == 4);
  CHECK(h.budget->used() >= 6 * kMiB);
  Harness plain;
  plain.Send(request);
  for (Harness* one : {static_cast<Harness*>(&h), &plain}) {
    one->Ready();
    one->Respond(Reply(200, R"({"type":"message","content":[{"type":"text","text":"hi"}],"stop_reason":"end_turn"})"));
  }
  CHECK((h.upstream == plain.upstream));
  CHECK(h.client == plain.client);
}

TEST_CASE("the job that scans a large body finds the other models that it names") {
  Bounded h;
  h.key.denied_models = {"big"};
  h.context.snapshot = h.MakeSnapshot();
  h.Send(Post(kChatPath, R"({"models":["big"],)" + ChatOf(2 * kMiB).substr(1)));
  CHECK(h.RunJobs() == 1);
  CHECK(Has(h.client, "model_not_allowed"));
}

TEST_CASE("a body that decompresses beyond the limit takes no memory, and its job stops when it is cancelled") {
  for (const bool cancelled : {false, true}) {
    Bounded h;
    h.context.options.body_bytes_max = kMiB;
    h.Send(Post(kChatPath, aurora::testing::Gzip(ChatOf(2 * kMiB)), kGzipped));
    REQUIRE(h.job != nullptr);
    int looks = 0;
    h.job->cancelled = [&] { return ++looks > 0 && cancelled; };
    h.RunJobs();
    CHECK(h.client.starts_with("HTTP/1.1 413"));
    CHECK((looks == 1) == cancelled);
    CHECK(h.pool.bytes_in_use() < 100'000);
  }
}

TEST_CASE("a job that does not end in time makes the request fail") {
  Bounded h;
  h.Send(Post(kChatPath, ChatOf(2 * kMiB)));
  h.AdvanceToDeadline();
  CHECK(Has(h.client, "gateway_busy"));
  CHECK(h.log == "done;");
  std::exchange(h.job, nullptr)->Run();  // what it has borrowed is still there
}

TEST_CASE("a translation that grows and a response that is collected count as well") {
  std::string tools = R"({"model":"gpt-4o","max_tokens":1,"messages":[{"role":"user","content":"x"}],"tools":[{})";
  for (int i = 0; i < 1000; ++i) {
    tools += ",{}";
  }
  Bounded grows;
  grows.Occupy(false, 20 * kMiB - 50'000);
  grows.Send(Post("/v1/messages", tools + "]}"));
  CHECK(Has(grows.client, "HTTP/1.1 503"));

  Bounded h;
  h.Occupy(false, 19 * kMiB);
  h.Send(Post(kChatPath, ChatOf(10, "claude")));
  h.Ready();
  h.Respond(Reply(200, std::string(kMiB, ' ')), 65536);
  CHECK(Has(h.client, "gateway_busy"));
  CHECK(h.log == "dial anthropic;close;done;");
}

TEST_CASE("a response that is collected counts with its announced size from its first bytes on") {
  Bounded h;
  h.Occupy(false, 19 * kMiB);
  h.Send(Post(kChatPath, ChatOf(10, "claude")));
  h.Ready();
  h.Respond(Reply(200, std::string(kMiB, ' ')).substr(0, 1000));
  CHECK(Has(h.client, "gateway_busy"));
}

// The key has a budget, and only gpt-4o of "openai" has a price.
struct Budgeted : Harness {
  explicit Budgeted(int64_t max, bool reject_unpriced = false)
      : limit(counters.Limit(model::LimitUnit::kMicroUsd, max)) {
    limit.reject_unpriced = reject_unpriced;
    catalog->prices["openai/gpt-4o"].emplace_back().rates.input = 1'000'000;
    context.charges = counters.charges();
  }
  ~Budgeted() { exchange.reset(); }  // it refers to the counters

  // The status of this node's own response; 0: there is none yet.
  int Try(const std::string& request) {
    auto shared = std::make_shared<model::SharedLimits>();
    shared->by_path["/"] = {limit};
    shared->reject_unpriced = limit.reject_unpriced;
    auto snapshot = MakeSnapshot();
    snapshot->counts = true;
    snapshot->shared_limits = shared;
    context.snapshot = snapshot;
    Start();
    request_decoder.Reset();
    client.clear();
    log.clear();
    Send(request);
    return client.empty() ? 0 : exchange->record().status;
  }

  admission::Counters counters;
  model::CountedLimit limit;
};

TEST_CASE("a spent budget or a forbidden provider rejects a large body at its headers") {
  const std::string body = ChatOf(100'000);
  Budgeted h(0);
  for (const char* path : {"/v1/chat/completions", "/p/openai/v1/chat/completions", "/v1/batches", "/p/openai/x"}) {
    CAPTURE(path);
    CHECK(h.Try(HeadOf(Post(path, body))) == 429);
    CHECK(h.Try(HeadOf(Post(path, "small", kGzipped))) == 429);
  }
  CHECK(h.Try(HeadOf(Post("/v1/files", body))) == 0);
  CHECK(h.Try(HeadOf(Post("/p/openai/v1/files", body))) == 0);
  h.AddProvider("own", model::ProviderType::kOllama, model::Dialect::kOpenAi, "/v1", {"llama"});
  CHECK(h.Try(HeadOf(Post(kChatPath, body))) == 0);  // it may be for a model that costs nothing
  h.key.allowed_providers = {{"openai"}};
  CHECK(h.Try(HeadOf(Post(kChatPath, body))) == 429);
  CHECK(h.Try(HeadOf(Post("/p/anthropic/v1/files", body))) == 403);
}

TEST_CASE("a budget with reject_unpriced admits only requests whose every model has a price") {
  Budgeted h(1'000'000, true);
  h.AddProvider("own", model::ProviderType::kOllama, model::Dialect::kOpenAi, "/v1", {"llama"});
  h.AddProvider("art", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"painter"});
  const std::string pinned = "x-aurora-provider: openai\r\n";
  for (const auto& [path, body] : std::initializer_list<std::pair<const char*, const char*>>{
           {"/v1/chat/completions", R"({"model":"claude"})"},
           {"/v1/chat/completions", R"({"model":"gpt-4o","models":["other"]})"},
           {"/v1/images/generations", R"({"model":"painter"})"},
           {"/v1/images/generations", "{}"},
           {"/p/openai/v1/embeddings", R"({"model":"other"})"},
           {"/p/openai/v1/unknown", "{}"},
           {"/v1/batches", R"({"model":"gpt-4o","input_file_id":"f"})"}}) {
    CAPTURE(path, body);
    CHECK(h.Try(Post(path, body, pinned)) == 403);
    CHECK(Has(h.client, "model_not_priced"));
  }
  CHECK(h.Try(Post(kChatPath, ChatOf(1))) == 0);
  CHECK(h.Try(Post(kChatPath, ChatOf(1, "llama"))) == 0);
  CHECK(h.Try(Post("/v1/batches", R"({"requests":[{"params":{"model":"gpt-4o"}}]})", pinned)) == 0);
  CHECK(h.Try(Post("/v1/messages/count_tokens", ChatOf(1, "claude"))) == 0);
  CHECK(h.Try(Get("/v1/batches/b1")) == 0);
  h.limit.reject_unpriced = false;
  CHECK(h.Try(Post(kChatPath, ChatOf(1, "claude"))) == 0);
}

TEST_CASE("a budget with reject_unpriced skips a fallback without a price") {
  Budgeted h(1'000'000, true);
  h.catalog->providers[0].resilience.max_retries = 1;
  h.AddProvider("second", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  REQUIRE(h.Try(Post(kChatPath, ChatOf(1))) == 0);
  h.UpstreamFails(UpstreamFailure::kConnect);
  while (h.client.empty()) {
    h.AdvanceToDeadline();
  }
  CHECK_FALSE(Has(h.log, "dial second"));
}

TEST_CASE("a compressed response expands in portions, and only while its client takes them") {
  const bool stream = GENERATE(false, true);
  const std::string usage = R"("usage":{"prompt_tokens":3,"completion_tokens":5}})";
  const std::string chunk = R"({"choices":[{"delta":{"content":")" + std::string(3 * kMiB, 'x') + R"("}}],)" + usage;
  const std::string text = stream ? "data: " + chunk + "\n\ndata: [DONE]\n\n" : chunk;
  Bounded h;
  h.Send(Post(kChatPath, stream ? R"({"model":"gpt-4o","stream":true})" : ChatOf(1)));
  h.Ready();
  h.Respond(std::string("HTTP/1.1 200 OK\r\nContent-Type: ") + (stream ? "text/event-stream" : "application/json") +
            "\r\nContent-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n" + Chunk(aurora::testing::Gzip(text)));
  if (stream) {  // Its last event has arrived, although it is not decompressed yet.
    h.exchange->UpstreamFailed(UpstreamFailure::kReset, "", h.out);
  } else {
    h.Respond("0\r\n\r\n");
  }

  h.exchange->ClientBlocked(h.out);
  CHECK(h.exchange->NextDeadline() > h.context.now + Duration::Seconds(1));
  h.exchange->ClientDrained(h.out);
  h.Drain();
  for (size_t before = 0; !h.exchange->finished(); h.AdvanceToDeadline()) {
    CHECK(h.client.size() - std::exchange(before, h.client.size()) < 300'000);
  }
  CHECK((BodyOf(h.client) == text));
  CHECK(h.exchange->record().tokens.output == 5);
  CHECK(h.exchange->record().outcome == model::Outcome::kSuccess);
}

}  // namespace
}  // namespace aurora::exchange
