#include "dataplane/routing/auth/access.h"

#include <algorithm>
#include <span>

#include "dataplane/routing/auth/tuned_models.h"
#include "shared/base/model_pattern.h"
#include "shared/http/message.h"
#include "shared/provider/model_entries.h"

namespace aurora::policy {
namespace {

using Entries = std::span<const std::string>;
using OverrideRow = StringMap<model::Override>::value_type;

bool StartsWith(std::string_view s, std::string_view prefix) {
  return s.substr(0, prefix.size()) == prefix;
}

// Returns the nearest team at or above the key's path for which `holds` is true, or null.
template <class Predicate>
const model::TeamRules* FindTeam(const model::AuthKey& key, const model::Catalog& catalog, Predicate holds) {
  if (catalog.team_rules.empty()) [[likely]] {
    return nullptr;
  }
  for (std::string_view path = key.user_path; !path.empty(); path = model::ParentPath(path)) {
    const auto team = catalog.team_rules.find(path);
    if (team != catalog.team_rules.end() && holds(team->second)) {
      return &team->second;
    }
  }
  return nullptr;
}

template <class Predicate>
bool HoldsForKeyOrTeam(const model::AuthKey& key, const model::Catalog& catalog, Predicate holds) {
  return holds(key) || FindTeam(key, catalog, holds) != nullptr;
}

bool AnyMatches(Entries entries, const Target& target) {
  return std::ranges::any_of(entries, [&target](const std::string& entry) {
    return EntryMatches(entry, target.provider, target.model) ||
           (!target.asked.empty() && EntryMatches(entry, "", target.asked));
  });
}

bool OnAllowList(const model::ModelRules& rules, const Target& target) {
  return !rules.allowed_models || AnyMatches(*rules.allowed_models, target);
}

bool OnProviderList(const model::ModelRules& rules, std::string_view provider) {
  if (!rules.allowed_providers) {
    return true;
  }
  const auto& allowed = *rules.allowed_providers;
  return std::binary_search(allowed.begin(), allowed.end(), provider, std::less<>()) ||
         std::find(allowed.begin(), allowed.end(), "*") != allowed.end();
}

// A pattern takes any name, so the client chooses its case.
bool NamesExpandedAlias(Entries entries, const model::Catalog& catalog, std::string_view asked) {
  return !asked.empty() && !catalog.aliases.contains(asked) &&
         std::ranges::any_of(entries, [asked](std::string_view entry) {
           return entry.ends_with('*') ? http::StartsWithIgnoreCase(asked, entry.substr(0, entry.size() - 1))
                                       : http::EqualsIgnoreCase(asked, entry);
         });
}

bool NamesSpelling(Entries entries, const model::Catalog& catalog, std::string_view provider, std::string_view name) {
  const provider::ModelName model = provider::SplitModelName(name);
  return std::ranges::any_of(entries, [&](std::string_view entry) {
    return provider::NamesModel(entry, provider, model, [&](std::string_view first) {
      return catalog.provider_by_name.contains(first) || catalog.elsewhere.contains(entry.substr(0, first.size() + 1));
    });
  });
}

// A stored Model has up to three names, and a request through /p/ uses the provider's.
bool NamesStoredModel(Entries entries, const model::Catalog& catalog, const Target& target) {
  const auto index = catalog.provider_by_name.find(target.provider);
  if (index == catalog.provider_by_name.end()) {
    return false;
  }
  const auto named = [&](std::string_view name) { return NamesSpelling(entries, catalog, target.provider, name); };
  const provider::ModelName asked = provider::SplitModelName(target.model);

  for (const model::Model& stored : catalog.models) {
    if (!stored.registered) {
      break;  // Stored models come first.
    }
    if (stored.provider_index != index->second) {
      continue;
    }
    const bool is_upstream = !stored.upstream_id.empty() && provider::CoversModel(stored.upstream_id, asked);
    const bool is_target = is_upstream || http::EqualsIgnoreCase(stored.id, target.model);
    if (is_target && (named(stored.id) || named(stored.upstream_id) || named(stored.base_model))) {
      return true;
    }
  }
  return false;
}

bool NamesTarget(Entries entries, const model::Catalog& catalog, const Target& target) {
  return NamesSpelling(entries, catalog, target.provider, target.model) || NamesStoredModel(entries, catalog, target);
}

bool OnDenyList(const model::ModelRules& rules, const model::Catalog& catalog, const Target& target) {
  const Entries denied = rules.denied_models;
  if (denied.empty()) [[likely]] {
    return false;
  }
  return AnyMatches(denied, target) || NamesTarget(denied, catalog, target) ||
         NamesExpandedAlias(denied, catalog, target.asked);
}

bool Passes(const model::ModelRules& rules, const model::Catalog& catalog, const Target& target) {
  return OnProviderList(rules, target.provider) && !OnDenyList(rules, catalog, target) && OnAllowList(rules, target);
}

bool Opens(const model::Override& rule, std::string_view user_path) {
  const auto covers = [&](const std::string& path) { return PathCovers(path, user_path); };
  return rule.enabled && (!rule.user_paths || std::any_of(rule.user_paths->begin(), rule.user_paths->end(), covers));
}

const OverrideRow* FindOverride(const model::Catalog& catalog, std::string_view selector) {
  const auto found = catalog.overrides.find(selector);
  return found == catalog.overrides.end() ? nullptr : &*found;
}

// The overrides that select the target by another of its names. Of several, one that rejects the path is chosen.
struct OverridesOfOtherNames {
  const OverrideRow* at_provider = nullptr;  // "provider/model"
  const OverrideRow* anywhere = nullptr;     // "model"
};

OverridesOfOtherNames FindByOtherNames(const model::Catalog& catalog, std::string_view user_path,
                                       const Target& target) {
  OverridesOfOtherNames found;
  if (catalog.overrides_by_family.empty() || target.model.empty()) {
    return found;
  }
  for (const uint64_t family : provider::FamiliesOf(target.model)) {
    const auto selectors = catalog.overrides_by_family.find(family);
    if (selectors == catalog.overrides_by_family.end()) {
      continue;
    }
    for (const std::string& selector : selectors->second) {
      const bool at_provider = StartsWith(selector, target.provider) && selector[target.provider.size()] == '/';
      const OverrideRow*& chosen = at_provider ? found.at_provider : found.anywhere;
      const bool is_decided = chosen != nullptr && !Opens(chosen->second, user_path);
      if (!is_decided && NamesTarget(Entries(&selector, 1), catalog, target)) {
        chosen = FindOverride(catalog, selector);
      }
    }
  }
  return found;
}

// The most specific override applies. One that selects another name of the model can only reject, because what is
// allowed matches only as it is written.
const OverrideRow* OverrideOf(const model::Catalog& catalog, std::string_view user_path, const Target& target) {
  char buffer[512];
  std::string_view qualified;
  if (const size_t size = target.provider.size() + 1 + target.model.size(); size <= sizeof buffer) {
    target.provider.copy(buffer, target.provider.size());
    buffer[target.provider.size()] = '/';
    target.model.copy(buffer + target.provider.size() + 1, target.model.size());  // may be empty, without data
    qualified = {buffer, size};
  }
  if (const OverrideRow* const exact = FindOverride(catalog, qualified)) {
    return exact;
  }

  const OverridesOfOtherNames others = FindByOtherNames(catalog, user_path, target);
  const auto rejects = [user_path](const OverrideRow* row) { return row != nullptr && !Opens(row->second, user_path); };
  if (rejects(others.at_provider)) {
    return others.at_provider;
  }
  if (const OverrideRow* const by_model = FindOverride(catalog, target.model)) {
    return by_model;
  }
  if (others.at_provider == nullptr && rejects(others.anywhere)) {
    return others.anywhere;
  }

  const OverrideRow* const by_provider = FindOverride(catalog, qualified.substr(0, target.provider.size() + 1));
  return by_provider != nullptr ? by_provider : FindOverride(catalog, "/");
}

void AddToFamilies(std::string_view name, const std::string& selector, model::Catalog& catalog) {
  for (const uint64_t family : provider::FamiliesOf(name)) {
    std::vector<std::string>& selectors = catalog.overrides_by_family[family];
    if (!std::ranges::contains(selectors, selector)) {
      selectors.push_back(selector);
    }
  }
}

}  // namespace

bool EntryMatches(std::string_view entry, std::string_view provider, std::string_view model) {
  return ModelMatches(entry, provider, model);
}

bool PathCovers(std::string_view prefix, std::string_view path) {
  while (!prefix.empty() && prefix.back() == '/') {
    prefix.remove_suffix(1);
  }
  return StartsWith(path, prefix) && (path.size() == prefix.size() || path[prefix.size()] == '/' || prefix.empty());
}

bool ProviderAllowed(const model::AuthKey& key, const model::Catalog& catalog, std::string_view provider) {
  return !HoldsForKeyOrTeam(key, catalog,
                            [provider](const model::ModelRules& rules) { return !OnProviderList(rules, provider); });
}

bool ModelDenied(const model::AuthKey& key, const model::Catalog& catalog, const Target& target) {
  return HoldsForKeyOrTeam(key, catalog,
                           [&](const model::ModelRules& rules) { return OnDenyList(rules, catalog, target); });
}

bool ModelAllowed(const model::AuthKey& key, const model::Catalog& catalog, const Target& target) {
  return !HoldsForKeyOrTeam(key, catalog, [&target](const model::ModelRules& rules) {
    return AnyMatches(rules.denied_models, target) || !OnAllowList(rules, target);
  });
}

bool OverridesAllow(const model::Catalog& catalog, std::string_view user_path, const Target& target) {
  return catalog.overrides.empty() || DenyingOverride(catalog, user_path, target).empty();
}

std::string_view DenyingOverride(const model::Catalog& catalog, std::string_view user_path, const Target& target) {
  const OverrideRow* const found = OverrideOf(catalog, user_path, target);
  return found == nullptr || Opens(found->second, user_path) ? std::string_view() : found->first;
}

bool MayUse(const model::AuthKey& key, const model::Catalog& catalog, const Target& target) {
  const auto rejects = [&](const model::ModelRules& rules) { return !Passes(rules, catalog, target); };
  return !HoldsForKeyOrTeam(key, catalog, rejects) && OverridesAllow(catalog, key.user_path, target) &&
         (catalog.tuned_models.empty() || !IsTunedByOthers(key, catalog, target));
}

std::string_view WhyNot(const model::AuthKey& key, const model::Catalog& catalog, const Target& target) {
  if (!OnProviderList(key, target.provider)) {
    return "the provider is not in its allowed_providers";
  }
  if (OnDenyList(key, catalog, target)) {
    return "the model is in its denied_models";
  }
  if (!OnAllowList(key, target)) {
    return "the model is not in its allowed_models";
  }

  const auto rejects = [&](const model::ModelRules& rules) { return !Passes(rules, catalog, target); };
  if (const model::TeamRules* const team = FindTeam(key, catalog, rejects)) {
    if (!OnProviderList(*team, target.provider)) {
      return team->reasons.provider_not_allowed;
    }
    return OnDenyList(*team, catalog, target) ? team->reasons.model_denied : team->reasons.model_not_allowed;
  }
  if (IsTunedByOthers(key, catalog, target)) {
    return "it is a tuned model of another team";
  }
  return OverridesAllow(catalog, key.user_path, target) ? "" : "a model override denies it to the key's user path";
}

bool DeniesModels(const model::AuthKey& key, const model::Catalog& catalog) {
  return HoldsForKeyOrTeam(key, catalog, [](const model::ModelRules& rules) { return !rules.denied_models.empty(); });
}

bool RulesNeedModel(const model::AuthKey& key, const model::Catalog& catalog) {
  const auto has_model_lists = [](const model::ModelRules& rules) {
    return rules.allowed_models.has_value() || !rules.denied_models.empty();
  };
  if (HoldsForKeyOrTeam(key, catalog, has_model_lists)) {
    return true;
  }
  return std::any_of(catalog.overrides.begin(), catalog.overrides.end(), [&key](const auto& item) {
    return (item.first.empty() || item.first.back() != '/') && !Opens(item.second, key.user_path);
  });
}

void IndexOverrides(model::Catalog& catalog) {
  catalog.overrides_by_family.clear();
  for (const auto& [selector, rule] : catalog.overrides) {
    if (!selector.ends_with('/')) {
      AddToFamilies(selector, selector, catalog);
    }
  }

  // A stored Model may have a name that shows nothing of the model behind it.
  const auto by_selector = catalog.overrides_by_family;
  for (const model::Model& stored : catalog.models) {
    if (!stored.registered || by_selector.empty()) {
      break;
    }
    for (const std::string* const name : {&stored.id, &stored.upstream_id, &stored.base_model}) {
      for (const uint64_t family : provider::FamiliesOf(*name)) {
        const auto selectors = by_selector.find(family);
        for (const std::string& selector : selectors == by_selector.end() ? Entries() : Entries(selectors->second)) {
          AddToFamilies(stored.id, selector, catalog);
          AddToFamilies(stored.upstream_id, selector, catalog);
        }
      }
    }
  }

  // Every node must name the same override in its errors.
  for (auto& [family, selectors] : catalog.overrides_by_family) {
    std::ranges::sort(selectors);
  }
}

}  // namespace aurora::policy
