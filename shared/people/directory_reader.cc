#include "shared/people/directory_reader.h"

#include "shared/base/status.h"
#include "shared/config/openid/jwt.h"
#include "shared/people/directory.h"
#include "shared/schema/kinds.h"

namespace aurora::people {
namespace {

template <class Spec, class Visit>
absl::Status ForEachValue(sqlite::Database& policy, std::string_view kind, Visit visit) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, policy.Prepare("SELECT id, spec FROM resolved WHERE kind = ?1"));
  rows.BindText(1, kind);
  Spec spec;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      return absl::OkStatus();
    }
    const std::string_view bytes = rows.Blob(1);
    if (spec.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
      visit(rows.Text(0), spec);
    }
  }
}

}  // namespace

std::vector<std::string> KeysOfTokens(const config::Jwt& jwt) {
  std::vector<std::string> keys = {jwt.default_key};  // No key has an empty name or id.
  for (const config::Jwt::Rule& rule : jwt.Rules()) {
    keys.push_back(rule.key);
  }
  return keys;
}

absl::StatusOr<SharedDirectory> DirectoryReader::Read(sqlite::Database& policy) {
  AURORA_ASSIGN_OR_RETURN(const schema::Position head, schema::HeadPosition(policy));
  AURORA_ASSIGN_OR_RETURN(const bool current, IsCurrent(policy, head));
  if (!current) {
    AURORA_ASSIGN_OR_RETURN(directory_, Load(policy));
  }
  read_at_ = head;
  return directory_;
}

absl::StatusOr<bool> DirectoryReader::IsCurrent(sqlite::Database& policy, schema::Position head) const {
  if (directory_ == nullptr || head.epoch != read_at_.epoch || head.seq < read_at_.seq) {
    return false;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement changes,
                          policy.Prepare("SELECT 1 FROM change WHERE seq > ?1 AND kind IN (?2, ?3, ?4) LIMIT 1"));
  changes.Bind(1, static_cast<int64_t>(read_at_.seq));
  changes.BindText(2, schema::kAuthKey).BindText(3, schema::kTeam).BindText(4, schema::kPersonBlock);
  AURORA_ASSIGN_OR_RETURN(const bool changed, changes.Step());
  return !changed;
}

absl::StatusOr<SharedDirectory> DirectoryReader::Load(sqlite::Database& policy) const {
  const auto directory = std::make_shared<Directory>();
  const auto add_key = [&](std::string_view id, const v1::AuthKeyResolved& key) {
    directory->AddKey(id, key, keys_of_tokens_.contains(id) || keys_of_tokens_.contains(key.spec().name()));
  };
  const auto add_team = [&](std::string_view /*id*/, const v1::TeamSpec& team) { directory->AddTeam(team); };
  const auto add_block = [&](std::string_view id, const v1::PersonBlockSpec& block) { directory->AddBlock(id, block); };

  AURORA_RETURN_IF_ERROR(ForEachValue<v1::AuthKeyResolved>(policy, schema::kAuthKey, add_key));
  AURORA_RETURN_IF_ERROR(ForEachValue<v1::TeamSpec>(policy, schema::kTeam, add_team));
  AURORA_RETURN_IF_ERROR(ForEachValue<v1::PersonBlockSpec>(policy, schema::kPersonBlock, add_block));
  return SharedDirectory(directory);
}

}  // namespace aurora::people
