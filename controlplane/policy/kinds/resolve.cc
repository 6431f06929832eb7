#include "controlplane/policy/kinds/resolve.h"

#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <tuple>

#include "aurora/v1/erasure.pb.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/kinds/calendar.h"
#include "controlplane/policy/kinds/capacity.h"
#include "controlplane/policy/kinds/kind_of.h"
#include "controlplane/policy/kinds/mcp_server.h"
#include "controlplane/policy/kinds/personal_keys.h"
#include "controlplane/policy/kinds/placeholder_key.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/kinds/secrets.h"
#include "controlplane/policy/kinds/sign_out.h"
#include "controlplane/policy/kinds/spending.h"
#include "controlplane/policy/kinds/stored_object.h"
#include "controlplane/policy/kinds/team.h"
#include "controlplane/policy/kinds/webhook.h"
#include "shared/base/status.h"
#include "shared/crypto/seal.h"
#include "shared/fields/stored_form.h"
#include "shared/schema/kinds.h"

namespace aurora::kinds {
namespace {

// The sibling with the greatest (hlc, dot) among those that are no deletes.
const replication::Sibling* NewestLive(const replication::Row& row) {
  const replication::Sibling* newest = nullptr;
  for (const replication::Sibling& s : row.siblings) {
    if (!s.deleted && (newest == nullptr || std::tie(newest->hlc, newest->dot) < std::tie(s.hlc, s.dot))) {
      newest = &s;
    }
  }
  return newest;
}

int64_t Stricter(int64_t a, int64_t b) {
  return a == 0 ? b : b == 0 ? a : std::min(a, b);
}  // 0 = no limit

void TakeStricterLimits(const v1::RateLimits& other, v1::RateLimits& limits) {
  limits.set_requests_per_minute(
      Stricter(limits.requests_per_minute(), other.requests_per_minute()));
  limits.set_requests_per_day(Stricter(limits.requests_per_day(), other.requests_per_day()));
  limits.set_tokens_per_minute(Stricter(limits.tokens_per_minute(), other.tokens_per_minute()));
  limits.set_tokens_per_day(Stricter(limits.tokens_per_day(), other.tokens_per_day()));
  limits.set_concurrent_requests(
      Stricter(limits.concurrent_requests(), other.concurrent_requests()));
}

// An absent list allows everything, an empty one nothing; two lists are reduced to their intersection (rule A4,
// docs/internals/replication.md). The result is sorted, so it does not depend on the order in which siblings are
// merged.
void Intersect(const v1::StringList& other, bool present, v1::StringList* list) {
  const std::set<std::string> theirs(other.values().begin(), other.values().end());
  std::set<std::string> both = theirs;
  if (present) {
    both.clear();
    for (const std::string& v : list->values()) {
      if (theirs.contains(v)) {
        both.insert(v);
      }
    }
  }
  list->clear_values();
  for (const std::string& v : both) {
    list->add_values(v);
  }
}

template <class List>
void Union(const List& other, List* list) {
  std::set<std::string> all(list->begin(), list->end());
  all.insert(other.begin(), other.end());
  list->Clear();
  for (const std::string& v : all) {
    list->Add(std::string(v));
  }
}

void MergeConcurrent(const v1::AuthKeySpec& other, v1::AuthKeySpec& spec) {
  TakeStricterLimits(other.rate_limits(), *spec.mutable_rate_limits());
  TakeEarlierExpiry(other, spec);
  const bool had_providers = spec.has_allowed_providers();
  if (other.has_allowed_providers()) {
    Intersect(other.allowed_providers(), had_providers, spec.mutable_allowed_providers());
  }
  const bool had_models = spec.has_allowed_models();
  if (other.has_allowed_models()) {
    Intersect(other.allowed_models(), had_models, spec.mutable_allowed_models());
  }
  Union(other.denied_models(), spec.mutable_denied_models());
  v1::StringList mine;
  v1::StringList theirs;
  mine.mutable_values()->Swap(spec.mutable_tools());
  *theirs.mutable_values() = other.tools();
  Intersect(theirs, true, &mine);
  spec.mutable_tools()->Swap(mine.mutable_values());
  spec.set_provider_admin(spec.provider_admin() && other.provider_admin());
  if (PriorityOf(other) < PriorityOf(spec)) {
    spec.set_priority(other.priority());
  }
  UniteSecrets(other, spec);
}

Value ResolveAuthKey(const replication::Row& row) {
  const replication::Sibling* newest = row.Newest();
  const bool deleted = std::any_of(row.siblings.begin(), row.siblings.end(),
                                   [](const auto& s) { return s.deleted; });
  if (newest == nullptr || deleted) {
    return std::nullopt;  // a delete wins (rule A3)
  }
  AURORA_ASSIGN_OR_RETURN(v1::AuthKeySpec spec, Decode<v1::AuthKeySpec>(newest->spec));
  for (const replication::Sibling& sibling : row.siblings) {
    if (&sibling != newest) {
      AURORA_ASSIGN_OR_RETURN(v1::AuthKeySpec other, Decode<v1::AuthKeySpec>(sibling.spec));
      MergeConcurrent(other, spec);
    }
  }
  KeepWorkingSecrets(row.facts.revoked, spec);  // rule A5
  v1::AuthKeyResolved resolved;
  *resolved.mutable_spec() = std::move(spec);
  resolved.set_enabled(!row.facts.Disabled());
  if (row.facts.ended_at) {
    const auto ms = static_cast<int64_t>(row.facts.ended_at->unix_ms);
    resolved.mutable_deactivated_at()->set_seconds(ms / 1000);
    resolved.mutable_deactivated_at()->set_nanos(static_cast<int32_t>(ms % 1000) * 1'000'000);
  }
  return resolved.SerializeAsString();
}

absl::StatusOr<v1::GuardrailSpec> DecodeGuardrail(const replication::Sibling& sibling) {
  return Decode<v1::GuardrailSpec>(fields::FromStoredForm(schema::kGuardrail, sibling.spec));
}

// Enabled wins over disabled, and enforcing over monitoring; a delete loses to a concurrent edit.
Value ResolveGuardrail(const replication::Row& row) {
  const replication::Sibling* newest = NewestLive(row);
  if (newest == nullptr) {
    return std::nullopt;
  }
  AURORA_ASSIGN_OR_RETURN(v1::GuardrailSpec spec, DecodeGuardrail(*newest));
  replication::Row enforcing;
  replication::Row monitoring;
  for (const replication::Sibling& sibling : row.siblings) {
    if (!sibling.deleted) {
      AURORA_ASSIGN_OR_RETURN(const v1::GuardrailSpec one, DecodeGuardrail(sibling));
      if (one.enabled()) {
        (one.action() == v1::GUARDRAIL_ACTION_MONITOR ? monitoring : enforcing).siblings.push_back(sibling);
      }
    }
  }
  if (enforcing.siblings.empty()) {
    return monitoring.siblings.empty() ? newest->spec : NewestLive(monitoring)->spec;
  }
  if (spec.enabled() || spec.action() == v1::GUARDRAIL_ACTION_MONITOR) {
    return NewestLive(enforcing)->spec;
  }
  spec.set_enabled(true);
  return spec.SerializeAsString();
}

template <class Spec>
Value Newest(const replication::Row& row) {
  return ResolveNewest(row, CheckBytes<Spec>);
}

template <class Rules>
Value NewestWith(const replication::Row& row) {
  return ResolveNewest(row, CheckBytesWith<Rules>);
}

template <class Rules>
Value OnceWith(const replication::Row& row) {
  return ResolveOnce(row, CheckBytesWith<Rules>);
}

// Only its reader has the key, and checks the content.
Value NewestEncrypted(const replication::Row& row) {
  return ResolveNewest(row, [](std::string_view spec) {
    return crypto::SealedKeyId(spec).empty() ? InvalidArgument("the value is not encrypted") : absl::OkStatus();
  });
}

Value ResolveErasure(const replication::Row& row) {
  return ResolveOnce(row, [](std::string_view bytes) {
    v1::Erasure erasure;
    const bool parses = erasure.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
    return parses ? absl::OkStatus() : InvalidArgument("the value is no erasure");
  });
}

constexpr Kind Own(std::string_view name, ResolveFunction resolve) {
  Kind kind;
  kind.name = name;
  kind.resolve = resolve;
  return kind;
}

constexpr std::array kAllKinds = {
    Own(schema::kAuthKey, ResolveAuthKey),
    Own(schema::kAdminToken, ResolveAdminToken),
    Own(schema::kProvider, Newest<v1::ProviderSpec>),
    Own(schema::kModel, Newest<v1::ModelSpec>),
    Own(schema::kAlias, Newest<v1::AliasSpec>),
    Own(schema::kModelOverride, Newest<v1::ModelOverrideSpec>),
    Own(schema::kWorkflowScope, Newest<v1::WorkflowScopeSpec>),
    Own(schema::kApplySet, Newest<v1::ApplySetSpec>),
    Own(schema::kAppliedFile, NewestEncrypted),
    Own(schema::kErasure, ResolveErasure),
    Own(schema::kPersonBlock, ResolvePersonBlock),
    Own(schema::kStoredObject, ResolveStoredObject),
    Own(schema::kObjectKey, ResolveObjectKey),
    Own(schema::kPlaceholderKey, ResolvePlaceholderKey),
    Own(schema::kPersonalKeys, ResolvePersonalKeys),
    Own(schema::kSignOut, ResolveSignOut),
    KindOf<GuardrailRules>(ResolveGuardrail),
    KindOf<TeamRules>(NewestWith<TeamRules>),
    KindOf<BudgetRules>(NewestWith<BudgetRules>),
    KindOf<ModelBudgetRules>(NewestWith<ModelBudgetRules>),
    KindOf<CreditRules>(NewestWith<CreditRules>),
    KindOf<SessionCapRules>(NewestWith<SessionCapRules>),
    KindOf<McpServerRules>(NewestWith<McpServerRules>),
    KindOf<WebhookRules>(NewestWith<WebhookRules>),
    KindOf<CapacityRules>(NewestWith<CapacityRules>),
    KindOf<CatalogRules>(NewestWith<CatalogRules>),
    KindOf<RateLimitRules>(NewestWith<RateLimitRules>),
    KindOf<PricingRules>(OnceWith<PricingRules>),
    KindOf<WorkflowRules>(OnceWith<WorkflowRules>),
    KindOf<CalendarRules>(NewestWith<CalendarRules>),
};
static_assert(schema::HasRowPerKind(kAllKinds, &Kind::name, schema::AnyKind), "every kind needs a resolve rule");
static_assert(std::all_of(kAllKinds.begin(), kAllKinds.end(),
                          [](const Kind& kind) {
                            return kind.rest.empty() != schema::HasSharedCalls(schema::InfoOfKind(kind.name));
                          }),
              "a kind with shared calls needs KindOf");

std::unique_ptr<google::protobuf::Message> ParseEntity(const Kind& kind, std::string_view value) {
  std::unique_ptr<google::protobuf::Message> entity(kind.prototype()->New());
  return entity->ParseFromArray(value.data(), static_cast<int>(value.size())) ? std::move(entity) : nullptr;
}

}  // namespace

Value ResolveNewest(const replication::Row& row, CheckFunction check) {
  const replication::Sibling* newest = row.Newest();
  if (newest == nullptr || newest->deleted) {
    return std::nullopt;
  }
  AURORA_RETURN_IF_ERROR(check(newest->spec));
  return newest->spec;
}

Value ResolveOnce(const replication::Row& row, CheckFunction check) {
  const replication::Sibling* newest = NewestLive(row);
  if (newest == nullptr) {
    return std::nullopt;
  }
  AURORA_RETURN_IF_ERROR(check(newest->spec));
  return newest->spec;
}

std::span<const Kind> All() {
  return kAllKinds;
}

const Kind* Find(std::span<const Kind> kinds, std::string_view name) {
  const auto found = std::find_if(kinds.begin(), kinds.end(), [name](const Kind& k) { return k.name == name; });
  return found == kinds.end() ? nullptr : &*found;
}

std::optional<std::string> ScopeOf(std::string_view name, std::string_view value) {
  const Kind* const kind = Find(All(), name);
  const auto entity = kind == nullptr || kind->scope == nullptr ? nullptr : ParseEntity(*kind, value);
  return entity == nullptr ? std::nullopt : std::optional(kind->scope(*entity));
}

bool Loosens(std::string_view name, std::string_view before, std::string_view after) {
  const Kind* const kind = Find(All(), name);
  if (kind == nullptr || kind->loosens == nullptr) {
    return true;
  }
  const auto old = ParseEntity(*kind, before);
  const auto now = ParseEntity(*kind, after);
  return old == nullptr || now == nullptr || kind->loosens(*old, *now);
}

}  // namespace aurora::kinds
