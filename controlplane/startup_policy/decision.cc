#include "controlplane/startup_policy/decision.h"

#include <algorithm>

namespace aurora::startup_policy {

bool ArrivesLate(const Situation& situation) {
  return situation.standing == Standing::kJoiner || (situation.previous.documents.empty() && situation.has_file_policy);
}

Action Decide(const Situation& situation) {
  if (ArrivesLate(situation)) {
    return Action::kReport;
  }

  // A single node that becomes the creator of a cluster has policy, and keeps its edits.
  const bool begins_empty = situation.standing != Standing::kMember && !situation.has_policy;
  if (begins_empty || situation.previous.documents != situation.current.documents) {
    return Action::kApply;
  }

  const auto is_new = [&](const auto& secret) { return HasNewSecret(situation, secret.first); };
  return std::ranges::any_of(situation.current.secrets, is_new) ? Action::kRenewSecrets : Action::kReport;
}

bool StopsOnRejection(const Situation& situation) {
  return !situation.has_policy && Decide(situation) == Action::kApply;
}

bool HasNewSecret(const Situation& situation, const std::string& document) {
  const auto before = situation.previous.secrets.find(document);
  const auto now = situation.current.secrets.find(document);
  return before != situation.previous.secrets.end() && now != situation.current.secrets.end() &&
         before->second != now->second;
}

}  // namespace aurora::startup_policy
