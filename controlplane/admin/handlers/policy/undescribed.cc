#include "controlplane/admin/handlers/policy/undescribed.h"

#include <algorithm>
#include <functional>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/policy/kinds/resolve.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/store/values.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int kUndescribedInStatus = 100;
constexpr int kUndescribedListedMax = 10'000;

// Decides what the administrators of teams manage themselves.
class SelfService {
 public:
  absl::Status Load(store::Reader& reader, const config::Oidc& oidc) {
    constexpr std::string_view kTeamRole = "team:";
    std::vector<std::string> rules = oidc.roles;
    rules.push_back(oidc.default_role);
    for (const std::string& rule : rules) {
      const size_t equals = rule.rfind('=');
      if (const std::string role = equals == std::string::npos ? rule : rule.substr(equals + 1);
          role.starts_with(kTeamRole)) {
        paths_.insert(role.substr(kTeamRole.size()));
      }
    }

    return store::VisitAllValues(reader, schema::kAdminToken, [this](std::string_view /*id*/, std::string_view value) {
      if (const auto token = DecodeStored<v1::AdminTokenSpec>(std::string(value)); token.ok()) {
        paths_.insert(token->user_path());
      }
      return true;
    });
  }

  // An older version did not record who made a key, so it counts as a team's if that team administers its path.
  bool HasKey(const v1::AuthKeySpec& key) const {
    if (key.has_self_service()) {
      return key.self_service();
    }
    return !key.user_path().empty() && (paths_.contains(key.user_path()) || IsBelowTeam(key.user_path()));
  }

  // Pruning the limits of a key or a subteam that stays would loosen it. A credit only grants, and the limits of a
  // team's own path are those that the company sets.
  bool HasLimit(store::Reader& reader, std::string_view kind, std::string_view value) const {
    constexpr std::string_view kOfKey = "key:";
    constexpr std::string_view kOfPath = "path:";
    if (kind == schema::kCredit || schema::InfoOfKind(kind).team != schema::TeamAccess::kByScope) {
      return false;
    }

    const std::string scope = kinds::ScopeOf(kind, value).value_or("");
    if (scope.starts_with(kOfPath)) {
      const std::string_view path = std::string_view(scope).substr(kOfPath.size());
      return IsBelowTeam(path.ends_with("/*") ? path.substr(0, path.size() - 2) : path);
    }
    if (!scope.starts_with(kOfKey)) {
      return false;
    }
    const absl::StatusOr<store::Entry> entry = GetLive(reader, schema::kAuthKey, scope.substr(kOfKey.size()));
    v1::AuthKeyResolved key;
    return entry.ok() && key.ParseFromString(entry->resolved.value_or("")) && HasKey(key.spec());
  }

 private:
  bool IsBelowTeam(std::string_view path) const {
    while (path.size() > 1 && path.starts_with('/')) {
      path = path.substr(0, std::max<size_t>(path.rfind('/'), 1));
      if (paths_.contains(path)) {
        return true;
      }
    }
    return false;
  }

  std::set<std::string, std::less<>> paths_;  // those for which a token or an SSO group has the role team
};

// A price that a described one has superseded still counts for past requests. Any other overrides the files.
bool IsSupersededPrice(const UndescribedQuery& query, const EntityName& price) {
  const std::string selector = price.second.substr(0, price.second.rfind('@') + 1);
  const auto next = query.described.upper_bound(price);
  return next != query.described.end() && next->first == price.first && next->second.starts_with(selector) &&
         next->second <= selector + kinds::TimeText(query.now_ms / 1000);
}

std::vector<std::string_view> KindsInPruningOrder() {
  std::vector<std::string_view> kinds;
  for (const schema::KindInfo& info : schema::kKindTable) {
    if (schema::IsInFiles(info) && info.names.kind != schema::kAuthKey) {
      kinds.push_back(info.names.kind);
    }
  }
  std::ranges::sort(kinds, std::greater(), [](std::string_view kind) { return schema::InfoOfKind(kind).export_order; });
  return kinds;
}

v1::UndescribedEntity UndescribedOf(const EntityName& name, bool self_service) {
  v1::UndescribedEntity entity;
  entity.set_kind(name.first);
  entity.set_name(name.second);
  entity.set_self_service(self_service);
  return entity;
}

absl::Status AddUndescribedKeys(store::Reader& reader, const SelfService& teams, const UndescribedQuery& query,
                                std::vector<v1::UndescribedEntity>& found) {
  v1::AuthKeyResolved key;
  return store::VisitAllValues(reader, schema::kAuthKey, [&](std::string_view id, std::string_view value) {
    const EntityName name(schema::kAuthKey, id);
    if (query.described.contains(name) || !key.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
      return true;
    }

    const v1::AuthKeySpec& spec = key.spec();
    const bool has_expired = spec.has_expires_at() && spec.expires_at().seconds() <= query.now_ms / 1000;
    const bool works = key.enabled() && !has_expired;
    if (!key.has_deactivated_at() && (works || query.with_stopped_keys)) {
      found.push_back(UndescribedOf(name, teams.HasKey(spec)));
      found.back().set_label(spec.name() == id ? "" : spec.name());
    }
    return true;
  });
}

}  // namespace

