// What a request takes of limits and budgets: reservations, model budgets, prices, and the estimates of jobs.
#include <string>

#include "tests/dataplane/proxy/exchange/rig.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr char kNoBudget[] = "429 insufficient_quota";

// A body of this size is checked against the limits at its headers.
std::string Large(const std::string& model) {
  return Chat(model, R"("a":")" + std::string(70'000, 'a') + "\",");
}

TEST_CASE("a request holds one reservation through all its attempts, and is charged for each that was billed") {
  Rig rig;
  const model::CountedLimit requests = rig.MakeLimit(model::LimitUnit::kRequests, 10);
  const model::CountedLimit running = rig.MakeLimit(model::LimitUnit::kRunning, 1);
  rig.key.counted = {requests, running};
  const model::CountedLimit budget = rig.AddBudget(10'000);
  rig.primary().timeout = Duration::Seconds(1);
  rig.SetPrice("east/small", 2);

  REQUIRE(rig.Try(Chat("chat")) == "east");
  CHECK(rig.Spent(budget) > 1000);
  rig.Ready();
  REQUIRE(rig.Wait(Duration::Seconds(1)) == "west");
  CHECK(rig.Spent(running) == 1);
  REQUIRE(rig.Serve(200, kUsage) == "200");

  REQUIRE(rig.earlier_rows.size() == 1);
  const model::UsageRecord& abandoned = rig.earlier_rows[0];
  CHECK((abandoned.metered && abandoned.outcome == model::Outcome::kServerError && abandoned.tokens.input > 0));
  CHECK(abandoned.cost_nano_usd == 2000 * abandoned.tokens.input);
  CHECK(rig.Spent(budget) == 40 + 2 * abandoned.tokens.input);
  CHECK((rig.Spent(requests) == 1 && rig.Spent(running) == 0));
  CHECK(Has(rig.client, "x-ratelimit-remaining-requests: 9\r\n"));
}

TEST_CASE("a request over a limit runs no filter, and one that a filter blocks takes nothing") {
  Rig rig;
  rig.key.counted = {rig.MakeLimit(model::LimitUnit::kRequests, 1)};
  rig.workflows[""].filter = AskServer;
  REQUIRE(rig.Try(Chat("chat")) == "waits");
  CHECK(rig.ReplyToFilter(500) == "503 guardrail_unavailable");
  REQUIRE(rig.Try(Chat("chat")) == "waits");
  REQUIRE(rig.ReplyToFilter(200) == "east");
  rig.Serve(200, kUsage);

  for (const std::string& request : {Chat("chat"), Large("chat")}) {
    CHECK(rig.Try(request) == "429 rate_limit_exceeded");
    CHECK((Has(rig.client, "x-ratelimit-remaining-requests: 0\r\n") && Has(rig.client, "Retry-After")));
    CHECK(rig.record().limited == model::Limited::kLimit);
  }
  CHECK(rig.workflows[""].runs == 2);
}

TEST_CASE("a request is sent only once the other nodes or its hub have granted its reservation") {
  Rig rig;
  rig.key.counted = {rig.MakeLimit(model::LimitUnit::kRequests, 10)};
  SECTION("the other nodes") {
    rig.counts_are_confirmed = false;
    REQUIRE(rig.Try(Chat("chat")) == "waits");
    CHECK(rig.Wait(Duration::Millis(100)).starts_with("429"));
    CHECK(rig.record().limited == model::Limited::kUnconfirmed);
    REQUIRE(rig.Try(Chat("chat")) == "waits");
    rig.counts_are_confirmed = true;
    CHECK(rig.Wait(Duration::Millis(3)) == "east");
  }
  SECTION("the hub") {
    rig.BecomeLeaf();
    REQUIRE(rig.Try(Chat("chat")) == "waits");
    rig.GrantAtHub();
    CHECK(rig.Fate() == "east");
  }
  SECTION("a key that reads its limits waits for the hub too") {
    rig.BecomeLeaf();
    REQUIRE(rig.Try(Get("/v1/key")) == "waits");
    rig.GrantAtHub();
    CHECK(rig.Fate() == "200");
    CHECK(Has(rig.client, R"("remaining":5)"));
  }
}

TEST_CASE("a running stream raises its reservation to what it has produced") {
  Rig rig;
  rig.key.counted = {rig.MakeLimit(model::LimitUnit::kTokens, 100'000)};
  rig.Try(Chat("chat", R"("stream":true,)"));
  rig.BeginStream();
  rig.Wait(Duration::Seconds(2));
  rig.Respond(Chunk(R"(data: {"choices":[{"delta":{"content":")" + std::string(8000, 'a') + "\"}}]}\n\n"));
  CHECK(rig.Spent(rig.key.counted[0]) >= 2000);
}

TEST_CASE("a spent budget lets through only what is known to be free, also if the body is large") {
  Rig rig;
  rig.AddBudget(0);
  CHECK(rig.Try(Chat("chat")) == kNoBudget);
  CHECK(rig.record().limited == model::Limited::kBudget);
  CHECK(rig.Try(Chat("east/new")) == kNoBudget);
  CHECK(rig.Try(Large("chat")) == kNoBudget);
  CHECK(rig.record().request_bytes == 0);

  SECTION("a model with a price of 0") {
    rig.SetPrice("east/small", 0);
  }
  SECTION("a self-hosted model") {
    rig.catalog->prices.erase("east/small");
    rig.provider("east").hosting = model::Hosting::kOwn;
  }
  CHECK(rig.Try(Chat("east/small")) == "east");
  CHECK(rig.Try(Large("east/small")) == "east");
  REQUIRE(rig.Try(Chat("chat")) == "east");
  CHECK(rig.Serve(500) != "west");
}

TEST_CASE("a free first target reserves the price of the fallback that may serve in its place") {
  Rig rig;
  const model::CountedLimit budget = rig.AddBudget(100'000);
  rig.SetPrice("east/small", 0);
  REQUIRE(rig.Try(Chat("chat")) == "east");
  CHECK(rig.Spent(budget) >= 500);
}

TEST_CASE("budgets are off only if the workflows of all targets switch them off, and rate limits never are") {
  Rig rig;
  rig.AddBudget(0, /*reject_unpriced=*/true);
  rig.key.counted = {rig.MakeLimit(model::LimitUnit::kRequests, 3)};
  rig.workflows["east"].features.budget = false;
  CHECK(rig.Try(Chat("chat")) == kNoBudget);
  rig.catalog->aliases["back"] = {.name = "back",
                                  .targets = {{.model = "west/small"}, {.model = "east/small", .order = 1}}};
  CHECK(rig.Try(Chat("back")) == kNoBudget);

  for (const std::string& request : {Chat("east/small"), Large("east/small"), Chat("east/new")}) {
    REQUIRE(rig.Try(request) == "east");
    rig.Serve(200, kUsage);
  }
  CHECK(rig.Try(Chat("east/small")) == "429 rate_limit_exceeded");
}

TEST_CASE("a cached response needs no budget, and counts as a request") {
  Rig rig;
  rig.EnableCache();
  rig.workflows[""].filter = Replacing("", "");
  for (const std::string& request : {Chat("chat"), Large("chat")}) {
    REQUIRE(rig.Try(request) == "east");
    rig.Serve(200, kUsage);
  }

  rig.AddBudget(0);
  rig.key.counted = {rig.MakeLimit(model::LimitUnit::kRequests, 2)};
  CHECK(rig.Try(Chat("west/small")) == kNoBudget);
  CHECK(rig.Try(Chat("chat")) == "200");
  CHECK(rig.Try(Large("chat")) == "200");
  CHECK(rig.Try(Chat("chat")) == "429 rate_limit_exceeded");
}

TEST_CASE("a spent budget stops a free request whose guardrail calls a model, but not the reading of stored objects") {
  Rig rig;
  rig.AddBudget(0);
  rig.SetPrice("east/small", 0);
  rig.workflows[""].billed_models = {{"west", "large"}};
  CHECK(rig.Try(Chat("east/small")) == kNoBudget);
  CHECK(rig.Try(Get("/v1/files/file-1")) == "east");
  rig.SetPrice("west/large", 0);
  CHECK(rig.Try(Chat("east/small")) == "east");
}

TEST_CASE("a spent model budget removes its targets, and rejects a request that has no other") {
  const bool has_filter = GENERATE(false, true);
  Rig rig;
  rig.workflows[""].filter = has_filter ? Replacing("", "") : nullptr;
  SECTION("the first target") {
    rig.AddModelBudget("small", 0);
    CHECK(rig.Try(Chat("east/small")) == kNoBudget);
    CHECK(rig.Try(Large("chat")) == "west");
    rig.catalog->aliases["chat"].targets[1].role = model::TargetRole::kContextWindow;
    CHECK(rig.Try(Chat("chat")) == kNoBudget);
  }
  SECTION("the fallback") {
    rig.AddModelBudget("large", 0);
    REQUIRE(rig.Try(Chat("chat")) == "east");
    CHECK(rig.Serve(500) != "west");
  }
}

TEST_CASE("a model budget is reserved for each target, and charged only for the one that has served") {
  Rig rig;
  const model::CountedLimit small = rig.AddModelBudget("small", 10'000);
  const model::CountedLimit large = rig.AddModelBudget("large", 10'000);
  const model::CountedLimit claude = rig.AddModelBudget("claude", 10'000);
  REQUIRE(rig.Try(Chat("chat")) == "east");
  CHECK((rig.Spent(small) > 0 && rig.Spent(large) > 0 && rig.Spent(claude) == 0));
  REQUIRE(rig.Serve(500) == "west");
  rig.Serve(200, kUsage);
  CHECK((rig.Spent(small) == 0 && rig.Spent(large) == 40));
}

TEST_CASE("the response of a target that a model budget has left is not cached for the one that it has removed") {
  Rig rig;
  rig.EnableCache();
  rig.AddModelBudget("small", 0);
  REQUIRE(rig.Try(Chat("chat")) == "west");
  rig.Serve(200, kUsage);
  rig.shared = {};
  CHECK(rig.Try(Chat("chat")) == "east");
}

TEST_CASE("a request may not run a second model that has a budget of its own, at any of its targets") {
  Rig rig;
  rig.AddModelBudget("west/small", 10'000);
  CHECK(rig.Try(Chat("west/large", R"("models":["small"],)")) == "403 model_not_allowed");
  CHECK(rig.Try(Chat("west/large", R"("models":["SMALL"],)")) == "403 model_not_allowed");
  CHECK(rig.Try(Chat("chat", R"("models":["small"],)")) == "403 model_not_allowed");
  CHECK(rig.Try(Chat("west/large", R"("input_file_id":"file-1",)")) == "403 model_not_allowed");
  CHECK(rig.Try(Chat("east/large", R"("models":["small"],)")) == "east");
  CHECK(rig.Try(Chat("west/small", R"("models":["large"],)")) == "west");

  rig.workflows[""].filter = Replacing("{", R"({"models":["small"],)");
  CHECK(rig.Try(Chat("west/large")) == "403 model_not_allowed");
}

TEST_CASE("a batch with one model meets that model's budgets, and any other batch meets all") {
  Rig rig;
  rig.AddModelBudget("claude", 0);
  rig.registry.Put({.provider = "east", .id = "file-one", .owner = "/team", .models = {{"small", ""}}});
  rig.registry.Put({.provider = "east", .id = "file-two", .owner = "/team", .models = {{"small", ""}, {"large", ""}}});
  CHECK(rig.Try(Post("/v1/batches", R"({"input_file_id":"file-one"})")) == "east");
  CHECK(rig.Try(Post("/v1/batches", R"({"input_file_id":"file-two"})")) == kNoBudget);
}

TEST_CASE("a budget with reject_unpriced holds for what a filter adds and for operations, and not for what is free") {
  Rig rig;
  rig.AddBudget(1'000'000, /*reject_unpriced=*/true);
  CHECK(rig.Try(Get("/v1/files/file-1")) == "east");
  rig.registry.Put({.provider = "east", .id = "batch-1", .owner = "/team"});
  CHECK(rig.Try(Post("/v1/batches/batch-1/cancel", "")) == "east");
  CHECK(rig.Try(Post("/v1/videos", R"({"model":"chat"})")) == "east");
  CHECK(rig.Try(Post("/p/east/v1/unknown", R"({"model":"small"})")) == "403 model_not_priced");
  const std::string plain_text = FormPart("model", "chat") + FormPart("response_format", "text");
  CHECK(rig.Try(PostForm("/v1/audio/transcriptions", plain_text)) == "403 model_not_priced");
  CHECK(rig.Try(PostForm("/v1/audio/transcriptions", FormPart("model", "chat"))) == "east");

  // The model has a price at the first target, but not at the fallback.
  rig.catalog->prices.erase("west/small");
  rig.workflows[""].filter = Replacing("{", R"({"models":["small"],)");
  CHECK(rig.Try(Chat("chat")) == "403 model_not_priced");
  rig.workflows[""].filter = Replacing("chat", "east/new");
  CHECK(rig.Try(Chat("chat")) == "403 model_not_priced");
}

TEST_CASE("a target for long prompts does not take the place of a regular one without a price") {
  Rig rig;
  rig.AddBudget(1'000'000, /*reject_unpriced=*/true);
  rig.catalog->prices.erase("east/small");
  CHECK(rig.Try(Chat("chat")) == "west");
  rig.catalog->aliases["chat"].targets[1].role = model::TargetRole::kContextWindow;
  CHECK(rig.Try(Chat("chat")) == "403 model_not_priced");
}

TEST_CASE("an operation without usage needs room for its whole price") {
  const int64_t budget = GENERATE(4999, 5000);
  Rig rig;
  rig.AddBudget(budget);
  rig.catalog->prices["east/"].emplace_back().per_request = 5'000'000;
  CHECK((rig.Try(Post("/p/east/v1/unknown", "{}")) == "east") == (budget == 5000));
}

TEST_CASE("a job is estimated from its file, and starts only if all of that fits into the budget") {
  struct Case {
    std::string path;
    std::string body;
    int64_t input;
    int64_t output;
    int64_t price;
  };
  const std::vector<Case> cases = {
      {"/v1/batches", R"({"input_file_id":"file-short"})", 1000, 200, 1},
      {"/v1/batches", R"({"input_file_id":"file-mixed"})", 1000, 5000, 3},
      {"/p/east/v1/batches", R"({"model":"small","input_file_id":"file-unknown"})", 100'000, 50'000, 1},
      {"/v1/fine_tuning/jobs", R"({"model":"small","training_file":"file-short"})", 3000, 0, 1},
      {"/v1/fine_tuning/jobs", R"({"model":"small","training_file":"file-short","hyperparameters":{"n_epochs":7}})",
       7000, 0, 1}};
  for (const Case& job : cases) {
    CAPTURE(job.body);
    Rig rig;
    rig.SetPrice("east/large", 3);
    rig.registry.Put({.provider = "east",
                      .id = "file-short",
                      .owner = "/team",
                      .models = {{"small", ""}},
                      .input = {1000, 10, 200}});
    rig.registry.Put({.provider = "east",
                      .id = "file-mixed",
                      .owner = "/team",
                      .models = {{"small", ""}, {"large", ""}, {"unlisted", ""}},
                      .input = {1000, 10, 1'000'000}});
    REQUIRE(rig.Try(Post(job.path, job.body)) == "east");
    rig.Serve(200, R"({"id":"job_abc123"})");
    const objects::ObjectPtr row = rig.Row("job_abc123");
    REQUIRE((row != nullptr && row->job != nullptr));
    const objects::JobEstimate& estimate = row->job->estimate;
    CHECK(estimate.input_tokens == job.input);
    CHECK(estimate.output_tokens == job.output);
    if (job.output == 0) {
      continue;  // Training has a price of its own.
    }

    CHECK(estimate.nano_usd == 1000 * job.price * (job.input + job.output));
    rig.AddBudget(estimate.nano_usd / 1000);
    CHECK(rig.Try(Post(job.path, job.body)) == "east");
    rig.AddBudget(estimate.nano_usd / 1000 - 1);
    CHECK(rig.Try(Post(job.path, job.body)) == kNoBudget);
  }
}

TEST_CASE("Claude Code sees its budget in a success and in a rejection by that budget, and in no other error") {
  constexpr char kBudgetHeader[] = "anthropic-ratelimit-unified-status";
  const std::string request = Post("/v1/messages", R"({"model":"claude"})");
  Rig rig;
  rig.AddBudget(10'000);
  rig.Try(request);
  rig.Serve(200);
  CHECK(!Has(rig.client, kBudgetHeader));

  rig.context.options.agent_endpoints = true;
  for (const int status : {200, 400}) {
    rig.Try(request);
    rig.Serve(status);
    CHECK(Has(rig.client, kBudgetHeader) == (status == 200));
  }
  rig.AddBudget(0);
  CHECK(rig.Try(request) == kNoBudget);
  CHECK(Has(rig.client, kBudgetHeader));
}

}  // namespace
}  // namespace aurora::exchange
