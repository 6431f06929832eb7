// The kinds of policy rows, as written in the column `kind` (docs/internals/rows.md), and kKindTable, which says how
// each part of the system treats them (docs/internals/adding-a-kind.md). Rows of an unknown kind are stored and relayed
// all the same. Thread: constants. Always: a module that needs code for each kind has a table of its own, which it
// checks against kKindTable at compile time with HasRowPerKind.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace aurora::schema {

inline constexpr std::string_view kAuthKey = "AuthKey";
inline constexpr std::string_view kProvider = "Provider";
inline constexpr std::string_view kModel = "Model";
inline constexpr std::string_view kAlias = "Alias";
inline constexpr std::string_view kModelOverride = "ModelOverride";
inline constexpr std::string_view kGuardrail = "Guardrail";
inline constexpr std::string_view kWorkflow = "Workflow";
inline constexpr std::string_view kWorkflowScope = "WorkflowScope";
inline constexpr std::string_view kPricing = "Pricing";
inline constexpr std::string_view kBudget = "Budget";
inline constexpr std::string_view kModelBudget = "ModelBudget";
inline constexpr std::string_view kCredit = "Credit";
inline constexpr std::string_view kCalendar = "Calendar";
inline constexpr std::string_view kSessionCap = "SessionCap";
inline constexpr std::string_view kCatalog = "Catalog";
inline constexpr std::string_view kRateLimit = "RateLimit";
inline constexpr std::string_view kMcpServer = "McpServer";
inline constexpr std::string_view kWebhook = "Webhook";
inline constexpr std::string_view kCapacity = "Capacity";
inline constexpr std::string_view kTeam = "Team";
inline constexpr std::string_view kPersonBlock = "PersonBlock";
inline constexpr std::string_view kApplySet = "ApplySet";
inline constexpr std::string_view kAdminToken = "AdminToken";
inline constexpr std::string_view kStoredObject = "StoredObject";
inline constexpr std::string_view kObjectKey = "ObjectKey";
inline constexpr std::string_view kPlaceholderKey = "PlaceholderKey";
inline constexpr std::string_view kPersonalKeys = "PersonalKeys";
inline constexpr std::string_view kSignOut = "SignOut";
inline constexpr std::string_view kAppliedFile = "AppliedFile";
inline constexpr std::string_view kErasure = "Erasure";

// The id of a cluster's only Calendar.
inline constexpr std::string_view kDefaultCalendar = "default";

struct KindNames {
  std::string_view kind;
  std::string_view rest;   // collection below /admin/api/v1/
  std::string_view list;   // the member with the entities in the body of a list
  std::string_view group;  // name of the group of aurora-ctl commands
};

// The admin calls that read and write the entities that policy files hold.
enum class KindCalls : uint8_t {
  kShared,  // ListEntities, GetEntity, PutEntity and DeleteEntity, with the message <kind>Spec
  kOwn,     // calls of its own, with the message <kind>
  kNone,    // the kind is in no policy file
};

// The fields of an entity that make up the name of its document. `between` and `second` are empty if there is one.
struct DocumentName {
  std::string_view first;
  std::string_view between;
  std::string_view second;
};

// Which entities a caller with the role "team" may read and write.
enum class TeamAccess : uint8_t {
  kDenied,
  kByUserPath,  // API keys at or below the team's path
  kByScope,     // those whose field `scope` is such a path or key; the limits of its own path can only be tightened
};

// What an entity refers to. A reference to something that does not exist causes a warning.
enum class References : uint8_t {
  kNone,
  kScope,  // its field `scope`, "path:/team" or "key:ID", should cover an API key
  kNames,  // other entities, by name
};

// No column has a default: a row that omits one fails with -Wmissing-field-initializers.
struct KindInfo {
  KindNames names;
  KindCalls calls;
  int export_order;  // ascending; a kind comes after those that it refers to
  DocumentName document_name;
  TeamAccess team;
  References references;
};

// For rows that the node maintains, and for credentials that only their own calls may touch.
constexpr KindInfo NotInFiles(std::string_view kind) {
  return {{kind, "", "", ""}, KindCalls::kNone, 0, {"", "", ""}, TeamAccess::kDenied, References::kNone};
}

