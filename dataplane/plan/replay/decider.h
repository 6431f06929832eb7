// Decider: what one policy does with a group of requests. It asks admission::Admit as real requests do, with all
// circuits closed and no limit counted. Thread: one at a time. Always: equal policies give equal decisions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/memory/arena.h"
#include "dataplane/guardrails/engine/source.h"
#include "dataplane/plan/replay/options.h"
#include "dataplane/plan/replay/senders.h"
#include "dataplane/plan/replay/types.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/routing/health/health.h"

namespace aurora::plan {

struct CoveringLimit {
  const model::CountedLimit* limit = nullptr;
  std::string owner;  // the key id or user path whose requests it counts
  int64_t max = 0;    // with the owner's credits
};

// A target that gets first attempts, with the rules that apply there.
struct Destination {
  const model::Provider* provider = nullptr;  // null: the usage rows name none
  std::string_view model = {};
  std::string_view upstream_model = {};
  double share = 1;  // of the group's requests
  int64_t nano_usd = 0;
  std::vector<const guard::Guardrail*> guardrails = {};  // those that are enforced
  std::vector<CoveringLimit> limits = {};
  std::optional<model::TokenCounts> tokens = {};  // as it would bill them; absent: as they were recorded
};

// It points into the policy and the group.
struct Decision {
  std::string rejection;                  // "": the requests are admitted
  bool estimated = false;                 // it depends on a probe, a trial, a list of models or a spent budget
  bool reaches_recorded_target = false;   // at least as a fallback
  std::vector<Destination> destinations;  // their shares add up to 1
  std::string alias_rule = {};            // the rule that has chosen them, if any
  routing::Expansion expanded = {};       // owns the names of their models

  std::vector<Option> options = {};  // all targets, with the fallbacks
  std::vector<Excluded> excluded = {};
  bool by_model = false;   // the name in the request selects the provider
  std::string alias = {};  // "the alias chat", or alias_rule; "": the name is none
  bool falls_back = true;  // false: a workflow allows no later order
  // A request reserves once for all its targets, so budgets count it everywhere if one of their workflows has them on.
  bool budgets_at_all_targets = false;
};

class Decider {
 public:
  // `proven`: "provider/model" of models that have served although their provider does not list them.
  // `groups` show what targets can serve.
  Decider(const Policy& policy, const StringSet& proven, std::span<const Group> groups, int64_t unix_us);

  Decision Decide(const Group& group, const Sender& sender);

 private:
  void AdmitByModel(const admission::Admission& admission, const Group& group, const routes::RouteInfo& route,
                    Decision& out);
  void AdmitAtProvider(const admission::Admission& admission, const Group& group, Decision& out);
  void RouteToTool(const model::AuthKey& key, const Group& group, Decision& out) const;
  void ChooseDestinations(const routing::Route& route, std::string_view asked, const Group& group, Decision& out);
  bool IsPassedOver(const routing::Route& route, uint32_t index, std::string_view asked, const Group& group) const;
  std::string WhyFailing(const Destination& destination) const;
  void AddRules(const model::AuthKey& key, const Group& group, Destination& destination, Decision& out) const;
  void AddLimits(const model::AuthKey& key, bool budgets, Destination& destination) const;

  const Policy& policy_;
  const model::Catalog& catalog_;
  const StringSet& proven_;
  Options options_;
  memory::Arena arena_;
  health::Health health_{Rng(1)};
  guard::Source workflows_;
  admission::Environment environment_;
  model::UsageRecord record_;
  StringMap<std::string> not_found_;  // rejections by model name, whose suggestions are slow to find
};

// Those of `groups` for the constructor.
StringSet ProvenModels(const Policy& policy, std::span<const Group> groups);

// False only if the provider lists its models, and this one is not among them.
bool MayBeListed(const Policy& policy, std::string_view provider, std::string_view model);

}  // namespace aurora::plan
