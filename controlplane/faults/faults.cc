#include "controlplane/faults/faults.h"

#include <algorithm>
#include <array>
#include <utility>

namespace aurora::faults {
namespace {

using enum Listed;
using enum Severity;

// tests/e2e/dashboard/test_dashboard_verdicts.py reads these rows, and needs a case for each.
constexpr std::array kInfos = {
    // Of the cluster.
    Info{Code::kNobodyServed, "nobody_served", kCritical, kReasons, "Nobody is served",
         "Start the nodes and data planes that are down, or repair the network between them."},
    Info{Code::kNoLeader, "no_leader", kWarning, kReasons, "No leader",
         "Bring a majority of the voters back. Recover without a majority only if they are permanently lost."},
    Info{Code::kStandIn, "stand_in", kWarning, kReasons, "Stand-in serves",
         "Bring a majority of the voters back, so that they elect a leader."},
    Info{Code::kVoterMissing, "voter_missing", kWarning, kReasons, "Voter missing",
         "Start the voter again, or replace it, before another one fails."},
    Info{Code::kNoFailover, "no_failover", kWarning, kReasons, "No automatic failover",
         "Run at least three voters. A witness is enough for the third."},
    Info{Code::kElectionDisk, "election_disk", kWarning, kReasons, "Voter's disk fails",
         "Free or replace the disk of the node's state directory."},
    Info{Code::kNodeDrained, "node_drained", kWarning, kReasons, "Node drained",
         "Undrain the node when its maintenance is finished."},
    Info{Code::kNodeFailed, "node_failed", kWarning, kReasons, "Node failed",
         "Start the node again. Remove it only if it is off permanently."},
    Info{Code::kNodeSuspect, "node_suspect", kWarning, kReasons, "Node suspect",
         "If this lasts, check the node's machine and its network."},
    Info{Code::kNodeUnreachable, "node_unreachable", kWarning, kReasons, "Node unreachable",
         "Open the node's gossip and sync ports to the other members, or stop it."},
    Info{Code::kNodeProblem, "node_problem", kWarning, kReasons, "Node has a problem",
         "Read the status, the events and the log of that node."},
    Info{Code::kDataPlaneDown, "data_plane_down", kWarning, kReasons, "Data plane down",
         "Start the node's data plane again. Its log shows why it has ended."},
    Info{Code::kDataPlaneFrozen, "data_plane_frozen", kWarning, kReasons, "Data plane frozen",
         "Check the memory and the CPU of the node's machine, and restart its data plane."},
    Info{Code::kDataPlaneMissing, "data_plane_missing", kWarning, kNowhere, "Data plane not started",
         "Start the node's data plane. If the node is only meant to vote, make it a witness."},
    Info{Code::kNotJoined, "not_joined", kWarning, kReasons, "Not joined",
         "Start the other nodes, and check the seeds and the secrets of this one."},
    Info{Code::kConnectionFailed, "connection_failed", kWarning, kReasons, "Connection failed",
         "Check the address, and open the gossip and sync ports between the nodes."},
    Info{Code::kNoHub, "no_hub", kWarning, kReasons, "No hub",
         "Start a hub, or repair the network between this leaf and the hubs."},
    Info{Code::kPolicyLost, "policy_lost", kWarning, kReasons, "Policy lost",
         "Start a node that still has its disk, or restore a backup."},
    Info{Code::kTwoClusters, "two_clusters", kWarning, kReasons, "Two clusters",
         "Keep the cluster that has your API keys, and let the other nodes join it."},
    Info{Code::kClonedDisk, "cloned_disk", kWarning, kReasons, "Cloned disk",
         "Stop the copy, and start it with an empty state directory."},
    Info{Code::kCertificateInvalid, "certificate_invalid", kWarning, kReasons, "Certificate invalid",
         "Renew the node's cluster certificate, and check its clock."},
    Info{Code::kWrongAddress, "wrong_address", kWarning, kReasons, "Wrong address",
         "Let the node advertise an address at which the others reach it."},
    Info{Code::kClockSkew, "clock_skew", kWarning, kReasons, "Clocks differ", "Check NTP on both nodes."},
    Info{Code::kEncryptionKeyDiffers, "encryption_key_differs", kWarning, kReasons, "Encryption keys differ",
         "Set the same AURORA_ENCRYPTION_KEY on every node."},
    Info{Code::kGossipKeysDiffer, "gossip_keys_differ", kWarning, kReasons, "Gossip keys differ",
         "Install the missing key, and set the same CLUSTER_GOSSIP_KEYS on every node."},
    Info{Code::kMixedFailoverMode, "mixed_failover_mode", kWarning, kReasons, "Failover modes differ",
         "Set the same cluster.failover_mode on every node."},
    Info{Code::kProviderUnreachable, "provider_unreachable", kWarning, kReasons, "Provider unreachable",
         "Check the DNS, the proxy and the firewall of the node that cannot reach it."},
    Info{Code::kProviderDiffers, "provider_differs", kWarning, kWarnings, "Provider access differs",
         "Give the nodes the same providers and the same access to them, unless the difference is intended."},
    Info{Code::kNodeWarning, "node_warning", kWarning, kWarnings, "Node warning",
         "Read the status, the events and the log of that node."},
    Info{Code::kNodeCordoned, "node_cordoned", kWarning, kWarnings, "Node cordoned",
         "Uncordon the node when its maintenance is finished."},
    Info{Code::kLeafFailed, "leaf_failed", kWarning, kNowhere, "Leaf failed",
         "Start the node again, or remove it if it is off permanently."},
    Info{Code::kLeavesLost, "leaves_lost", kWarning, kWarnings, "Leaves unreachable",
         "Reconnect each of these nodes, or stop it and remove it."},
    Info{Code::kHubsOverloaded, "hubs_overloaded", kWarning, kWarnings, "Too few hubs", "Add hubs."},
    Info{Code::kOtherCluster, "other_cluster", kWarning, kWarnings, "Another cluster",
         "Correct the seeds, or let the nodes of one cluster join the other."},
    Info{Code::kAddressUnusable, "address_unusable", kWarning, kWarnings, "Address unusable",
         "Correct the seeds, or start the node at that address."},
    Info{Code::kSinglePointOfFailure, "single_point_of_failure", kWarning, kWarnings, "Single point of failure",
         "Spread the voters and the serving nodes over three zones."},
    Info{Code::kOpenToJoin, "open_to_join", kWarning, kWarnings, "Joining is not protected",
         "Set the same secret on every node, or use cluster.tls."},
    Info{Code::kRegionTraffic, "region_traffic", kWarning, kWarnings, "Regions",
         "Check the nodes and providers of that region, and which region is the primary one."},
    // Of the responding node.
    Info{Code::kRequestsFailing, "requests_failing", kCritical, kWarnings, "Requests failing",
         "Correct or undo the change that causes it. The failed requests show the error."},
    Info{Code::kStoreUnavailable, "store_unavailable", kCritical, kReasons, "Policy store unavailable",
         "Check the disk of the node's state directory. Policy cannot be changed on this node until then."},
    Info{Code::kDataPlaneDraining, "data_plane_draining", kWarning, kReasons, "Data plane draining",
         "Wait until its requests have finished, and start it again."},
    Info{Code::kSettingsNotApplied, "settings_not_applied", kWarning, kReasons, "Settings file not applied",
         "Give all nodes the same settings file, and reload them."},
    Info{Code::kExportBehind, "export_behind", kWarning, kWarnings, "Export behind",
         "Check the collector and the log of the data plane."},
    Info{Code::kBudgetSpent, "budget_spent", kInfo, kWarnings, "Budget spent", "Raise the budget, or add a credit."},
    Info{Code::kSettingsWarning, "settings_warning", kInfo, kWarnings, "Settings",
         "Correct the setting, and restart or reload the node."},
    Info{Code::kPolicyWarning, "policy_warning", kInfo, kWarnings, "Policy", "Correct or delete the entity."},
    Info{Code::kCatalogOld, "catalog_old", kInfo, kNowhere, "Model catalog old", "Import a current catalog."},
    Info{Code::kModelRetiring, "model_retiring", kInfo, kWarnings, "Model retiring",
         "Move its aliases and callers to another model."},
    // Of the traffic.
    Info{Code::kProviderOutage, "provider_outage", kCritical, kNowhere, "Provider outage",
         "Check the provider, or give its aliases a fallback."},
    Info{Code::kProvidersFailing, "providers_failing", kCritical, kNowhere, "Providers failing",
         "Test each provider, and check its keys and its credit."},
    Info{Code::kBudgetsUsedUp, "budgets_used_up", kCritical, kNowhere, "Budgets used up",
         "Raise each budget, add a credit, or wait until it resets."},
    Info{Code::kBudgetsRejecting, "budgets_rejecting", kCritical, kNowhere, "Budgets rejecting requests",
         "What is left does not cover the requests. Raise each budget, or add a credit."},
    Info{Code::kRecentFailures, "recent_failures", kWarning, kNowhere, "Recent failures",
         "The failed requests show their errors."},
    Info{Code::kProvidersDegraded, "providers_degraded", kWarning, kNowhere, "Providers degraded",
         "Test each provider, and give its aliases a fallback."},
    Info{Code::kBudgetsNearLimit, "budgets_near_limit", kWarning, kNowhere, "Budgets nearly used up",
         "Raise those that should not run out."},
    Info{Code::kBudgetsRunningOut, "budgets_running_out", kWarning, kNowhere, "Budgets running out",
         "Raise those that should not run out."},
    Info{Code::kPeopleOverBudget, "people_over_budget", kWarning, kNowhere, "People over budget",
         "Give each person a budget of their own, or a credit."},
    Info{Code::kModelsUnpriced, "models_unpriced", kWarning, kNowhere, "Models without a price",
         "Their cost is missing from the reports until they have a price."},
    Info{Code::kPricesEstimated, "prices_estimated", kWarning, kNowhere, "Estimated prices",
         "Their cost is an estimate until they have a price."},
    Info{Code::kNoProvider, "no_provider", kWarning, kNowhere, "No provider", "Add a provider, or enable one."},
    Info{Code::kNotChecked, "not_checked", kUnknown, kNowhere, "Not checked", "Try again, or use another node."},
};

static_assert(kInfos.size() == std::to_underlying(Code::kNotChecked) + 1U);
static_assert(std::ranges::adjacent_find(kInfos, std::ranges::greater_equal(), &Info::code) == kInfos.end(),
              "the rows have the order of the codes");

}  // namespace

std::span<const Info> All() {
  return kInfos;
}

const Info& InfoOf(Code code) {
  return kInfos.at(std::to_underlying(code));
}

void Append(Code code, std::span<const std::string> texts, Faults& faults) {
  for (const std::string& text : texts) {
    faults.push_back({code, text});
  }
}

std::vector<std::string> TextsOf(const Faults& faults) {
  std::vector<std::string> texts;
  texts.reserve(faults.size());
  for (const Fault& fault : faults) {
    texts.push_back(fault.text);
  }
  return texts;
}

}  // namespace aurora::faults