inline constexpr std::array kKindTable = {
    KindInfo{{kAuthKey, "auth-keys", "auth_keys", "keys"}, KindCalls::kOwn, 60,
             {"id", "", ""}, TeamAccess::kByUserPath, References::kNames},
    KindInfo{{kProvider, "providers", "providers", "providers"}, KindCalls::kOwn, 10,
             {"name", "", ""}, TeamAccess::kDenied, References::kNames},
    KindInfo{{kModel, "models", "models", "models"}, KindCalls::kOwn, 20,
             {"provider", "/", "id"}, TeamAccess::kDenied, References::kNames},
    KindInfo{{kAlias, "aliases", "aliases", "aliases"}, KindCalls::kOwn, 30,
             {"name", "", ""}, TeamAccess::kDenied, References::kNames},
    KindInfo{{kModelOverride, "model-overrides", "model_overrides", "overrides"}, KindCalls::kOwn, 90,
             {"selector", "", ""}, TeamAccess::kDenied, References::kNames},
    KindInfo{{kGuardrail, "guardrails", "guardrails", "guardrails"}, KindCalls::kShared, 40,
             {"name", "", ""}, TeamAccess::kDenied, References::kNames},
    KindInfo{{kWorkflow, "workflows", "workflows", "workflows"}, KindCalls::kShared, 50,
             {"scope", "", ""}, TeamAccess::kDenied, References::kNames},
    NotInFiles(kWorkflowScope),
    KindInfo{{kPricing, "model-pricing", "model_pricing", "pricing"}, KindCalls::kShared, 100,
             {"selector", "@", "effective_from"}, TeamAccess::kDenied, References::kNames},
    KindInfo{{kBudget, "budgets", "budgets", "budgets"}, KindCalls::kShared, 80,
             {"scope", "@", "period"}, TeamAccess::kByScope, References::kScope},
    KindInfo{{kCatalog, "catalog", "catalog", "catalog"}, KindCalls::kShared, 110,
             {"name", "", ""}, TeamAccess::kDenied, References::kNone},
    KindInfo{{kRateLimit, "rate-limits", "rate_limits", "rate-limits"}, KindCalls::kShared, 70,
             {"scope", "", ""}, TeamAccess::kByScope, References::kScope},
    KindInfo{{kMcpServer, "mcp-servers", "mcp_servers", "mcp-servers"}, KindCalls::kShared, 35,
             {"name", "", ""}, TeamAccess::kDenied, References::kNone},
    KindInfo{{kWebhook, "webhooks", "webhooks", "webhooks"}, KindCalls::kShared, 130,
             {"name", "", ""}, TeamAccess::kDenied, References::kNone},
    KindInfo{{kCapacity, "capacities", "capacities", "capacities"}, KindCalls::kShared, 25,
             {"name", "", ""}, TeamAccess::kDenied, References::kNames},
    KindInfo{{kModelBudget, "model-budgets", "model_budgets", "model-budgets"}, KindCalls::kShared, 82,
             {"scope", "@", "name"}, TeamAccess::kByScope, References::kScope},
    KindInfo{{kCredit, "credits", "credits", "credits"}, KindCalls::kShared, 84,
             {"scope", "@", "name"}, TeamAccess::kByScope, References::kScope},
    KindInfo{{kSessionCap, "session-caps", "session_caps", "session-caps"}, KindCalls::kShared, 86,
             {"scope", "", ""}, TeamAccess::kByScope, References::kScope},
    KindInfo{{kTeam, "teams", "teams", "teams"}, KindCalls::kShared, 55,
             {"path", "", ""}, TeamAccess::kByScope, References::kNames},
    KindInfo{{kCalendar, "calendars", "calendars", "calendars"}, KindCalls::kShared, 52,
             {"name", "", ""}, TeamAccess::kDenied, References::kNone},
    NotInFiles(kPersonBlock),
    NotInFiles(kApplySet),
    NotInFiles(kAdminToken),
    NotInFiles(kStoredObject),
    NotInFiles(kObjectKey),
    NotInFiles(kPlaceholderKey),
    NotInFiles(kPersonalKeys),
    NotInFiles(kSignOut),
    NotInFiles(kAppliedFile),
    NotInFiles(kErasure),
};

// A kind that this version does not know is in no file, is denied to teams and refers to nothing.
constexpr KindInfo InfoOfKind(std::string_view kind) {
  for (const KindInfo& info : kKindTable) {
    if (info.names.kind == kind) {
      return info;
    }
  }
  return NotInFiles(kind);
}

// Whether `rows` has exactly one row for each kind that is `wanted`, and no other. `name`: the member with the kind.
template <class Row, size_t kSize, class Wanted>
constexpr bool HasRowPerKind(const std::array<Row, kSize>& rows, std::string_view Row::*name, Wanted wanted) {
  size_t found = 0;
  for (const KindInfo& info : kKindTable) {
    const auto is_kind = [&](const Row& row) { return row.*name == info.names.kind; };
    if (std::count_if(rows.begin(), rows.end(), is_kind) != (wanted(info) ? 1 : 0)) {
      return false;
    }
    found += wanted(info) ? 1U : 0U;
  }
  return found == kSize;
}

constexpr bool AnyKind(const KindInfo& /*info*/) {
  return true;
}
constexpr bool IsInFiles(const KindInfo& info) {
  return info.calls != KindCalls::kNone;
}
constexpr bool HasSharedCalls(const KindInfo& info) {
  return info.calls == KindCalls::kShared;
}

// The names of all kinds.
inline constexpr auto kKinds = [] {
  std::array<std::string_view, kKindTable.size()> kinds{};
  for (size_t i = 0; i < kinds.size(); ++i) {
    kinds[i] = kKindTable[i].names.kind;
  }
  return kinds;
}();

// The kinds that the shared calls serve.
inline constexpr auto kShared = [] {
  std::array<KindNames, static_cast<size_t>(std::count_if(kKindTable.begin(), kKindTable.end(), HasSharedCalls))> all{};
  size_t size = 0;
  for (const KindInfo& info : kKindTable) {
    if (HasSharedCalls(info)) {
      all[size++] = info.names;
    }
  }
  return all;
}();

}  // namespace aurora::schema
