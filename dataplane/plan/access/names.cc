#include "dataplane/plan/access/names.h"

#include <algorithm>
#include <string_view>

#include "dataplane/base/types/aliases.h"
#include "dataplane/routing/auth/access.h"
#include "shared/base/model_pattern.h"
#include "shared/http/message.h"

namespace aurora::plan {
namespace {

// Adds the names that a pattern turns into this "provider/model".
void AddNamesByPattern(const model::Catalog& catalog, std::string_view qualified, ModelNames& names) {
  const auto add = [&](const model::Alias& alias) {
    for (const model::AliasTarget& target : alias.targets) {
      if (const std::string_view prefix = WithoutStar(target.model);
          target.model.ends_with('*') && qualified.starts_with(prefix)) {
        names.insert(std::string(WithoutStar(alias.name)).append(qualified.substr(prefix.size())));
      }
    }
  };
  for (const model::AliasPattern& pattern : catalog.alias_patterns) {
    add(pattern.alias);
    std::ranges::for_each(pattern.alias.rules, add);
  }
}

void AddNamesOfModel(const model::Catalog& catalog, const std::string& qualified, ModelNames& names) {
  names.insert(qualified);
  AddNamesByPattern(catalog, qualified, names);

  // The model's own name is a second way there, which matters only if an alias has taken the first.
  if (model::FindAlias(catalog, qualified) != nullptr) {
    names.insert(qualified.substr(qualified.find('/') + 1));
  }
}

void AddAliasNames(const model::Catalog& catalog, ModelNames& names) {
  model::ForEachAliasAndRule(catalog, [&names](const model::Alias& alias) { names.insert(alias.name); });
}

bool HasKnownModels(const model::Catalog& catalog, const model::Provider& provider) {
  return std::ranges::any_of(
      catalog.models, [&](const model::Model& known) { return &catalog.providers[known.provider_index] == &provider; });
}

// `name` is "provider/model" or "model". The name of an alias is taken for a model only where it can be one.
void AddAtEachProvider(const model::Catalog& catalog, const std::string& name, ModelNames& names) {
  if (name.contains('/') && catalog.provider_by_name.contains(name.substr(0, name.find('/')))) {
    AddNamesOfModel(catalog, name, names);
    return;
  }
  const bool is_alias = catalog.aliases.contains(name);
  for (const model::Provider& provider : catalog.providers) {
    const std::string qualified = provider.name + "/" + name;
    if (catalog.model_by_qualified_name.contains(qualified) ||
        (provider.models.empty() && !(is_alias && HasKnownModels(catalog, provider)))) {
      AddNamesOfModel(catalog, qualified, names);
    }
  }
}

}  // namespace

ModelNames NamesInCatalog(const model::Catalog& catalog) {
  ModelNames names;
  AddAliasNames(catalog, names);
  for (const auto& [qualified, index] : catalog.model_by_qualified_name) {
    AddNamesOfModel(catalog, qualified, names);
  }
  AddAtEachProvider(catalog, "*", names);
  return names;
}

ModelNames NamesInRules(const model::Catalog& catalog, const model::AuthKey& key) {
  ModelNames names;
  const auto add = [&](const model::ModelRules& rules) {
    if (!rules.allowed_models.has_value()) {
      return;
    }
    for (const std::string& entry : *rules.allowed_models) {
      if (model::FindAlias(catalog, entry) != nullptr) {
        names.insert(entry);
      }
      AddAtEachProvider(catalog, entry.ends_with('/') ? entry + "*" : entry, names);
    }
  };

  add(key);
  for (const auto& [path, rules] : catalog.team_rules) {
    if (policy::PathCovers(path, key.user_path)) {
      add(rules);
    }
  }
  return names;
}

ModelNames NamesLeadingTo(const model::Catalog& catalog, const std::string& wanted) {
  ModelNames names;
  AddAliasNames(catalog, names);
  AddAtEachProvider(catalog, wanted, names);
  for (const auto& [qualified, index] : catalog.model_by_qualified_name) {
    const model::Model& known = catalog.models[index];
    const std::string& provider = catalog.providers[known.provider_index].name;
    const auto is_wanted = [&](const std::string& name) {
      return http::EqualsIgnoreCase(name, wanted) ||
             http::EqualsIgnoreCase(std::string(provider).append("/").append(name), wanted);
    };
    if (is_wanted(known.id) || is_wanted(known.upstream_id)) {
      AddNamesOfModel(catalog, qualified, names);
    }
  }
  return names;
}

}  // namespace aurora::plan
