// `explain`, a plan and the real exchange agree on random policies and requests. All targets are healthy, and the
// router's randomness has the same seed for all three. The real targets are those that the exchange dials while each
// attempt fails.
// A plan knows neither the ledger nor the body. So it is compared with a real request for which no limit is spent, and
// whose body names no second model and has no blocked text. A conversation's text decides the turn of the targets of
// one order, so there the plan must only have the same orders. Its rejections have a code, but no status.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "dataplane/guardrails/engine/source.h"
#include "dataplane/plan/replay/decider.h"
#include "dataplane/proxy/explain/explain.h"
#include "tests/dataplane/proxy/explain/drawn.h"
#include "tests/support/test.h"

namespace aurora::explain {
namespace {

using Texts = std::vector<std::string>;
using SnapshotPtr = std::shared_ptr<const model::Snapshot>;

// What the real exchange has done with a request.
struct Real {
  Texts targets;   // as "provider/model"
  int status = 0;  // 0: it was sent to a provider
  std::string code;
  std::string response;
};

class Comparison {
 public:
  Comparison() {
    node_.context.steps = &workflows_;
    node_.context.charges = ledger_.charges();
  }

  void Run(uint64_t first_seed, uint64_t seeds);
  // How often each kind of outcome has occurred.
  const std::map<std::string, int>& seen() const { return seen_; }

 private:
  // A plan always uses this seed.
  void Reset(const SnapshotPtr& snapshot) {
    node_.context.snapshot = snapshot;
    node_.health = health::Health(Rng(1));
    ledger_.Step();
  }

  Real Send(const SnapshotPtr& snapshot, const DrawnRequest& request, const std::string& body);
  Explanation CompareExplanation(const SnapshotPtr& snapshot, const DrawnRequest& request, const std::string& body,
                                 const Real& real);
  void ComparePlan(plan::Decider& decider, const SnapshotPtr& snapshot, const DrawnRequest& request);

