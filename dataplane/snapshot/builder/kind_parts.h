// Which part of the snapshot each kind of row belongs to. Internal to dataplane/snapshot/builder. Thread: constants.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "shared/schema/kinds.h"

namespace aurora::snapshot {

enum class Part : uint8_t {
  kKeys,
  kLimits,
  kModelFacts,
  kObjects,
  kObjectKeys,
  kSignOuts,
  kBlocks,
  kCatalog,  // the row is kept in rows_, where BuildCatalog reads it
  kGuards,   // the same, and the guardrails are compiled again
  kCatalogAndLimits,
  kNone,  // only the control plane uses the kind
};

struct KindPart {
  std::string_view kind;
  Part part;
};

inline constexpr std::array kKindParts = {
    KindPart{schema::kAuthKey, Part::kKeys},           KindPart{schema::kProvider, Part::kCatalog},
    KindPart{schema::kModel, Part::kCatalogAndLimits}, KindPart{schema::kAlias, Part::kCatalog},
    KindPart{schema::kModelOverride, Part::kCatalog},  KindPart{schema::kGuardrail, Part::kGuards},
    KindPart{schema::kWorkflow, Part::kGuards},        KindPart{schema::kWorkflowScope, Part::kGuards},
    KindPart{schema::kPricing, Part::kCatalog},        KindPart{schema::kBudget, Part::kLimits},
    KindPart{schema::kModelBudget, Part::kLimits},     KindPart{schema::kCredit, Part::kLimits},
    KindPart{schema::kSessionCap, Part::kLimits},      KindPart{schema::kCatalog, Part::kModelFacts},
    KindPart{schema::kRateLimit, Part::kLimits},       KindPart{schema::kApplySet, Part::kNone},
    KindPart{schema::kTeam, Part::kCatalogAndLimits},  KindPart{schema::kPersonBlock, Part::kBlocks},
    KindPart{schema::kMcpServer, Part::kCatalog},      KindPart{schema::kWebhook, Part::kCatalog},
    KindPart{schema::kCapacity, Part::kCatalog},       KindPart{schema::kAdminToken, Part::kNone},
    KindPart{schema::kStoredObject, Part::kObjects},   KindPart{schema::kObjectKey, Part::kObjectKeys},
    KindPart{schema::kPersonalKeys, Part::kNone},      KindPart{schema::kSignOut, Part::kSignOuts},
    KindPart{schema::kPlaceholderKey, Part::kGuards},  KindPart{schema::kCalendar, Part::kLimits},
    KindPart{schema::kAppliedFile, Part::kNone},       KindPart{schema::kErasure, Part::kNone},
};
static_assert(schema::HasRowPerKind(kKindParts, &KindPart::kind, schema::AnyKind),
              "every kind must say which part of the snapshot it affects");

}  // namespace aurora::snapshot
