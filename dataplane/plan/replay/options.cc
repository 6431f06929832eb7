#include "dataplane/plan/replay/options.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/capacity/waiter.h"
#include "dataplane/routing/router/named.h"
#include "shared/base/request_features.h"
#include "shared/provider/inputs.h"

namespace aurora::plan {
namespace {

using CacheMarks = provider::Capabilities::CacheMarks;

// Providers cache no shorter prompt.
constexpr int64_t kCachedTokensMin = 1024;

struct Medium {
  uint8_t feature;
  const char* words;
};
constexpr std::array kMedia = {Medium{kHasImage, "images"}, Medium{kHasPdf, "PDF documents"},
                               Medium{kHasAudio, "audio"}};

std::string QualifiedName(std::string_view provider, std::string_view model) {
  std::string name(provider);
  return model.empty() ? name : name.append("/").append(model);
}

bool IsRecordedTarget(const Group& group, const model::Provider& provider, std::string_view model) {
  return provider.name == group.provider && model == group.model;
}

// Only its recorded target shows that a request has needed the fallbacks for a content filter.
model::TargetRole NeededRole(const model::Catalog& catalog, const routing::Route& route, std::string_view asked,
                             const Group& group) {
  for (uint32_t i = 0; i < route.count; ++i) {
    const routing::Candidate& candidate = route.candidates[i];
    if (IsRecordedTarget(group, catalog.providers[candidate.provider], routing::ModelName(catalog, candidate, asked))) {
      return route.RoleAt(i) == model::TargetRole::kContentPolicy ? route.RoleAt(i) : model::TargetRole::kRegular;
    }
  }
  return model::TargetRole::kRegular;
}

bool HasOnePrompt(const routes::RouteInfo* endpoint) {
  return endpoint != nullptr && endpoint->request_text != routes::RequestText::kNoPrompt;
}

model::TokenCounts WithoutCache(model::TokenCounts tokens) {
  tokens.cached_input = tokens.cache_creation_input = tokens.cache_creation_1h_input = 0;
  tokens.audio_input += std::exchange(tokens.cached_audio_input, 0);
  return tokens;
}

void AddWindowsOfName(const model::Catalog& catalog, std::string_view name, std::vector<int64_t>& windows) {
  const auto add = [&windows](const model::Facts* facts) {
    if (facts != nullptr && facts->context_window > 0) {
      windows.push_back(facts->context_window);
    }
  };
  if (const auto bare = catalog.models_by_name.find(name); bare != catalog.models_by_name.end()) {
    for (const uint32_t index : bare->second) {
      add(catalog.models[index].facts.get());
    }
  }

  if (name.ends_with('*')) {
    for (const auto& [qualified, index] : catalog.model_by_qualified_name) {
      add(qualified.starts_with(name.substr(0, name.size() - 1)) ? catalog.models[index].facts.get() : nullptr);
    }
  } else if (const size_t slash = name.find('/'); slash != std::string_view::npos) {
    add(model::FactsOf(catalog, name.substr(0, slash), name.substr(slash + 1)));
  }
}

void AddWindowsOfAlias(const model::Catalog& catalog, const model::Alias& alias, std::vector<int64_t>& windows) {
  for (const model::AliasTarget& target : alias.targets) {
    AddWindowsOfName(catalog, target.model, windows);
  }
  for (const model::Alias& rule : alias.rules) {
    for (const model::AliasTarget& target : rule.targets) {
      AddWindowsOfName(catalog, target.model, windows);
    }
  }
}

}  // namespace

Options::Options(const model::Catalog& catalog, std::span<const Group> groups, int64_t unix_s)
    : catalog_(catalog), unix_s_(unix_s) {
  for (const Group& group : groups) {
    if (group.served) {
      Served& served = served_[QualifiedName(group.provider, group.model)];
      served.input_tokens = std::max(served.input_tokens, group.tokens.input);
      served.features |= group.features;
    }
  }
}

std::vector<Option> Options::Of(const routing::Route& route, std::string_view asked, const routes::RouteInfo* endpoint,
                                const Group& group) {
  const model::TargetRole needed = NeededRole(catalog_, route, asked, group);
  const bool searches = (group.features & kHasWebSearch) != 0;
  std::vector<Option> options;
  options.reserve(route.count);
  for (uint32_t i = 0; i < route.count; ++i) {
    const model::TargetRole role = route.RoleAt(i);
    const bool for_long_prompts = role == model::TargetRole::kContextWindow;
    if (role != needed && !for_long_prompts && (role != model::TargetRole::kSearch || !searches)) {
      continue;
    }

    Option option = Describe(route, i, asked, endpoint, group);
    const model::AliasTarget* const target = route.AliasTargetAt(i);
    const bool shares = role == model::TargetRole::kRegular && i > 0 && target != nullptr &&
                        route.alias->strategy != model::Strategy::kCost &&
                        route.AliasTargetAt(i - 1)->order == target->order;
    option.for_long_prompts = for_long_prompts;
    option.tier = shares && !options.empty() ? options.back().tier : i;
    option.target = route.candidates[i].target;
    option.weight = target == nullptr ? 1 : std::max<uint32_t>(target->weight, 1);
    options.push_back(std::move(option));
  }
  return options;
}

Option Options::Describe(const routing::Route& route, uint32_t index, std::string_view asked,
                         const routes::RouteInfo* endpoint, const Group& group) {
  const routing::Candidate& candidate = route.candidates[index];
  const model::Provider& provider = catalog_.providers[candidate.provider];
  const std::string_view model = routing::ModelName(catalog_, candidate, asked);
  const bool is_listed = candidate.model != routing::kNoModel;
  const model::Facts* const facts =
      is_listed ? catalog_.models[candidate.model].facts.get() : model::FactsOf(catalog_, provider.name, model);
  const model::TokenCounts tokens = TokensAt(provider, model, route.alias, group);

  Option option{.provider = &provider, .provider_name = provider.name, .name = QualifiedName(provider.name, model)};
  const uint32_t quota =
      is_listed ? catalog_.models[candidate.model].capacity : catalog_.FindCapacity(provider.name, model);
  if (quota != model::kNoCapacity && !model.empty()) {
    option.capacity = &catalog_.capacities[quota];
    option.queue = route.alias == nullptr ? provider.queue : route.alias->queue.value_or(provider.queue);
    option.amounts =
        capacity::CountedFor({.type = provider.type, .output_weight = option.capacity->output_weight}, tokens);
  }
  option.costs = CostsAt(facts, model, tokens, group, option);
  if (!IsRecordedTarget(group, provider, model)) {
    FindObstacle(facts, model, endpoint, group, option);
  }
  option.translated = endpoint != nullptr && !routing::Relays(provider, *endpoint);
  return option;
}

void Options::FindObstacle(const model::Facts* facts, std::string_view model, const routes::RouteInfo* endpoint,
                           const Group& group, Option& option) {
  const auto found = served_.find(option.name);
  const Served served = found == served_.end() ? Served() : found->second;
  const auto block = [&option](Obstacle obstacle, std::string why) {
    option.obstacle = obstacle;
    option.why = std::move(why);
  };

  const auto unproven = static_cast<uint8_t>(group.features & ~served.features);
  if ((unproven & kHasWebSearch) != 0 &&
      CapabilitiesOf(*option.provider, model).web_search == provider::Capabilities::Search::kNone) {
    return block(Obstacle::kSearch, option.name + " cannot search the web");
  }
  for (const Medium& medium : kMedia) {
    if ((unproven & medium.feature) == 0) {
      continue;
    }
    const auto modalities = facts == nullptr ? std::span<const std::string>() : facts->input_modalities;
    const std::optional<bool> takes =
        provider::TakesInput(CapabilitiesOf(*option.provider, model), modalities, medium.feature);
    if (takes == false) {
      return block(Obstacle::kMedia, option.name + " takes no " + medium.words);
    }
    option.lacks_modalities |= !takes.has_value();
  }

  // The window of embeddings and reranking applies to each of their many inputs, whose sizes are not recorded.
  if (group.tokens.input > served.input_tokens && HasOnePrompt(endpoint)) {
    const int64_t window = facts == nullptr ? 0 : facts->context_window;
    option.lacks_window = window == 0;
    if (window > 0 && group.tokens.input > window) {
      return block(Obstacle::kContextWindow,
                   absl::StrCat("they exceed the context window of ", option.name, " (", window, " tokens)"));
    }
  }
  if (capacity::QuotaSpec{.capacity = option.capacity}.TooSmallFor(option.amounts)) {
    block(Obstacle::kOversized, "each is larger than a minute of Capacity " + option.capacity->name);
  }
}

model::TokenCounts Options::TokensAt(const model::Provider& provider, std::string_view model, const model::Alias* alias,
                                     const Group& group) {
  model::TokenCounts tokens = group.tokens;
  if (IsRecordedTarget(group, provider, model)) {
    return tokens;
  }
  tokens.charged_nano_usd = 0;
  const bool used_cache = tokens.cached_input + tokens.cache_creation_input > 0;
  if (!used_cache && tokens.input < kCachedTokensMin) {
    return tokens;
  }

  // A provider that takes no marks caches by itself, and charges nothing for writing.
  const provider::Capabilities& there = CapabilitiesOf(provider, model);
  if (there.cache_marks == CacheMarks::kNone) {
    tokens.cache_creation_input = tokens.cache_creation_1h_input = 0;
    return tokens;
  }

  const auto recorded = catalog_.provider_by_name.find(group.provider);
  if (used_cache && recorded != catalog_.provider_by_name.end()) {
    const provider::Capabilities& before = CapabilitiesOf(catalog_.providers[recorded->second], group.model);
    if (before.cache_marks != CacheMarks::kNone && !before.auto_cache) {
      return tokens;  // The requests have marks.
    }
  }
  if (!there.auto_cache && (alias == nullptr || !alias->auto_cache)) {
    return WithoutCache(tokens);
  }
  tokens.cache_creation_input = tokens.input - tokens.cached_input;
  return tokens;
}

Costs Options::CostsAt(const model::Facts* facts, std::string_view model, const model::TokenCounts& tokens,
                       const Group& group, Option& option) {
  const auto charge = [&](const model::TokenCounts& billed) {
    return model::ChargeOf(catalog_, facts, {option.provider_name, model, unix_s_, !group.served, &billed});
  };
  const model::Charge warm = charge(tokens);
  const auto usd = static_cast<double>(warm.nano_usd);
  option.lacks_price =
      warm.source == model::CostSource::kNone && tokens.input + tokens.output > 0 && !option.provider->self_hosted();
  Costs costs{usd, usd, usd, usd};
  if (group.tokens.cached_input == 0 || tokens.charged_nano_usd > 0) {
    return costs;
  }

  model::TokenCounts as_cached = tokens;
  as_cached.cached_input = group.tokens.cached_input;
  costs.as_cached = static_cast<double>(charge(as_cached).nano_usd);
  costs.uncached = static_cast<double>(charge(WithoutCache(tokens)).nano_usd);

  // Each running conversation pays for its whole history once.
  model::TokenCounts cold = tokens;
  const int64_t missed = std::min(group.inherited_cached_tokens, tokens.cached_input - tokens.cached_audio_input);
  cold.cached_input -= missed;
  cold.cache_creation_input += CapabilitiesOf(*option.provider, model).cache_marks == CacheMarks::kNone ? 0 : missed;
  costs.cold = static_cast<double>(charge(cold).nano_usd);
  return costs;
}

const provider::Capabilities& Options::CapabilitiesOf(const model::Provider& provider, std::string_view model) {
  std::string name = QualifiedName(provider.name, model);
  if (const auto listed = catalog_.model_by_qualified_name.find(name);
      listed != catalog_.model_by_qualified_name.end()) {
    return catalog_.models[listed->second].capabilities;
  }
  const auto [found, added] = capabilities_of_unlisted_.try_emplace(std::move(name));
  if (added) {
    found->second =
        provider::CapabilitiesOf(provider.type, model, {.provider_overrides = provider.capability_overrides});
  }
  return found->second;
}

std::vector<Excluded> FindExcluded(const model::Catalog& catalog, const routing::Question& question,
                                   const health::Health& health, const routing::Route& route) {
  std::vector<Excluded> excluded;
  const std::span candidates = std::span(route.candidates).first(route.count);
  if (route.alias == nullptr) {
    for (const routing::Named& named : routing::ModelsNamed(catalog, question.asked, nullptr)) {
      const model::Provider& provider = catalog.providers[named.provider];
      const model::Model& model = catalog.models[named.model];
      if (model.enabled && std::ranges::count(candidates, named.model, &routing::Candidate::model) == 0) {
        const bool allowed = policy::MayUse(*question.key, catalog, {provider.name, model.id, ""});
        excluded.push_back({provider.name, QualifiedName(provider.name, model.id), !allowed});
      }
    }
    return excluded;
  }

  for (uint32_t i = 0; i < route.alias->targets.size(); ++i) {
    const model::AliasTarget& target = route.alias->targets[i];
    if (target.role != model::TargetRole::kRegular ||
        std::ranges::count(candidates, i, &routing::Candidate::target) > 0) {
      continue;
    }
    const routing::RouteError error = routing::ErrorOfTarget(catalog, question, health, *route.alias, i);
    if (error == routing::RouteError::kForbidden || error == routing::RouteError::kUnsupported) {
      excluded.push_back(
          {target.model.substr(0, target.model.find('/')), target.model, error == routing::RouteError::kForbidden});
    }
  }
  return excluded;
}

std::vector<int64_t> ContextWindowsOf(const model::Catalog& catalog) {
  std::vector<int64_t> windows;
  for (const auto& [name, alias] : catalog.aliases) {
    AddWindowsOfAlias(catalog, alias, windows);
  }
  for (const model::AliasPattern& pattern : catalog.alias_patterns) {
    AddWindowsOfAlias(catalog, pattern.alias, windows);
  }
  for (const auto& [name, models] : catalog.models_by_name) {
    if (models.size() > 1) {
      AddWindowsOfName(catalog, name, windows);
    }
  }
  return windows;
}

}  // namespace aurora::plan
