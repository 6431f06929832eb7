// AdminToken: who may use the admin API, and with which role. Name, role and path never change after the first write.
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/kind_of.h"
#include "controlplane/policy/kinds/resolve.h"
#include "controlplane/policy/kinds/secrets.h"
#include "controlplane/policy/kinds/validate.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/base/status.h"

namespace aurora::kinds {

absl::Status Validate(const v1::AdminTokenSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckSegment("name", spec.name()));
  if (spec.name() == "token" || spec.name() == "dashboard") {
    return Bad("name", Quote(spec.name()) + " is reserved for the master key in the audit log; choose another");
  }
  if (!access::IsRole(spec.role())) {
    return Bad("role", Quote(spec.role()) + " is unknown; allowed are " + access::RoleNames());
  }
  if (spec.user_path().empty() == (spec.role() == access::kTeam)) {
    return Bad("user_path", spec.user_path().empty() ? "is required for the role team, such as /team"
                                                     : "is only for the role team; leave it out");
  }
  AURORA_RETURN_IF_ERROR(CheckUserPath("user_path", spec.user_path()));
  AURORA_RETURN_IF_ERROR(CheckTime("expires_at", spec.expires_at().seconds(), spec.expires_at().nanos()));
  AURORA_RETURN_IF_ERROR(CheckCount("secrets", spec.secrets_size(), 10));
  for (const v1::KeySecret& s : spec.secrets()) {
    if (s.sha256().size() != 32) {
      return Bad("secrets", "a hash is not 32 bytes");
    }
  }
  return absl::OkStatus();
}

Value ResolveAdminToken(const replication::Row& row) {
  const replication::Sibling* newest = row.Newest();
  const bool deleted = std::any_of(row.siblings.begin(), row.siblings.end(), [](const auto& s) { return s.deleted; });
  if (newest == nullptr || deleted || row.facts.ended_at.has_value()) {
    return std::nullopt;
  }
  AURORA_ASSIGN_OR_RETURN(v1::AdminTokenSpec spec, Decode<v1::AdminTokenSpec>(newest->spec));
  for (const replication::Sibling& sibling : row.siblings) {
    if (&sibling != newest) {
      AURORA_ASSIGN_OR_RETURN(const v1::AdminTokenSpec other, Decode<v1::AdminTokenSpec>(sibling.spec));
      TakeEarlierExpiry(other, spec);
      UniteSecrets(other, spec);
      spec.set_owner(spec.owner().empty() ? other.owner() : spec.owner());  // A rotation must not drop a new owner.
    }
  }
  KeepWorkingSecrets(row.facts.revoked, spec);
  return spec.SerializeAsString();
}

}  // namespace aurora::kinds
