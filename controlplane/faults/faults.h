// Faults: the closed list of what a status or the Overview can report, each with its severity, title and advice.
// Source: docs/reference/verdicts.md. Thread: pure. Errors: none.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace aurora::faults {

enum class Code : uint8_t {
  // Of the cluster.
  kNobodyServed,
  kNoLeader,
  kStandIn,
  kVoterMissing,
  kNoFailover,
  kElectionDisk,
  kNodeDrained,
  kNodeFailed,
  kNodeSuspect,
  kNodeUnreachable,
  kNodeProblem,
  kDataPlaneDown,
  kDataPlaneFrozen,
  kDataPlaneMissing,
  kNotJoined,
  kConnectionFailed,
  kNoHub,
  kPolicyLost,
  kTwoClusters,
  kClonedDisk,
  kCertificateInvalid,
  kWrongAddress,
  kClockSkew,
  kEncryptionKeyDiffers,
  kGossipKeysDiffer,
  kMixedFailoverMode,
  kProviderUnreachable,
  kProviderDiffers,
  kNodeWarning,
  kNodeCordoned,
  kLeafFailed,
  kLeavesLost,
  kHubsOverloaded,
  kOtherCluster,
  kAddressUnusable,
  kSinglePointOfFailure,
  kOpenToJoin,
  kRegionTraffic,
  // Of the responding node.
  kRequestsFailing,
  kStoreUnavailable,
  kDataPlaneDraining,
  kSettingsNotApplied,
  kExportBehind,
  kBudgetSpent,
  kSettingsWarning,
  kPolicyWarning,
  kCatalogOld,
  kModelRetiring,
  // Of the traffic.
  kProviderOutage,
  kProvidersFailing,
  kBudgetsUsedUp,
  kBudgetsRejecting,
  kRecentFailures,
  kProvidersDegraded,
  kBudgetsNearLimit,
  kBudgetsRunningOut,
  kPeopleOverBudget,
  kModelsUnpriced,
  kPricesEstimated,
  kNoProvider,
  kNotChecked,
};

// In ascending order of urgency.
enum class Severity : uint8_t { kOk, kIdle, kInfo, kUnknown, kWarning, kCritical };

// The list of texts in which a status repeats a fault for programs. A status with `reasons` is not healthy.
enum class Listed : uint8_t { kReasons, kWarnings, kNowhere };

struct Info {
  Code code;
  std::string_view name;
  Severity severity;
  Listed listed;
  std::string_view title;
  std::string_view advice;  // for every fault of this code; its text may add the exact command
};

std::span<const Info> All();
const Info& InfoOf(Code code);

struct Fault {
  Code code = Code::kNodeProblem;
  std::string text;
  std::string subject = {};  // the one node or provider that it concerns, if there is one

  bool operator==(const Fault&) const = default;
};

using Faults = std::vector<Fault>;

// Adds a fault of this code for each text.
void Append(Code code, std::span<const std::string> texts, Faults& faults);
std::vector<std::string> TextsOf(const Faults& faults);

// The texts of a node about its own data plane. The cluster's status puts the node's id before them.
inline constexpr const char* kDataPlaneIsDown = "data plane is down";
inline constexpr const char* kDataPlaneIsFrozen = "data plane is frozen";

// Nodes report this only as the reason of their probe (docs/reference/health.md).
inline bool IsFrozen(std::string_view traffic_reason) {
  return traffic_reason.starts_with("frozen:");
}

}  // namespace aurora::faults
