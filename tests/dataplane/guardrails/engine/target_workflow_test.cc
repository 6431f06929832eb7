// A request obeys the workflow of the target that it is sent to, and is not checked if a limit rejects it.
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/dataplane/proxy/admission/counters.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kSecretChat = R"({"model":"gpt-4o","messages":[{"content":"secret plan 1 of a@b.org"}]})";

Workflow WorkflowFor(std::string provider, std::string model, std::string guardrail) {
  Workflow workflow;
  workflow.name = provider;
  workflow.provider = std::move(provider);
  workflow.model = std::move(model);
  workflow.refs = {std::move(guardrail)};
  return workflow;
}

Workflow UnguardedWorkflow() {
  Workflow workflow;
  workflow.guardrails = false;
  return workflow;
}

TEST_CASE("the workflow of a model applies through /p/") {
  Rig rig({NoSecrets()}, {UnguardedWorkflow(), WorkflowFor("openai", "gpt-4o", "no-secrets")});
  CHECK(rig.Sent("/p/openai/v1/chat/completions", kSecretChat).empty());
  CHECK(Has(rig.h.client, "guardrail_violation"));
}

TEST_CASE("the workflow of the second target applies while the first is in cooldown, and after it has failed") {
  for (const bool cooldown : {true, false}) {
    Rig rig({NoSecrets()}, {UnguardedWorkflow(), WorkflowFor("second", "", "no-secrets")});
    rig.h.AddProvider("second", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
    if (cooldown) {
      rig.h.health.CoolCredential(0, rig.h.context.now + Duration::Seconds(30));
    }
    rig.h.Send(Post("/v1/chat/completions", kSecretChat));
    if (!cooldown) {
      rig.h.UpstreamFails(exchange::UpstreamFailure::kConnect);
    }
    CHECK_FALSE(Has(rig.h.log, "dial second"));
    CHECK(Has(rig.h.client, "guardrail_violation"));
    CHECK(rig.record().guarded == Guarded::kBlocked);
    CHECK(rig.record().provider.view() == "second");
    CHECK(rig.record().model.view() == "gpt-4o");
  }
}

TEST_CASE("a fallback gets the client's request through its own workflow alone") {
  Guardrail prompt = Rail("rules", Type::kSystemPrompt, true, false);
  prompt.text = "Be brief.";
  Rig rig({prompt, Rail("pii", Type::kPiiRedact)},
          {WorkflowFor("openai", "", "rules"), WorkflowFor("second", "", "pii")});
  rig.h.AddProvider("second", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"gpt-4o"});
  CHECK(Has(rig.Sent("/v1/chat/completions", kSecretChat), "Be brief."));
  rig.h.Respond(Reply(500, "{}"));
  REQUIRE(Has(rig.h.log, "dial second"));
  rig.h.Ready();
  CHECK(BodyOf(rig.h.upstream) == R"({"model":"gpt-4o","messages":[{"content":"secret plan 1 of [EMAIL]"}]})");
  rig.h.Respond(Reply(200, "{}"));
  CHECK(rig.record().attempts == 2);
  CHECK(rig.record().status == 200);
}

void LimitKey(Rig& rig, admission::Counters& counters, model::LimitUnit unit, int64_t max) {
  rig.h.context.charges = counters.charges();
  rig.h.key.counted = {counters.Limit(unit, max)};
  auto snapshot = rig.h.MakeSnapshot();
  snapshot->counts = true;
  rig.h.context.snapshot = snapshot;
}

TEST_CASE("a request that a limit rejects is not shown to a guardrail") {
  admission::Counters counters;
  Rig rig({NoSecrets()});
  LimitKey(rig, counters, model::LimitUnit::kTokens, 5);
  CHECK(rig.Sent("/v1/chat/completions", kSecretChat).empty());
  CHECK(rig.record().status == 429);
  CHECK(rig.record().guarded == Guarded::kNot);
}

TEST_CASE("a workflow that switches the usage row off leaves the budget on") {
  admission::Counters counters;
  Workflow quiet;
  quiet.usage = false;
  Rig rig({}, {quiet});
  rig.h.catalog->prices["openai/gpt-4o"].emplace_back().rates.input = 1'000'000;
  LimitKey(rig, counters, model::LimitUnit::kMicroUsd, 10'000);
  REQUIRE_FALSE(rig.Sent("/v1/chat/completions", kSecretChat).empty());
  rig.h.Respond(Reply(200, R"({"usage":{"prompt_tokens":700}})"));
  CHECK_FALSE(rig.record().metered);
  CHECK(counters.Spent() == 700);
}

}  // namespace
}  // namespace aurora::guard