  Ledger ledger_;
  guard::Source workflows_;
  exchange::Harness node_;
  std::map<std::string, int> seen_;
};

Real Comparison::Send(const SnapshotPtr& snapshot, const DrawnRequest& request, const std::string& body) {
  Reset(snapshot);
  Texts dialled;
  node_.on_drain = [&](const exchange::Outbox& out) {
    if (out.dial != nullptr) {
      dialled.push_back(out.dial->name + "/" + std::string(node_.exchange->record().model.view()));
    }
  };
  node_.Start();
  const std::string person = request.person.empty() ? "" : std::string(kPersonHeader) + ": " + request.person + "\r\n";
  node_.Send(exchange::Post(request.path, body, person));

  Real real;
  if (dialled.empty()) {
    real.status = node_.exchange->record().status;
    real.code = node_.exchange->record().error_code.view();
  }
  // After a connect timeout no target is tried again, and no conversation stays with it.
  while (dialled.size() > real.targets.size()) {
    real.targets.push_back(dialled.back());
    node_.UpstreamFails(exchange::UpstreamFailure::kTimeout);
    if (dialled.size() == real.targets.size() && !node_.exchange->finished()) {
      node_.AdvanceToDeadline();  // A pause precedes another model of the same provider.
    }
  }

  REQUIRE(node_.exchange->finished());
  node_.on_drain = nullptr;
  node_.exchange = nullptr;
  node_.log.clear();
  real.response = node_.TakeClient();
  return real;
}

// Without the fallbacks for a class of failure.
Texts RegularTargetsOf(const Explanation& explained) {
  Texts names;
  for (const Target& target : explained.targets) {
    if (target.reason.starts_with("tried first") || target.reason.starts_with("tried if earlier targets fail")) {
      names.push_back(target.provider + "/" + target.model);
    }
  }
  return names;
}

Explanation Comparison::CompareExplanation(const SnapshotPtr& snapshot, const DrawnRequest& request,
                                           const std::string& body, const Real& real) {
  Reset(snapshot);
  const Explanation explained =
      Explain(node_.context, {.key = node_.key.id, .path = request.path, .body = body, .person = request.person});
  CAPTURE(explained.result, explained.code, real.code, real.targets, real.response);
  REQUIRE(explained.status == real.status);
  if (real.status != 0) {
    REQUIRE(explained.code == real.code);
    ++seen_[std::to_string(real.status) + " " + real.code];
    return explained;
  }

  const std::string& first = real.targets.front();
  const bool is_rerouted = explained.result.starts_with("sent to " + first + ", because");
  REQUIRE((is_rerouted || explained.result == "sent to provider " + first.substr(0, first.find('/'))));
  if (request.provider.empty()) {
    REQUIRE(RegularTargetsOf(explained) == real.targets);
  }

  ++seen_[!request.provider.empty() ? "sent by its path" : real.targets.size() == 1 ? "one target" : "several targets"];
  seen_["rerouted by a model budget"] += is_rerouted ? 1 : 0;
  seen_["by the rule of an alias"] += explained.alias_rule.empty() ? 0 : 1;
  seen_["by a pattern"] += explained.alias.ends_with('*') ? 1 : 0;
  seen_["in another case"] += request.model == "GPT-A" || request.model == "CHAT" ? 1 : 0;
  for (const Target& target : explained.targets) {
    seen_[target.reason] += target.place == 0 ? 1 : 0;
  }
  return explained;
}

// The plan's targets in its order, except that those which it ranks equally are in the turn that they have in `real`.
Texts TargetsOfPlan(const plan::Decision& decision, const Texts& real, bool knows_turn) {
  std::vector<plan::Option> options = decision.options;
  std::erase_if(options, [](const plan::Option& option) { return option.for_long_prompts; });
  if (!knows_turn) {
    std::ranges::sort(options, {}, [&real](const plan::Option& option) {
      return std::pair(option.tier, std::ranges::find(real, option.name) - real.begin());
    });
  }

  Texts names(options.size());
  std::ranges::transform(options, names.begin(), &plan::Option::name);
  return names;
}

// The plan must find the budgets that count the request at its first target.
void CompareBudgets(const plan::Decision& decision, const std::string& first, const Explanation& explained) {
  const auto destination = std::ranges::find(decision.destinations, first, [](const plan::Destination& one) {
    return one.provider->name + "/" + std::string(one.model);
  });
  if (destination == decision.destinations.end()) {
    // A plan sees one draw. If an order has both "model" and "provider/model", the former may hide the latter in it.
    REQUIRE(decision.options.size() > 1);
    const auto are_of_one_target = [](const plan::Option& a, const plan::Option& b) {
      return a.tier == 0 && b.tier == 0 && a.target == b.target;
    };
    REQUIRE(std::ranges::adjacent_find(decision.options, are_of_one_target) != decision.options.end());
    return;
  }

  std::set<std::string> planned;
  for (const plan::CoveringLimit& covering : destination->limits) {
    const std::string name(covering.limit->model_budget());
    planned.insert(covering.limit->Scope() + (name.empty() ? "" : ", budget " + name));
  }
  std::set<std::string> counting;
  for (const Limit& limit : explained.limits) {
    counting.insert(limit.scope);
  }
  REQUIRE(planned == counting);
}

void Comparison::ComparePlan(plan::Decider& decider, const SnapshotPtr& snapshot, const DrawnRequest& request) {
  const Real real = Send(snapshot, request, request.plain_body);
  const Explanation explained = CompareExplanation(snapshot, request, request.plain_body, real);

  const bool by_path = !request.provider.empty();
  const std::string person = request.person.empty() ? "" : node_.key.user_path + "/" + request.person;
  plan::Group group;
  group.key_id = node_.key.id;
  group.endpoint = model::NamesOf(request.endpoint).usage;
  group.provider = request.provider;
  (by_path ? group.model : group.requested_model) = request.model;
  group.tokens.input = std::ssize(request.plain_body) / 4;
  const plan::Decision decision = decider.Decide(group, {snapshot->FindKey(crypto::Sha256Of("sk_aur_1")), person});

  CAPTURE(decision.rejection, real.code, real.targets, real.response);
  if (real.status != 0) {
    REQUIRE(decision.rejection.starts_with(real.code + ": "));
    return;
  }
  REQUIRE(decision.rejection.empty());
  const bool knows_turn = request.endpoint == model::Endpoint::kEmbeddings || explained.alias.empty();
  REQUIRE(TargetsOfPlan(decision, real.targets, knows_turn) == real.targets);
  CompareBudgets(decision, real.targets.front(), explained);
}

void Comparison::Run(uint64_t first_seed, uint64_t seeds) {
  constexpr int kRequestsPerPolicy = 8;
  for (uint64_t seed = first_seed; seed < first_seed + seeds; ++seed) {
    Rng rng(seed);
    const DrawnPolicy drawn = DrawPolicy(rng, ledger_, node_);
    plan::Policy policy;
    policy.snapshot = drawn.unspent;
    const StringSet proven;
    plan::Decider decider(policy, proven, {}, node_.context.unix_us);

    for (int i = 0; i < kRequestsPerPolicy; ++i) {
      const DrawnRequest request = DrawRequest(rng);
      const std::string body_start = request.body.substr(0, 150);
      CAPTURE(seed, i, request.path, request.person, body_start);
      CompareExplanation(drawn.live, request, request.body, Send(drawn.live, request, request.body));
      ComparePlan(decider, drawn.unspent, request);
    }
  }
}

}  // namespace

TEST_CASE("explain, a plan and the real exchange agree on the outcome of a request and on its targets") {
  Comparison comparison;
  comparison.Run(1, 400);

  CAPTURE(comparison.seen());
  for (const char* const outcome : {"one target",
                                    "several targets",
                                    "sent by its path",
                                    "by the rule of an alias",
                                    "by a pattern",
                                    "in another case",
                                    "rerouted by a model budget",
                                    "a budget that counts it is spent",
                                    "a workflow has fallback: false",
                                    "it has no price, and a budget has reject_unpriced",
                                    "it is skipped unless the client sends its own credential",
                                    "the model is disabled",
                                    "400 client_credential_required",
                                    "400 guardrail_violation",
                                    "400 unsupported_operation",
                                    "401 disabled_api_key",
                                    "403 model_not_allowed",
                                    "403 model_not_priced",
                                    "403 provider_not_allowed",
                                    "404 model_not_found",
                                    "404 provider_not_found",
                                    "429 insufficient_quota",
                                    "429 rate_limit_exceeded"}) {
    CAPTURE(outcome);
    const auto found = comparison.seen().find(outcome);
    CHECK((found != comparison.seen().end() && found->second >= 3));
  }
}

TEST_CASE("explain, a plan and the real exchange agree under more policies", "[long]") {
  Comparison().Run(401, 800);
}

}  // namespace aurora::explain
