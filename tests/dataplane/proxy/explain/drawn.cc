#include "tests/dataplane/proxy/explain/drawn.h"

#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "dataplane/base/types/aliases.h"
#include "dataplane/guardrails/engine/policy.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/router/route.h"

namespace aurora::explain {
namespace {

using Names = std::span<const char* const>;

constexpr std::array kProviders = {"alpha", "beta", "claude", "local", "unlisted", "own"};
constexpr std::array kModels = {"gpt-a", "Gpt-B", "gpt-c", "sonnet"};
constexpr std::array kTargets = {"alpha/gpt-a", "alpha/Gpt-B", "beta/gpt-a",   "beta/gpt-c", "claude/sonnet",
                                 "local/gpt-c", "own/gpt-a",   "unlisted/new", "gpt-a",      "gpt-c"};
constexpr std::array kTargetsOfPattern = {"alpha/gpt-*", "beta/gpt-*", "unlisted/*", "claude/sonnet"};
// Entries of model lists, and selectors of overrides and prices.
constexpr std::array kSelectors = {"alpha/", "beta/",       "claude/",    "unlisted/",   "gpt-a",
                                   "gpt-c",  "alpha/Gpt-B", "beta/gpt-c", "alpha/gpt-a", "claude/sonnet"};
constexpr std::array kListEntries = {"alpha/", "beta/", "gpt-a", "gpt-*", "Gpt-B", "sonnet", "chat", "beta/gpt-c"};
constexpr std::array kBudgetPatterns = {"alpha/*", "beta/*", "gpt-a", "gpt-c", "claude/sonnet", "alpha/Gpt-B"};
constexpr std::array kAsked = {"chat",  "chat",  "chat",  "smart",  "smart", "CHAT",        "any-a",        "any-b",
                               "gpt-a", "gpt-c", "gpt-b", "sonnet", "GPT-A", "Alpha/GPT-A", "unlisted/new", "missing"};
constexpr std::string_view kBlockedWord = "forbidden";
constexpr int64_t kLongPromptTokens = 500;

std::string OneOf(Rng& rng, Names names) {
  return names[rng.Below(names.size())];
}

// Sorted and distinct.
std::vector<std::string> SomeOf(Rng& rng, Names names, uint64_t most) {
  std::vector<std::string> some(1 + rng.Below(most));
  std::ranges::generate(some, [&] { return OneOf(rng, names); });
  std::ranges::sort(some);
  some.erase(std::ranges::unique(some).begin(), some.end());
  return some;
}

void DrawProviders(Rng& rng, exchange::Harness& node) {
  const auto add = [&node](const char* name, std::vector<std::string> models) -> model::Provider& {
    return node.AddProvider(name, model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", std::move(models));
  };
  add("alpha", {"gpt-a", "Gpt-B"});
  if (!rng.OneIn(8)) {
    add("beta", {"gpt-a", "gpt-c"});
  }
  node.AddProvider("claude", model::ProviderType::kAnthropic, model::Dialect::kAnthropic, "", {"sonnet", "gpt-a"});
  if (rng.OneIn(2)) {
    add("local", {"gpt-c"}).hosting = model::Hosting::kOwn;
  }
  add("unlisted", {});
  if (rng.OneIn(4)) {
    model::Provider& own = add("own", {"gpt-a"});
    own.credentials.clear();
    own.client_credential = node.catalog->has_client_credentials = true;
  }

  // Each target gets an attempt, and stays healthy although that fails.
  for (model::Provider& provider : node.catalog->providers) {
    provider.resilience.max_retries = routing::kCandidatesMax;
    provider.resilience.breaker_failures = 0;
  }
  for (model::Model& listed : node.catalog->models) {
    listed.enabled = !rng.OneIn(12);
  }
}

// They never have more candidates than a route has room for, because chance would then decide which ones are kept.
std::vector<model::AliasTarget> DrawTargets(Rng& rng, Names names) {
  std::vector<model::AliasTarget> targets;
  for (std::string& name : SomeOf(rng, names, 4)) {
    targets.push_back({.model = std::move(name),
                       .weight = static_cast<uint32_t>(1 + rng.Below(3)),
                       .order = static_cast<uint32_t>(rng.Below(3))});
  }
  std::ranges::stable_sort(targets, {}, &model::AliasTarget::order);
  if (targets.size() > 1 && rng.OneIn(6)) {
    targets.back().role = model::TargetRole::kContextWindow;
  }
  return targets;
}

model::Alias DrawAlias(Rng& rng, const char* name, Names targets, model::Catalog& catalog) {
  model::Alias alias{.name = name, .targets = DrawTargets(rng, targets)};
  const std::array<model::AliasCondition, 3> conditions = {{
      {.user_path = "/team/ann", .tag = "", .text = "rule for a person"},
      {.user_path = "", .tag = "batch", .text = "rule for a tag"},
      {.user_path = "", .tag = "", .above_input_tokens = kLongPromptTokens, .text = "rule for long prompts"},
  }};
  for (const model::AliasCondition& condition : conditions) {
    if (rng.OneIn(4)) {
      alias.rules.push_back({.name = name, .targets = DrawTargets(rng, targets), .condition = condition});
      catalog.has_size_rules |= condition.above_input_tokens > 0;
    }
  }
  return alias;
}

void DrawModelRules(Rng& rng, model::ModelRules& rules) {
  if (rng.OneIn(10)) {
    rules.allowed_providers = SomeOf(rng, kProviders, 6);
  }
  if (rng.OneIn(8)) {
    rules.allowed_models = SomeOf(rng, kListEntries, 5);
  }
  if (rng.OneIn(6)) {
    rules.denied_models = SomeOf(rng, kListEntries, 2);
  }
}

void DrawAccess(Rng& rng, model::AuthKey& key, model::Catalog& catalog) {
  DrawModelRules(rng, key);
  if (rng.OneIn(2)) {
    model::TeamRules& team = catalog.team_rules["/team"];
    DrawModelRules(rng, team);
    team.reasons = {"its team may not use the provider", "its team denies it", "its team does not allow it"};
  }
  while (rng.OneIn(4)) {
    const std::string selector = OneOf(rng, kSelectors);
    catalog.overrides[selector] = {.selector = selector,
                                   .enabled = !rng.OneIn(3),
                                   .user_paths = std::vector<std::string>{rng.OneIn(2) ? "/team" : "/other"}};
  }
  policy::IndexOverrides(catalog);
}

std::shared_ptr<const guard::Policy> DrawGuards(Rng& rng) {
  std::vector<guard::Workflow> workflows;
  constexpr std::array<std::pair<const char*, const char*>, 5> kScopes = {
      {{"", ""}, {"alpha", ""}, {"beta", ""}, {"alpha", "Gpt-B"}, {"claude", "sonnet"}}};
  for (const auto& [provider, model] : kScopes) {
    if (rng.OneIn(3)) {
      guard::Workflow& workflow = workflows.emplace_back();
      workflow.provider = provider;
      workflow.model = model;
      workflow.fallback = rng.OneIn(2);
      workflow.budget = rng.OneIn(2);
    }
  }

  std::vector<guard::GuardrailPtr> guardrails;
  if (rng.OneIn(3)) {
    auto blocks = std::make_shared<guard::Guardrail>();
    blocks->name = "words";
    blocks->input = true;
    blocks->patterns = {std::string(kBlockedWord)};
    blocks->user_path = "/team";
    guardrails.push_back(std::move(blocks));
  }
  return std::make_shared<guard::Policy>(std::move(guardrails), std::move(workflows));
}

void DrawPrices(Rng& rng, model::Catalog& catalog) {
  for (const std::string& selector : SomeOf(rng, kSelectors, 12)) {
    const int64_t pico_usd = rng.OneIn(8) ? 0 : 1'000'000;
    model::Price& price = catalog.prices[selector].emplace_back();
    price.rates.input = price.rates.output = pico_usd;
  }
}

// The first budget counts all models, and the others are model budgets.
void DrawBudgets(Rng& rng, const Ledger& ledger, model::SharedLimits& live, model::SharedLimits& unspent) {
  for (size_t i = 0; i < Ledger::kBudgets; ++i) {
    if (rng.OneIn(3)) {
      continue;
    }
    const bool is_spent = rng.OneIn(i == 0 ? 5 : 2);
    const Ledger::Left nothing = rng.OneIn(4) ? Ledger::Left::kZeroLimit : Ledger::Left::kSpent;
    const bool reject_unpriced = i == 0 && rng.OneIn(2);
    const auto terms =
        std::make_shared<const model::BudgetTerms>(absl::StrCat("b", i), SomeOf(rng, kBudgetPatterns, 2));

    const auto add = [&](Ledger::Left left, model::SharedLimits& shared) {
      model::CountedLimit budget = ledger.Budget(i, left);
      budget.path = std::make_shared<const std::string>("/team");
      budget.reject_unpriced = reject_unpriced;
      budget.terms = i == 0 ? nullptr : terms;
      shared.by_path["/team"].push_back(std::move(budget));
      shared.reject_unpriced |= reject_unpriced;
      shared.model_budgets |= i > 0;
    };
    add(is_spent ? nothing : Ledger::Left::kPlenty, live);
    add(Ledger::Left::kPlenty, unspent);
  }
}

std::shared_ptr<const model::Snapshot> SnapshotWith(const exchange::Harness& node,
                                                    std::shared_ptr<const model::SharedLimits> limits) {
  const std::shared_ptr<model::Snapshot> snapshot = node.MakeSnapshot();
  snapshot->shared_limits = std::move(limits);
  snapshot->counts = true;
  return snapshot;
}

std::string BodyFor(const DrawnRequest& request, const std::string& text, const std::string& more) {
  const std::string start = R"({"model":")" + request.model + R"(",)" + more;
  if (request.endpoint == model::Endpoint::kEmbeddings) {
    return start + R"("input":")" + text + R"("})";
  }
  return start + R"("max_tokens":50,"messages":[{"role":"user","content":")" + text + R"("}]})";
}

}  // namespace

Ledger::Ledger() {
  const auto add = [this](model::LimitUnit unit, int64_t max) {
    const auto window = static_cast<quota::Window>(model::LimitWindow::kDay);
    limits_.push_back({.id = quota::MakeLimitId((limits_.size() + 1) << 32U, window),
                       .max = max,
                       .unit = unit,
                       .window = model::LimitWindow::kDay,
                       .path = nullptr});
  };
  constexpr int64_t kSmall = 1000;
  for (size_t i = 0; i < kBudgets; ++i) {
    for (const int64_t max : {int64_t{1'000'000'000'000}, kSmall, int64_t{0}}) {
      add(model::LimitUnit::kMicroUsd, max);
    }
  }
  add(model::LimitUnit::kRequests, 1);

  quota::Outbox out;
  keeper_.SetMembers(now_, {}, out).IgnoreError();
  std::vector<quota::Limit> counted;
  for (const model::CountedLimit& limit : limits_) {
    counted.push_back({limit.id, limit.max});
  }
  const quota::Keeper::Placed placed = keeper_.SetLimits(now_, counted).value();
  for (size_t i = 0; i < limits_.size(); ++i) {
    limits_[i].place = placed.places[i];
  }
  Step();

  // One request uses up all the small ones.
  model::AuthKey key;
  key.counted = {SpentRequests()};
  for (size_t i = 0; i < kBudgets; ++i) {
    key.counted.push_back(Budget(i, Left::kSpent));
  }
  const model::Snapshot snapshot;
  charges::Hold* const hold = charges_.Begin(snapshot, key, /*budgets=*/true);
  charges_.Estimate(*hold, key, 0, 0, /*has_tokens=*/false, nullptr);
  AURORA_CHECK(charges_.Admit(*hold).limit == nullptr);
  charges_.End(hold, {.nano_usd = kSmall * 1000}, 0);
  Step();
}

void Ledger::Step() {
  quota::Outbox out;
  now_.at = now_.at + Duration::Millis(100);
  keeper_.Step(now_, out);
}

DrawnPolicy DrawPolicy(Rng& rng, const Ledger& ledger, exchange::Harness& node) {
  node.catalog = std::make_shared<model::Catalog>();
  model::Catalog& catalog = *node.catalog;
  DrawProviders(rng, node);
  for (const char* const name : {"chat", "smart"}) {
    catalog.aliases[name] = DrawAlias(rng, name, kTargets, catalog);
  }
  model::SetAliasPatterns({DrawAlias(rng, "any-*", kTargetsOfPattern, catalog)}, catalog);
  catalog.guards = rng.OneIn(3) ? nullptr : DrawGuards(rng);
  DrawPrices(rng, catalog);

  node.key = {};
  node.key.id = "key-1";
  node.key.user_path = "/team";
  node.key.person_header = kPersonHeader;
  node.key.tags = model::RequestTags(rng.OneIn(2) ? "batch" : "web");
  node.key.enabled = !rng.OneIn(60);
  DrawAccess(rng, node.key, catalog);

  const auto live = std::make_shared<model::SharedLimits>();
  const auto unspent = std::make_shared<model::SharedLimits>();
  DrawBudgets(rng, ledger, *live, *unspent);
  DrawnPolicy policy{.live = nullptr, .unspent = SnapshotWith(node, unspent)};
  if (rng.OneIn(20)) {
    node.key.counted = {ledger.SpentRequests()};
  }
  policy.live = SnapshotWith(node, live);
  return policy;
}

DrawnRequest DrawRequest(Rng& rng) {
  constexpr std::array kEndpoints = {model::Endpoint::kChatCompletions, model::Endpoint::kMessages,
                                     model::Endpoint::kEmbeddings, model::Endpoint::kPassthrough};
  DrawnRequest request;
  request.endpoint = kEndpoints[rng.Below(kEndpoints.size())];
  request.person = rng.OneIn(3) ? "ann" : "";
  if (request.endpoint == model::Endpoint::kPassthrough) {
    request.provider = OneOf(rng, kProviders);
    request.path = "/p/" + request.provider + (request.provider == "claude" ? "/v1/messages" : "/v1/chat/completions");
    request.model = rng.OneIn(4) ? "GPT-b" : OneOf(rng, kModels);
  } else {
    request.path = model::NamesOf(request.endpoint).metric;
    request.model = OneOf(rng, kAsked);
  }

  const std::string text = rng.OneIn(4) ? std::string(16 * kLongPromptTokens, 'a') : absl::StrCat("hi ", rng.Below(99));
  request.body = request.plain_body = BodyFor(request, text, "");
  if (rng.OneIn(8)) {
    request.body = BodyFor(request, text + " " + std::string(kBlockedWord), "");
  } else if (rng.OneIn(4)) {
    request.body = BodyFor(request, text, R"("models":[")" + OneOf(rng, kModels) + R"("],)");
  }
  return request;
}

}  // namespace aurora::explain
