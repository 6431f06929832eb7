#include "controlplane/policy/kinds/personal_keys.h"

#include <functional>
#include <map>
#include <utility>

#include "shared/base/status.h"

namespace aurora::kinds {

absl::StatusOr<std::optional<std::string>> ResolvePersonalKeys(const replication::Row& row) {
  std::map<std::pair<int64_t, uint64_t>, v1::PersonalKey, std::greater<>> newest_first;
  for (const replication::Sibling& sibling : row.siblings) {
    v1::PersonalKeysSpec spec;
    if (!sibling.deleted && !spec.ParseFromString(sibling.spec)) {
      return InvalidArgument("spec: a list of personal keys does not parse");
    }
    for (const v1::PersonalKey& key : spec.keys()) {
      newest_first.emplace(std::pair(key.created_unix_s(), key.id()), key);
    }
  }

  v1::PersonalKeysSpec united;
  for (const auto& [order, key] : newest_first) {
    if (united.keys_size() < 2 * kPersonalKeysMax) {
      *united.add_keys() = key;
    }
  }
  return newest_first.empty() ? std::nullopt : std::optional(united.SerializeAsString());
}

}  // namespace aurora::kinds
