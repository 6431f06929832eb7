#include "controlplane/admin/handlers/policy/model_spelling.h"

#include <algorithm>

#include "controlplane/admin/handlers/policy/typing_error.h"
#include "shared/http/message.h"
#include "shared/provider/model_names.h"

namespace aurora::admin {
namespace {

struct NameSearch {
  bool prefix;
  bool any_case;

  static std::string_view NameOf(const std::string& name) { return name; }
  static std::string_view NameOf(const auto& entry) { return entry.first; }

  bool Same(std::string_view a, std::string_view b) const { return any_case ? http::EqualsIgnoreCase(a, b) : a == b; }

  // `text` as one of the sorted `names` spells it; "": none matches.
  std::string In(const auto& names, std::string_view text) const {
    const auto matches = [&](const auto& entry) {
      return Same(NameOf(entry).substr(0, prefix ? text.size() : std::string_view::npos), text);
    };
    const auto found = any_case ? std::find_if(names.begin(), names.end(), matches) : names.lower_bound(text);
    return found != names.end() && matches(*found) ? std::string(NameOf(*found).substr(0, text.size())) : "";
  }

  std::string AtProvider(const KnownPolicy& policy, const std::string& provider, std::string_view text) const {
    const NameSet& models = policy.providers.at(provider).models;
    const std::string start = provider + "/";
    if (Same(prefix ? std::string_view(start).substr(0, text.size()) : start, text)) {
      return start.substr(0, text.size());
    }
    if (Same(start, text.substr(0, start.size()))) {
      if (const std::string rest = In(models, text.substr(start.size())); !rest.empty()) {
        return start + rest;
      }
    }
    const std::string registered = In(policy.models, start + std::string(text));
    return registered.empty() ? In(models, text) : registered.substr(start.size());
  }

  std::string Anywhere(const KnownPolicy& policy, std::string_view text, bool aliases) const {
    std::string found = In(policy.models, text);
    for (auto at = policy.providers.begin(); found.empty() && at != policy.providers.end(); ++at) {
      found = AtProvider(policy, at->first, text);
    }
    return found.empty() && aliases ? In(policy.aliases, text) : found;
  }
};

}  // namespace

std::string Respelled(const KnownPolicy& policy, std::string_view pattern, bool aliases) {
  const bool prefix = pattern.ends_with('*');
  pattern.remove_suffix(prefix ? 1 : 0);
  if (!NameSearch{.prefix = prefix, .any_case = false}.Anywhere(policy, pattern, aliases).empty()) {
    return "";
  }
  const std::string found = NameSearch{.prefix = prefix, .any_case = true}.Anywhere(policy, pattern, aliases);
  return prefix && !found.empty() ? found + "*" : found;
}

bool DeniesKnownModel(const KnownPolicy& policy, std::string_view entry) {
  const std::string_view first = entry.substr(0, entry.find('/'));
  const bool of_one_provider = first.size() < entry.size() && policy.providers.contains(first);
  const std::string_view pattern = of_one_provider ? entry.substr(first.size() + 1) : entry;
  const auto covers = [&](std::string_view provider, std::string_view model) {
    return (!of_one_provider || provider == first) && provider::CoversModel(pattern, provider::SplitModelName(model));
  };

  for (const auto& [name, known] : policy.providers) {
    for (const std::string& model : known.models) {
      if (covers(name, model)) {
        return true;
      }
    }
  }
  return std::ranges::any_of(policy.other_names, [&covers](const auto& stored) {
    const std::string_view provider = std::string_view(stored.first).substr(0, stored.first.find('/'));
    return std::ranges::any_of(stored.second, [&](const std::string& name) { return covers(provider, name); });
  });
}

std::string MistypedName(const KnownPolicy& policy, std::string_view name) {
  if (!NameSearch{.prefix = false, .any_case = false}.Anywhere(policy, name, /*aliases=*/true).empty()) {
    return "";
  }
  std::vector<std::string> known(policy.aliases.begin(), policy.aliases.end());
  for (const auto& [provider, listed] : policy.providers) {
    const std::string start = name.starts_with(provider + "/") ? provider + "/" : "";
    for (const std::string& model : listed.models) {
      known.push_back(start + model);
    }
  }
  const auto meant = std::ranges::find_if(known, [name](const auto& other) { return IsTypingError(name, other); });
  return meant == known.end() ? "" : *meant;
}

}  // namespace aurora::admin
