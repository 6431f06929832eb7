#include "controlplane/admin/handlers/policy/team_deletion.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/store/values.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

struct WorkingKey {
  std::string id;
  std::string name;
};

absl::StatusOr<std::vector<WorkingKey>> FindWorkingKeys(store::Reader& reader, const std::string& path,
                                                        int64_t now_ms) {
  std::vector<WorkingKey> keys;
  const auto add = [&](std::string_view id, std::string_view value) {
    v1::AuthKeyResolved key;
    if (!value.contains(path) || !key.ParseFromString(std::string(value))) {
      return true;
    }
    const v1::AuthKeySpec& spec = key.spec();
    const bool is_expired = spec.has_expires_at() && spec.expires_at().seconds() <= now_ms / 1000;
    const bool works = key.enabled() && !key.has_deactivated_at() && !is_expired;
    if (works && access::Covers(path, spec.user_path())) {
      keys.push_back({std::string(id), spec.name()});
    }
    return true;
  };
  AURORA_RETURN_IF_ERROR(store::VisitAllValues(reader, schema::kAuthKey, add));
  return keys;
}

// Returns "Team /sales has 2 working keys (a, b)".
std::string DescribeWorkingKeys(const std::string& path, const std::vector<WorkingKey>& keys) {
  constexpr size_t kNamedMax = 5;
  std::string names;
  for (size_t i = 0; i < std::min(keys.size(), kNamedMax); ++i) {
    absl::StrAppend(&names, i == 0 ? "" : ", ", keys[i].name);
  }
  return absl::StrCat("Team ", path, " has ", keys.size(), keys.size() == 1 ? " working key (" : " working keys (",
                      names, keys.size() > kNamedMax ? " and more)" : ")");
}

struct TeamDeletion {
  store::Entry deleted;
  bool revokes = false;
};

}  // namespace

absl::StatusOr<bool> StopKeysOfTeam(const store::Transaction& tx, const Caller& caller, const std::string& path,
                                    KeysOfTeam wanted, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<WorkingKey> keys, FindWorkingKeys(tx.reader, path, now_ms));
  if (!keys.empty() && wanted == KeysOfTeam::kMustNotWork) {
    return FailedPrecondition(DescribeWorkingKeys(path, keys) +
                              "; move or revoke them, or disable them with --disable-keys (in the API: disable_keys)");
  }
  for (const WorkingKey& key : keys) {
    AURORA_RETURN_IF_ERROR(tx.write(DisableKeyWrite(caller, key.id)).status());
  }
  return !keys.empty();
}

void DeleteTeam(const Deps& deps, const Caller& caller, const std::string& path, const v1::DeleteEntityRequest& request,
                Reply<v1::DeleteEntityResponse> reply) {
  const auto deletion = std::make_shared<TeamDeletion>();
  const store::WriteRequest remove = WithPrecondition(deps.entity_kinds, caller, std::string(schema::kTeam), path,
                                                      DeleteWrite(caller, schema::kTeam, path));
  const auto work = [=, keys = request.disable_keys() ? KeysOfTeam::kDisable : KeysOfTeam::kMustNotWork,
                     now_ms = deps.unix_ms()](const store::Transaction& tx) -> absl::Status {
    // This comes first, so that only a caller who may delete the team learns of its keys.
    AURORA_ASSIGN_OR_RETURN(store::WriteResult result, tx.write(remove));
    deletion->deleted = std::move(result.entry);

    AURORA_ASSIGN_OR_RETURN(deletion->revokes, StopKeysOfTeam(tx, caller, path, keys, now_ms));
    return absl::OkStatus();
  };

  TransactWrites(deps, work,
                 [&deps, options = request.options(), deletion, reply = std::move(reply)](const absl::Status& status) {
                   if (!status.ok()) {
                     reply(status);
                     return;
                   }
                   ReplyMaybeRevoked(deps.enforcement, deletion->deleted, options, deletion->revokes,
                                     v1::DeleteEntityResponse(), reply);
                 });
}

absl::StatusOr<std::string> WhyTeamIsNotPruned(store::Reader& reader, const std::string& path, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<WorkingKey> keys, FindWorkingKeys(reader, path, now_ms));
  if (keys.empty()) {
    return "";
  }
  return absl::StrCat(DescribeWorkingKeys(path, keys), ", so it cannot be pruned; describe it in the files, move or ",
                      "disable the keys, or run `aurora-ctl teams delete ", path, " --disable-keys`");
}

}  // namespace aurora::admin