absl::StatusOr<std::vector<v1::ApplySetSpec>> ReadApplySets(store::Reader& reader) {
  AURORA_ASSIGN_OR_RETURN(const auto entries, reader.List(schema::kApplySet, "", store::kListMax));
  std::vector<v1::ApplySetSpec> sets;
  for (const store::Entry& entry : entries) {
    AURORA_ASSIGN_OR_RETURN(sets.emplace_back(), DecodeStored<v1::ApplySetSpec>(entry.resolved.value_or("")));
  }
  return sets;
}

std::set<EntityName> DescribedBy(std::span<const v1::ApplySetSpec> sets, std::string_view except_owner) {
  std::set<EntityName> described;
  for (const v1::ApplySetSpec& set : sets) {
    for (const v1::ApplySetRow& row : set.rows()) {
      if (set.owner() != except_owner && IsInFiles(row)) {
        described.emplace(row.kind(), row.id());
      }
    }
  }
  return described;
}

std::string LabelOf(const store::Entry& entry) {
  v1::AuthKeyResolved key;
  const bool is_key = entry.kind == schema::kAuthKey && key.ParseFromString(entry.resolved.value_or(""));
  return is_key && key.spec().name() != entry.id ? key.spec().name() : "";
}

bool LimitsPrunedKey(store::Reader& reader, const std::set<EntityName>& described, std::string_view kind,
                     std::string_view value) {
  constexpr std::string_view kOfKey = "key:";
  const std::string scope = kind == schema::kCredit ? "" : kinds::ScopeOf(kind, value).value_or("");
  if (!scope.starts_with(kOfKey)) {
    return false;
  }

  const EntityName name(schema::kAuthKey, scope.substr(kOfKey.size()));
  const absl::StatusOr<store::Entry> entry = GetLive(reader, name.first, name.second);
  v1::AuthKeyResolved key;
  const bool exists = entry.ok() && key.ParseFromString(entry->resolved.value_or("")) && !key.has_deactivated_at();
  return exists && !key.enabled() && !described.contains(name);
}

absl::StatusOr<std::vector<v1::UndescribedEntity>> FindUndescribed(store::Reader& reader, const config::Oidc& oidc,
                                                                   const UndescribedQuery& query) {
  SelfService teams;
  AURORA_RETURN_IF_ERROR(teams.Load(reader, oidc));
  std::vector<v1::UndescribedEntity> found;
  AURORA_RETURN_IF_ERROR(AddUndescribedKeys(reader, teams, query, found));

  for (const std::string_view kind : KindsInPruningOrder()) {
    const auto add = [&](std::string_view id, std::string_view value) {
      const EntityName name(kind, id);
      const bool is_history = kind == schema::kPricing && IsSupersededPrice(query, name);
      if (query.described.contains(name) || is_history) {
        return true;
      }
      if (query.with_stopped_keys || !LimitsPrunedKey(reader, query.described, kind, value)) {
        found.push_back(UndescribedOf(name, teams.HasLimit(reader, kind, value)));
      }
      return true;
    };
    // Only the active version of a workflow has an effect, and the row of its scope names it.
    const std::string_view stored = kind == schema::kWorkflow ? schema::kWorkflowScope : kind;
    AURORA_RETURN_IF_ERROR(store::VisitAllValues(reader, stored, add));
  }
  return found;
}

v1::Undescribed SummarizeUndescribed(std::vector<v1::UndescribedEntity> found, int limit) {
  const auto of_teams = std::ranges::stable_partition(found, std::not_fn(&v1::UndescribedEntity::self_service));
  v1::Undescribed summary;
  summary.set_count(static_cast<int32_t>(found.size()));
  summary.set_self_service_count(static_cast<int32_t>(of_teams.size()));

  found.resize(std::min(found.size(), static_cast<size_t>(std::clamp(limit, 0, kUndescribedListedMax))));
  summary.mutable_entities()->Add(found.begin(), found.end());
  return summary;
}

absl::Status AddUndescribed(store::Reader& reader, const config::Oidc& oidc, int64_t now_ms,
                            v1::GetNodeStatusResponse& status) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<v1::ApplySetSpec> sets, ReadApplySets(reader));
  const UndescribedQuery query{.described = DescribedBy(sets, /*except_owner=*/""), .now_ms = now_ms};
  if (query.described.empty()) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(std::vector<v1::UndescribedEntity> found, FindUndescribed(reader, oidc, query));
  *status.mutable_undescribed() = SummarizeUndescribed(std::move(found), kUndescribedInStatus);
  return absl::OkStatus();
}

}  // namespace aurora::admin
