#include "controlplane/policy/kinds/team.h"

#include "controlplane/policy/kinds/declared.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/loosening.h"
#include "shared/base/status.h"

namespace aurora::kinds {

absl::Status TeamRules::Validate(const Spec& spec) {
  AURORA_RETURN_IF_ERROR(CheckDeclared(spec));
  if (spec.path() == "/" || spec.path().find('*') != std::string::npos) {
    return Bad("path", Quote(spec.path()) + " is not a team; allowed is a path such as /sales");
  }
  return spec.has_metadata() ? CheckJsonObject("metadata", spec.metadata().text()) : absl::OkStatus();
}

absl::Status TeamRules::Complete(std::string_view name, int64_t /*now_s*/, Spec* spec) {
  spec->set_path(AskedUserPath(spec->path()));
  return TakeName("path", AskedUserPath(name), spec->mutable_path());
}

bool TeamRules::Loosens(const Spec& before, const Spec& after) {
  return !LoosenedField(before, after).empty();
}

absl::StatusOr<std::optional<std::string>> ResolvePersonBlock(const replication::Row& row) {
  if (row.Newest() == nullptr) {
    return std::nullopt;
  }
  v1::PersonBlockSpec block;
  if (!block.ParseFromString(row.Newest()->spec)) {
    return InvalidArgument("spec: a block does not parse");
  }
  block.set_active(row.facts.Disabled());
  return block.SerializeAsString();
}

}  // namespace aurora::kinds
