#include "dataplane/plan/outage/findings.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "dataplane/plan/replay/meters.h"

namespace aurora::plan {
namespace {

// `what`: such as "a target at another provider".
std::string AddTarget(const Lane& lane, std::string_view what) {
  const std::string name(lane.name);
  if (!lane.alias.empty()) {
    return "add " + std::string(what) + " to " + lane.alias;
  }
  if (name.find('/') == std::string::npos) {
    return "create an alias called " + name + " that has " + std::string(what);
  }
  return "have the clients ask for an alias that has " + std::string(what);
}

}  // namespace

Cause CauseOfStop(const Lane& lane, const Option& option) {
  Cause cause{.type = "quota", .reason = WhyStopped(option), .estimated = true};
  switch (option.obstacle) {
    case Obstacle::kContextWindow:
      cause.type = "context_window";
      cause.remedy = lane.alias.empty()
                         ? AddTarget(lane, "context_window_fallbacks")
                         : "name a model with a larger window in context_window_fallbacks of " + lane.alias;
      break;
    case Obstacle::kMedia:
      cause.type = "feature";
      cause.remedy = AddTarget(lane, "a capable target before " + option.name) +
                     "; or, if that is capable, store it as a Model with its modalities";
      break;
    case Obstacle::kSearch:
      cause.type = "feature";
      cause.remedy = AddTarget(lane, "a search_model at another provider");
      break;
    case Obstacle::kOversized:
    case Obstacle::kNone:
      cause.remedy = "have " + option.provider_name + " raise the quota and change Capacity " + option.capacity->name +
                     ", or " + AddTarget(lane, "a further target");
      break;
  }
  return cause;
}

Cause CauseOfNoTarget(const Lane& lane, const StringSet& down) {
  if (!lane.rejection.empty()) {
    return {"no_target", "the remaining nodes reject them with " + lane.rejection,
            "store a provider of " + std::string(lane.name) + " that those nodes may use, and make it a target"};
  }
  if (!lane.by_model) {
    return {"no_target", "they use the files, jobs or own routes of their provider",
            "only the client can turn to another provider"};
  }
  if (!lane.falls_back) {
    return {"no_retry", "their workflow turns fallbacks off", "remove features.fallback: false from that workflow"};
  }

  const auto excluded = [&](bool forbidden) {
    return std::ranges::find_if(lane.excluded, [&](const Excluded& one) {
      return one.forbidden == forbidden && !down.contains(one.provider_name) && !down.contains(one.name);
    });
  };
  if (const auto other = excluded(true); other != lane.excluded.end()) {
    return {
        "not_allowed", "their keys may not use " + other->name,
        "allow it in the rules of those keys and in the model overrides, or " + AddTarget(lane, "an allowed target")};
  }
  if (const auto other = excluded(false); other != lane.excluded.end()) {
    return {"no_target", other->name + " does not serve their endpoint", AddTarget(lane, "a target for that endpoint")};
  }
  const bool lost_provider =
      std::ranges::any_of(lane.options, [&down](const Option& option) { return down.contains(option.provider_name); });
  const bool lost_only_models = !lost_provider && !lane.options.empty() && lane.options.front().IsAmong(down);
  return {"no_target", "no other target is left",
          AddTarget(lane, lost_only_models ? "a target with another model" : "a target at another provider")};
}

Cause CauseOfNoRetry(const Lane& lane, const StringSet& down) {
  const auto first =
      std::ranges::find_if(lane.options, [&down](const Option& option) { return down.contains(option.provider_name); });
  const std::string provider = first == lane.options.end() ? "" : first->provider_name;
  return {"no_retry", "retries are off at " + provider + ", so a request that tries it first gets no fallback",
          "set resilience.max_retries of the provider " + provider + " to 1 or more", true};
}

Cause CauseOfRerouting(const Lane& lane, const Option& option) {
  Cause cause{.type = kReroutedType, .reason = "they go to " + option.name, .estimated = true};
  if (option.costs.warm > option.costs.as_cached && option.costs.warm >= option.costs.uncached) {
    cause.reason += ", which caches only prompts with cache marks";
    cause.remedy = lane.alias.empty() ? "add auto_cache=true to the capability_overrides of " + option.provider_name
                                      : "set auto_cache on the alias";
  }
  return cause;
}

Cause CauseOfLimit(const CoveringLimit& covering, double part_left) {
  return {"limit", absl::StrCat(LimitName(covering), " shrinks to ", std::lround(100 * part_left), " %"),
          part_left > 0 ? "raise that limit, spread the hubs more evenly, or shorten quota.keep_lost"
                        : "keep a majority of the hubs elsewhere, or set quota.policy to fair_share",
          true};
}

void NoteUnknown(const Option& option, std::set<std::string>& unknown) {
  if (option.provider == nullptr) {
    unknown.insert("all about " + option.name + ", because the node that rehearses does not have that provider");
    return;
  }
  if (option.capacity == nullptr) {
    unknown.insert("the quota of " + option.name + ", which is taken to be unlimited; state it in a Capacity");
  } else if (option.capacity->tokens > 0 && (option.provider->type == model::ProviderType::kOpenAi ||
                                             option.provider->type == model::ProviderType::kAzure)) {
    unknown.insert("the max_tokens of the requests, which " + option.provider_name + " counts against Capacity " +
                   option.capacity->name);
  }
  if (option.translated) {
    unknown.insert("whether each request can be translated for " + option.name + "; one with n or logprobs may not");
  }
  if (option.lacks_window) {
    unknown.insert("the context window of " + option.name + "; store it as a Model with a context_window");
  }
  if (option.lacks_modalities) {
    unknown.insert("whether " + option.name +
                   " takes their images, documents or audio; store it as a Model with modalities");
  }
  if (option.lacks_price) {
    unknown.insert("the price of " + option.name + ", whose requests are left out of the extra cost");
  }
}

Finding& Findings::Of(std::string_view alias, const Cause& cause) {
  return findings_.try_emplace({cause.type, alias, cause.reason + cause.remedy}, Finding{cause, alias}).first->second;
}

std::vector<const Finding*> Findings::Sorted() const {
  std::vector<const Finding*> sorted;
  for (const auto& [name, finding] : findings_) {
    if (finding.total.requests > 0) {
      sorted.push_back(&finding);
    }
  }
  std::ranges::stable_sort(sorted, std::greater(), [](const Finding* finding) {
    return std::pair(finding->cause.type != kReroutedType, finding->total.requests);
  });
  return sorted;
}

}  // namespace aurora::plan
