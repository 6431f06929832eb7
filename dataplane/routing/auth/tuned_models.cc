#include "dataplane/routing/auth/tuned_models.h"

#include <algorithm>
#include <array>

#include "dataplane/base/types/aliases.h"
#include "shared/base/user_path.h"
#include "shared/provider/model_names.h"

namespace aurora::policy {
namespace {

// Returns null if the model has no owner.
const model::TunedModel* FindTunedModel(const model::Catalog& catalog, std::string_view provider_name,
                                        std::string_view name) {
  std::array<char, 512> buffer;
  if (catalog.tuned_models.empty() || name.size() > buffer.size()) {
    return nullptr;
  }
  std::ranges::transform(name, buffer.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; });
  const std::string_view lower(buffer.data(), name.size());

  auto found = catalog.tuned_models.find(lower);
  if (const size_t checkpoint = lower.find(":ckpt-step-");
      found == catalog.tuned_models.end() && checkpoint != std::string_view::npos) {
    found = catalog.tuned_models.find(lower.substr(0, checkpoint));
  }
  if (found == catalog.tuned_models.end()) {
    return nullptr;
  }

  // Two providers can be one account. But a name that a team has chosen must not stop a model of another provider.
  const auto own = std::ranges::find(found->second, provider_name, &model::TunedModel::provider);
  if (own != found->second.end()) {
    return &*own;
  }
  return provider::SplitModelName(name).tuned ? &found->second.front() : nullptr;
}

bool SharesObjects(const model::Catalog& catalog, std::string_view provider_name) {
  const auto found = catalog.provider_by_name.find(provider_name);
  return found != catalog.provider_by_name.end() && catalog.providers[found->second].share_objects;
}

bool NamesModelInTarget(const model::Alias& alias, std::string_view name) {
  return std::ranges::any_of(alias.targets,
                             [name](const model::AliasTarget& one) { return one.model.ends_with(name); });
}

// A pattern such as "*" passes on any name that the client writes, so it shares only the models that it spells out.
bool IsSharedByAlias(const model::Catalog& catalog, const Target& target) {
  const model::Alias* const alias = target.asked.empty() ? nullptr : model::FindAlias(catalog, target.asked);
  if (alias == nullptr) {
    return false;
  }
  const auto names_model = [&target](const model::Alias& one) { return NamesModelInTarget(one, target.model); };
  return names_model(*alias) || std::ranges::any_of(alias->rules, names_model);
}

}  // namespace

bool IsInTeamOfModel(std::string_view key_path, bool is_persons_path, std::string_view team) {
  if (team.size() <= 1) {
    return (is_persons_path ? PathAbove(key_path) : key_path).size() <= 1;
  }
  return key_path.size() > 1 && (IsWithinPath(key_path, team) || IsWithinPath(team, key_path));
}

bool IsTunedByOthers(const model::AuthKey& key, const model::Catalog& catalog, const Target& target) {
  const model::TunedModel* const tuned = FindTunedModel(catalog, target.provider, target.model);
  if (tuned == nullptr) {
    return false;
  }
  const bool is_persons_path = key.owner_hash != 0 && key.owner.empty();
  return !IsInTeamOfModel(key.user_path, is_persons_path, tuned->team) && !SharesObjects(catalog, target.provider) &&
         !IsSharedByAlias(catalog, target);
}

bool IsHiddenFromLists(const model::AuthKey& key, const model::Catalog& catalog, const model::Model& model) {
  const bool keeps_unowned = !catalog.has_teams || (key.user_path.size() <= 1 && key.provider_admin);
  if (keeps_unowned || model.registered || model.provider_index >= catalog.providers.size()) {
    return false;
  }

  const model::Provider& account = catalog.providers[model.provider_index];
  const bool is_configured = !account.models.empty();
  if (is_configured || account.share_objects || !provider::SplitModelName(model.id).tuned) {
    return false;
  }
  return FindTunedModel(catalog, account.name, model.id) == nullptr;
}

}  // namespace aurora::policy
