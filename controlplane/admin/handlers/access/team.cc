#include "controlplane/admin/handlers/access/team.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/access/team_edits.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/loosening.h"
#include "controlplane/policy/kinds/resolve.h"
#include "controlplane/policy/kinds/spending.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "shared/people/owner.h"
#include "shared/schema/kinds.h"

namespace aurora::admin::team {
namespace {

constexpr std::string_view kPathScope = "path:";
constexpr std::string_view kKeyScope = "key:";

bool IsTeam(const Caller& caller) {
  return caller.role == access::kTeam;
}

// "keys, budgets and rate limits"
std::string TeamKinds() {
  std::vector<std::string> groups;
  for (const schema::KindInfo& info : schema::kKindTable) {
    if (info.team != schema::TeamAccess::kDenied) {
      groups.push_back(absl::StrReplaceAll(std::string(info.names.group), {{"-", " "}}));
    }
  }
  return absl::StrJoin(groups.begin(), groups.end() - 1, ", ") + " and " + groups.back();
}

std::optional<std::string> PathOfKey(store::Reader& reader, const std::string& id) {
  const absl::StatusOr<store::Entry> entry = reader.Get(schema::kAuthKey, id);
  v1::AuthKeyResolved key;
  if (!entry.ok() || !entry->resolved.has_value() || !key.ParseFromString(*entry->resolved)) {
    return std::nullopt;
  }
  return key.spec().user_path();
}

// The user path that a budget or rate limit is about.
std::optional<std::string> PathOfScope(store::Reader& reader, const std::string& scope) {
  if (scope.starts_with(kPathScope)) {
    return scope.substr(kPathScope.size());
  }
  return scope.starts_with(kKeyScope) ? PathOfKey(reader, scope.substr(kKeyScope.size())) : std::nullopt;
}

// `value`: a value in force, or with `written` the spec of a write. They differ for keys only.
std::optional<std::string> PathOf(store::Reader& reader, std::string_view kind, const std::string& value,
                                  bool written) {
  switch (schema::InfoOfKind(kind).team) {
    case schema::TeamAccess::kByUserPath: {
      v1::AuthKeyResolved key;
      const bool read = written ? key.mutable_spec()->ParseFromString(value) : key.ParseFromString(value);
      return read ? std::optional(key.spec().user_path()) : std::nullopt;
    }
    case schema::TeamAccess::kByScope:
      return PathOfScope(reader, kinds::ScopeOf(kind, value).value_or(""));
    case schema::TeamAccess::kDenied:
      break;
  }
  return std::nullopt;
}

bool IsEnforced(const store::Entry& limit) {
  // Disabling a limit loosens it only if it was enabled. A value without fields is a disabled one.
  return limit.resolved.has_value() && kinds::Loosens(limit.kind, *limit.resolved, "");
}

// "FIELD: " for the field by which `written` allows more than `limit`. Absent: it allows no more.
std::optional<std::string> LooserThan(const store::Entry& limit, const std::string& written) {
  if (!limit.resolved.has_value() || !kinds::Loosens(limit.kind, *limit.resolved, written)) {
    return std::nullopt;
  }
  const kinds::Kind& kind = *kinds::Find(kinds::All(), limit.kind);
  const std::unique_ptr<google::protobuf::Message> before(kind.prototype()->New());
  const std::unique_ptr<google::protobuf::Message> after(kind.prototype()->New());
  const bool parsed = before->ParseFromString(*limit.resolved) && after->ParseFromString(written);
  return parsed ? kinds::LoosenedField(*before, *after) + ": " : "";
}

// The limits of the team's own path are what others allow it. So are the defaults of its parent, which they replace.
absl::Status CheckOwnLimits(const Caller& caller, const store::EditContext& ctx, const replication::Write& write) {
  const store::Entry& before = ctx.current;
  if (before.kind == schema::kAuthKey || before.kind == schema::kTeam || !write.spec.has_value()) {
    return absl::OkStatus();
  }
  const std::string own = kinds::ScopeOf(before.kind, before.resolved.value_or(*write.spec)).value_or("");
  const std::string path = own.starts_with(kPathScope) ? own.substr(kPathScope.size()) : "";
  if (path.empty() || std::ranges::count(access::TeamPaths(caller.user_path), path) == 0) {
    return absl::OkStatus();
  }
  std::optional<std::string> looser;
  if (before.kind == schema::kCredit) {  // a new one loosens, and deleting one tightens
    looser = write.deleted                 ? std::nullopt
             : before.resolved.has_value() ? LooserThan(before, *write.spec)
                                           : "amount_usd: ";
  } else if (write.deleted) {
    looser = before.resolved.has_value() ? std::optional<std::string>("") : std::nullopt;
  } else if (IsEnforced(before)) {
    looser = LooserThan(before, *write.spec);
  } else {
    const std::string id = own.substr(0, own.rfind('/')) + "/*" + before.id.substr(own.size());
    const absl::StatusOr<store::Entry> fallback = ctx.reader.Get(before.kind, id);
    looser = fallback.ok() ? LooserThan(*fallback, *write.spec) : std::nullopt;
    if (before.kind == schema::kModelBudget && fallback.ok() && IsEnforced(*fallback)) {
      // Its new counter would lack all spending without usage rows.
      return PermissionDenied("name: a team cannot replace the model budget " + id + "; add one with another name");
    }
  }
  return looser ? PermissionDenied(*looser + "a team can tighten the limits of its own path " + path +
                                   ", not loosen or delete them; ask an administrator with the permission \"write\"")
                : absl::OkStatus();
}

// Whether a path is declared decides whether its parent's budget per person applies to it.
absl::Status CheckOwnTeam(const Caller& caller, const store::Entry& before, const replication::Write& write) {
  const bool is_own =
      before.kind == schema::kTeam && std::ranges::count(access::TeamPaths(caller.user_path), before.id) > 0;
  if (is_own && (write.deleted || !before.resolved.has_value())) {
    return PermissionDenied("path: a team can declare and delete the teams below " + before.id +
                            ", not itself; ask an administrator");
  }
  return absl::OkStatus();
}

absl::Status Outside(const Caller& caller, std::string_view field, std::string_view path) {
  return PermissionDenied(std::string(field) + ": " + kinds::Quote(path) + " is outside " +
                          access::TeamPathsText(caller.user_path) +
                          ", which is all that this token administers; ask an administrator");
}

// The row as it is now must be the team's.
absl::Status CheckCurrent(const Caller& caller, const store::EditContext& ctx) {
  const store::Entry& now = ctx.current;
  if (!now.resolved.has_value() || MayRead(caller, ctx.reader, now)) {
    return absl::OkStatus();
  }
  return now.kind == schema::kAuthKey ? NotFound("no AuthKey " + kinds::Quote(now.id) + " at or below " +
                                                 access::TeamPathsText(caller.user_path))
                                      : Outside(caller, "scope", now.id);
}

// Another owner would take the key out of a block that the team may not lift.
absl::Status CheckBlockedOwner(const store::EditContext& ctx, const std::string& written) {
  AURORA_ASSIGN_OR_RETURN(const auto spec, DecodeStored<v1::AuthKeySpec>(written));
  AURORA_ASSIGN_OR_RETURN(const auto old, DecodeStored<v1::AuthKeyResolved>(ctx.current.resolved.value_or("")));
  const std::string owner = people::OwnerOf(old.spec()).name;
  if (owner.empty() || people::OwnerOf(spec).name == owner) {
    return absl::OkStatus();
  }

  const absl::StatusOr<store::Entry> block = ctx.reader.Get(schema::kPersonBlock, owner);
  if (block.ok() && block->row.facts.Disabled()) {
    return PermissionDenied("owner: " + kinds::Quote(owner) + " is blocked and knows this secret; create a new key");
  }
  return absl::OkStatus();
}

absl::Status CheckWritten(const Caller& caller, const store::EditContext& ctx, const std::string& written) {
  const store::Entry& now = ctx.current;
  if (now.kind == schema::kAuthKey) {
    AURORA_RETURN_IF_ERROR(CheckBlockedOwner(ctx, written));
  }
  const std::optional<std::string> path = PathOf(ctx.reader, now.kind, written, true);
  if (!path.has_value() || !access::Covers(caller.user_path, *path)) {
    return now.kind == schema::kAuthKey ? Outside(caller, "user_path", path.value_or(""))
                                        : Outside(caller, "scope", now.id);
  }
  return absl::OkStatus();
}

// A credit raises a budget, so it needs the same permission.
absl::Status CheckCreditOfKey(std::string_view team, const store::EditContext& ctx, const std::string& written) {
  AURORA_ASSIGN_OR_RETURN(const auto credit, DecodeStored<v1::CreditSpec>(written));
  const bool raises = !ctx.current.resolved.has_value() || LooserThan(ctx.current, written).has_value();
  const bool of_models = !credit.model_budget().empty();
  const std::string name = of_models ? credit.model_budget() : kinds::NameOfPeriod(credit.period());
  const auto budget = ctx.reader.Get(of_models ? schema::kModelBudget : schema::kBudget, credit.scope() + "@" + name);
  if (raises && budget.ok() && IsLimitOfOthers(team, *budget)) {
    return PermissionDenied("amount_usd: a team cannot raise the budget " + budget->id +
                            ", which another administrator has set; ask an administrator");
  }
  return absl::OkStatus();
}

// For keys, their limits and the model rules of teams. The limits of the paths below a team are all its own.
absl::Status CheckRestrictions(const Caller& caller, const store::EditContext& ctx, replication::Write& write) {
  const store::Entry& now = ctx.current;
  const bool is_limit_of_key = now.kind != schema::kAuthKey && now.id.starts_with(kKeyScope);
  if (now.kind != schema::kAuthKey && now.kind != schema::kTeam && !is_limit_of_key) {
    return absl::OkStatus();
  }

  const std::optional<std::string> path = now.resolved.has_value()
                                              ? team::PathOf(ctx.reader, now)
                                              : PathOf(ctx.reader, now.kind, write.spec.value_or(""), /*written=*/true);
  const std::vector<std::string> teams = access::TeamPaths(caller.user_path);
  const auto team = std::ranges::find_if(
      teams, [&path](const std::string& one) { return path.has_value() && access::Covers(one, *path); });
  if (team == teams.end()) {
    return absl::OkStatus();  // There is no such row, and the write creates none.
  }
  if (now.kind == schema::kCredit) {
    return write.deleted || !write.spec.has_value() ? absl::OkStatus() : CheckCreditOfKey(*team, ctx, *write.spec);
  }
  return CheckAndRecordEdit(*team, ctx, write);
}

store::Edit BoundEdit(const Caller& caller, store::Edit edit) {
  return [caller,
          edit = std::move(edit)](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_RETURN_IF_ERROR(CheckCurrent(caller, ctx));
    AURORA_ASSIGN_OR_RETURN(std::optional<replication::Write> write, edit(ctx));
    if (!write.has_value()) {
      return write;
    }
    AURORA_RETURN_IF_ERROR(CheckOwnTeam(caller, ctx.current, *write));
    AURORA_RETURN_IF_ERROR(CheckOwnLimits(caller, ctx, *write));
    if (write->spec.has_value() && !write->deleted) {
      AURORA_RETURN_IF_ERROR(CheckWritten(caller, ctx, *write->spec));
    }
    AURORA_RETURN_IF_ERROR(CheckRestrictions(caller, ctx, *write));
    return write;
  };
}

// `reserved`: the names and ids that the settings refer to.
absl::Status CheckGainedNames(const std::set<std::string>& reserved, const store::Entry& before,
                              const std::string& written) {
  AURORA_ASSIGN_OR_RETURN(const auto spec, DecodeStored<v1::AuthKeySpec>(written));
  AURORA_ASSIGN_OR_RETURN(const auto old, DecodeStored<v1::AuthKeyResolved>(before.resolved.value_or("")));
  const bool gains_name = spec.name() != old.spec().name() && reserved.contains(spec.name());
  const bool gains_id = !before.resolved.has_value() && reserved.contains(before.id);
  if (!gains_name && !gains_id) {
    return absl::OkStatus();
  }
  return PermissionDenied((gains_name ? "name: " + kinds::Quote(spec.name()) : "id: " + kinds::Quote(before.id)) +
                          " is reserved, because the settings server.jwt refer to it; choose another, or ask an "
                          "administrator");
}

}  // namespace

store::Edit ProtectJwtNames(const Caller& caller, const config::Jwt& jwt, store::Edit edit) {
  if (!IsTeam(caller)) {
    return edit;
  }
  std::set<std::string> reserved = {jwt.default_key};  // no key has an empty name or id
  for (const config::Jwt::Rule& rule : jwt.Rules()) {
    reserved.insert(rule.key);
  }
  return [reserved = std::move(reserved),
          edit = std::move(edit)](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(std::optional<replication::Write> write, edit(ctx));
    if (write.has_value() && write->spec.has_value() && !write->deleted) {
      AURORA_RETURN_IF_ERROR(CheckGainedNames(reserved, ctx.current, *write->spec));
    }
    return write;
  };
}

std::optional<std::string> PathOf(store::Reader& reader, const store::Entry& entry) {
  return entry.resolved.has_value() ? PathOf(reader, entry.kind, *entry.resolved, false) : std::nullopt;
}

bool MayRead(const Caller& caller, store::Reader& reader, const store::Entry& entry) {
  if (!IsTeam(caller)) {
    return true;
  }
  const std::optional<std::string> path = PathOf(reader, entry);
  return path.has_value() && access::Covers(caller.user_path, *path);
}

store::WriteRequest BoundWrite(const Caller& caller, store::WriteRequest request) {
  if (IsTeam(caller)) {
    request.edit = BoundEdit(caller, std::move(request.edit));
  }
  return request;
}

absl::Status BoundFilter(const Caller& caller, v1::UsageFilter* filter) {
  if (filter->user_path().empty() || filter->user_path() == caller.user_path) {
    filter->set_user_path(caller.user_path);  // all of its teams
    return absl::OkStatus();
  }
  if (filter->user_path().find(access::kTeamSeparator) != std::string::npos) {  // reports would read it as a list
    return Outside(caller, "user_path", filter->user_path());
  }
  filter->set_user_path(kinds::AskedUserPath(filter->user_path()));
  return access::Covers(caller.user_path, filter->user_path()) ? absl::OkStatus()
                                                               : Outside(caller, "user_path", filter->user_path());
}

absl::Status BoundKind(std::string_view kind) {
  return schema::InfoOfKind(kind).team != schema::TeamAccess::kDenied
             ? absl::OkStatus()
             : PermissionDenied("the role team has no access to " + kinds::Quote(kind) + ", only to " + TeamKinds() +
                                "; ask an administrator");
}

absl::Status BoundApply(const v1::ApplyRequest& request) {
  if (!request.owner().empty()) {
    return PermissionDenied(
        "owner: the role team cannot apply files under a name, because that may delete what "
        "others created; omit it");
  }
  for (const v1::ApplyDocument& document : request.documents()) {
    AURORA_RETURN_IF_ERROR(BoundKind(document.kind()));
  }
  return absl::OkStatus();
}

void BoundKey(const Caller& caller, v1::AuthKey* key) {
  if (key->user_path().empty()) {
    key->set_user_path(access::TeamPaths(caller.user_path).front());
  }
}

absl::Status CheckOwn(const Caller& caller, const v1::ExplainResponse& response) {
  if (caller.role != access::kTeam || access::Covers(caller.user_path, response.user_path())) {
    return absl::OkStatus();
  }
  return NotFound("no such request, and no key that would send it, at or below " +
                  access::TeamPathsText(caller.user_path));
}

}  // namespace aurora::admin::team
