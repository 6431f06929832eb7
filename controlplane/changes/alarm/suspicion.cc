#include "controlplane/changes/alarm/suspicion.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "absl/strings/ascii.h"
#include "controlplane/changes/alarm/explanation.h"
#include "controlplane/changes/undo/restore.h"
#include "shared/base/user_path.h"
#include "shared/schema/kinds.h"

namespace aurora::changes {
namespace {

using v1::ChangedRow;
using v1::FailureCause;
using enum Suspicion;

constexpr int kClientGaveUp = 499;

bool ChangesAny(const ChangedRow& row, std::initializer_list<std::string_view> fields) {
  return std::ranges::any_of(fields, [&row](std::string_view field) { return HasField(row, field); });
}

bool OnlyDescribes(const ChangedRow& row) {
  return !row.fields().empty() && std::all_of(row.fields().begin(), row.fields().end(), [](const std::string& field) {
    return IsOneOf(field, {"name", "description", "display_name"});
  });
}

Suspicion When(bool holds, Suspicion suspicion) {
  return holds ? suspicion : kNone;
}

bool Decides(const ChangedRow& row, const FailureCause& cause) {
  return row.kind() == cause.kind() && row.id() == cause.name();
}

bool IsPersonLockedOut(const FailureCause& cause) {
  return IsOneOf(cause.code(), {"signed_out", "person_blocked"});
}

bool ChangesConnection(const ChangedRow& row, const FailureCause& cause) {
  const int status = cause.status();
  const bool is_denied = status == 401 || status == 403 || cause.code() == "provider_authentication_failed";
  if (is_denied && (row.replaces_secret() || ChangesAny(row, {"credentials", "headers", "role_arn", "external_id"}))) {
    return true;
  }
  const bool may_be_wrong_server = cause.outage() || is_denied || status == 404 || status == 405;
  return may_be_wrong_server && ChangesAny(row, {"base_url", "type", "api_version", "region", "token_url", "ca_file"});
}

Suspicion OfKey(const ChangedRow& row, const FailureCause& cause) {
  const std::string& code = cause.code();
  if (code == "invalid_api_key") {
    return When(row.action() == "deleted" || row.replaces_secret(), kIfAtOnce);
  }
  if (row.id() != cause.auth_key_id() || row.action() == "created") {
    return kNone;
  }
  if (cause.kind() != schema::kAuthKey) {  // the key may have come under other rules, or lost a fallback
    return When(ChangesAny(row, {"user_path", "person_header", "person_from_body", "tools"}) ||
                    (cause.outage() && ChangesAny(row, {"allowed_providers", "allowed_models", "denied_models"})),
                kIfAtOnce);
  }
  if (cause.status() == 429) {
    return When(HasField(row, "rate_limits") && row.tightens(), kCertain);
  }
  if (cause.status() == 403) {
    return When(
        ChangesAny(row, {"allowed_providers", "allowed_models", "denied_models", "provider_admin", "user_path"}),
        kIfAtOnce);
  }
  return When((code == "disabled_api_key" && row.has_disable()) || row.action() == "revoked" ||
                  (code == "expired_api_key" && HasField(row, "expires_at")) ||
                  (code == "rotated_api_key" && row.replaces_secret()),
              kCertain);
}

Suspicion OfProvider(const ChangedRow& row, const FailureCause& cause) {
  if (Decides(row, cause)) {
    return HasField(row, "capability_overrides") ? kIfRouteFails : kIfProviderFails;
  }
  const bool loses_models = row.action() == "deleted" || ChangesAny(row, {"enabled", "models", "only_in_regions",
                                                                          "type", "base_url", "client_credential"});
  return When(loses_models && (IsUnrouted(cause) || cause.code() == "client_credential_required"), kIfAtOnce);
}

Suspicion OfModel(const ChangedRow& row, const FailureCause& cause) {
  if (!IsUnrouted(cause)) {
    return When(row.id() == cause.provider() + "/" + cause.model() && !IsOrdinary(cause), kIfRouteFails);
  }
  const bool named = row.id() == cause.requested_model() || row.id().ends_with("/" + cause.requested_model());
  return named ? kCertain : When(cause.kind() == schema::kAlias, kIfAtOnce);
}

Suspicion OfAlias(const ChangedRow& row, const FailureCause& cause) {
  if (row.id() != cause.requested_model()) {
    return kNone;
  }
  if (IsUnrouted(cause) || cause.code() == "model_not_allowed") {
    return kCertain;
  }
  return IsSpent(cause) ? kIfCostsJump : When(!IsOrdinary(cause), kIfRouteFails);
}

// People are recorded in lower case, while a limit may spell them otherwise.
bool MayCoverClient(const ChangedRow& row, const FailureCause& cause) {
  const auto covers = [own = absl::AsciiStrToLower(cause.user_path())](const std::string& limited) {
    const std::string path = absl::AsciiStrToLower(limited.substr(0, limited.find("/*")));
    return path.size() <= 1 || IsWithinPath(own, path);
  };
  return row.user_paths().empty() || std::any_of(row.user_paths().begin(), row.user_paths().end(), covers);
}

Suspicion OfLimit(const ChangedRow& row, const FailureCause& cause) {
  if (Decides(row, cause)) {  // a budget that lasts for a while has simply run out
    return When(row.tightens(), IsSpent(cause) ? kIfAtOnce : kCertain);
  }
  // Without a limit of its own, a path has the default of its parent.
  const bool falls_back =
      row.action() == "deleted" && row.kind() == cause.kind() && cause.name().find("/*") != std::string::npos;
  const bool needs_price =
      cause.code() == "model_not_priced" && IsOneOf(row.kind(), {schema::kBudget, schema::kModelBudget});
  const bool takes_credit = row.kind() == schema::kCredit && row.action() != "created" && IsSpent(cause);
  return When((falls_back || needs_price || takes_credit) && MayCoverClient(row, cause), kIfAtOnce);
}

Suspicion OfTeam(const ChangedRow& row, const FailureCause& cause) {
  const bool may_restrict = row.action() == "changed"
                                ? ChangesAny(row, {"allowed_providers", "allowed_models", "denied_models"})
                                : row.tightens();
  const bool is_denied = IsOneOf(cause.code(), {"model_not_allowed", "provider_not_allowed", "model_not_readable"});
  return may_restrict && is_denied && IsWithinPath(cause.user_path(), row.id()) ? kIfAtOnce : OfLimit(row, cause);
}

Suspicion OfWorkflow(const ChangedRow& row, const FailureCause& cause) {
  const size_t mark = row.id().find('#');
  const bool covers = mark == std::string::npos || IsWithinPath(cause.user_path(), row.id().substr(mark + 1));
  return When(covers && (cause.kind() == schema::kGuardrail || IsSpent(cause) || cause.outage() ||
                         IsOneOf(cause.code(), {"workflow_not_enforceable", "guardrail_unsupported"})),
              kIfAtOnce);
}

}  // namespace

Suspicion SuspicionOf(const ChangedRow& row, const FailureCause& cause) {
  const std::string& kind = row.kind();
  if (OnlyDescribes(row) || IsPersonLockedOut(cause) || !RisksInclude(row, cause)) {
    return kNone;
  }
  if (cause.status() == kClientGaveUp) {
    return When(Decides(row, cause) && HasField(row, "base_url"), kIfProviderFails);
  }
  if (TakesFallback(row, cause)) {
    return kIfAtOnce;
  }
  if (kind == schema::kAuthKey) {
    return OfKey(row, cause);
  }
  if (kind == schema::kProvider) {
    return OfProvider(row, cause);
  }
  if (kind == schema::kModel) {
    return OfModel(row, cause);
  }
  if (kind == schema::kAlias) {
    return OfAlias(row, cause);
  }
  if (kind == schema::kWorkflowScope) {
    return OfWorkflow(row, cause);
  }
  if (kind == schema::kTeam) {
    return OfTeam(row, cause);
  }
  if (schema::InfoOfKind(kind).team == schema::TeamAccess::kByScope) {
    return OfLimit(row, cause);
  }
  if (kind == schema::kPricing || kind == schema::kCatalog) {
    return IsSpent(cause) ? kIfCostsJump : When(cause.code() == "model_not_priced", kIfAtOnce);
  }
  if (kind == schema::kCapacity) {
    return When(cause.code() == "provider_capacity" && row.action() != "deleted", kCertain);
  }
  if (kind == schema::kModelOverride) {
    return Decides(row, cause) ? kCertain : When(cause.code() == "model_not_allowed", kIfAtOnce);
  }
  return When(Decides(row, cause) || (kind == schema::kMcpServer && cause.code() == "mcp_server_not_found"), kIfAtOnce);
}

bool IsDirectSuspect(const ChangedRow& row, const FailureCause& cause) {
  const std::string& kind = row.kind();
  const bool is_whole = row.action() != "changed";
  const bool provider_fails = cause.kind() == schema::kProvider && cause.code() != "provider_capacity";
  if (TakesFallback(row, cause)) {
    return true;
  }
  if (kind == schema::kProvider) {
    return !Decides(row, cause) || ChangesConnection(row, cause);
  }
  if (kind == schema::kAlias || kind == schema::kModel) {
    const bool concerns_route = provider_fails || IsUnrouted(cause) || cause.code() == "model_not_allowed";
    if (provider_fails && is_whole && row.has_risks()) {  // a new entry for a model may only describe it
      return std::ranges::count(row.risks().fields(), "upstream_id") > 0;
    }
    return concerns_route && (is_whole || ChangesAny(row, {"targets", "enabled", "upstream_id"}));
  }
  if (!cause.outage()) {
    return !provider_fails;
  }

  if (kind == schema::kWorkflowScope) {
    return cause.kind() == schema::kGuardrail && (is_whole || HasField(row, "guardrails"));
  }
  return Decides(row, cause) && (is_whole || ChangesAny(row, {"config", "action", "enabled", "url", "token_url"}));
}

bool IsLockedOut(const FailureCause& cause) {
  return IsPersonLockedOut(cause) || (cause.kind() != schema::kProvider && cause.code().ends_with("_api_key"));
}

bool IsOrdinary(const FailureCause& cause) {
  return cause.auth_key_id().empty() || cause.status() == kClientGaveUp || IsPersonLockedOut(cause) ||
         (cause.status() == 429 && cause.kind() != schema::kProvider);
}

bool IsByRule(const FailureCause& cause) {
  return !cause.outage() && !IsUnrouted(cause) && cause.kind() != schema::kProvider;
}

}  // namespace aurora::changes
