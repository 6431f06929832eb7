#include "dataplane/limits/driver/budget_labels.h"

#include <algorithm>

#include "shared/base/user_path.h"

namespace aurora::limits {

void BudgetLabels::FindTopLevelTeams(const model::Snapshot& snapshot) {
  const std::pair position(snapshot.epoch, snapshot.seq);
  if (std::exchange(position_, position) == position) {
    return;
  }

  top_level_teams_.clear();
  StringSet people;
  for (const auto& shard : snapshot.key_shards) {
    if (shard == nullptr) {
      continue;
    }
    for (const auto& [hash, secret] : *shard) {
      const model::AuthKey& key = *secret.key;
      const std::string_view top = std::string_view(key.user_path).substr(0, key.user_path.find('/', 1));
      const bool ends_in_owner = key.owner_hash != 0 && key.owner.empty();
      const bool is_person = top.contains('@') || (ends_in_owner && top == key.user_path);
      if (StringSet& paths = is_person ? people : top_level_teams_; !paths.contains(top)) {
        paths.emplace(top);
      }
    }
  }
  for (const std::string& person : people) {
    top_level_teams_.erase(person);
  }
}

std::string BudgetLabels::PublicPathOf(std::string_view path, const model::SharedLimits& limits) const {
  std::string_view team = path;
  while (team.size() > 1 && !limits.teams.contains(team) && !top_level_teams_.contains(team)) {
    team = PathAbove(team);
  }
  return team == path ? std::string(path) : std::string(team) + "/*";
}

std::vector<BudgetUse> BudgetLabels::Apply(std::span<const BudgetUse> uses, const model::Snapshot& snapshot) {
  constexpr std::string_view kPathPrefix = "path:";
  std::vector<BudgetUse> labelled;
  StringMap<size_t> positions;
  for (BudgetUse use : uses) {
    if (use.path != nullptr) {
      FindTopLevelTeams(snapshot);
      use.name.replace(kPathPrefix.size(), use.path->size(), PublicPathOf(*use.path, *snapshot.shared_limits));
    }
    const size_t at = positions.try_emplace(use.name, labelled.size()).first->second;
    if (at == labelled.size()) {
      labelled.push_back({std::move(use.name), use.spent});
    }
    labelled[at].spent = std::max(labelled[at].spent, use.spent);
  }
  return labelled;
}

}  // namespace aurora::limits
