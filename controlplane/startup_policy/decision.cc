#include "controlplane/startup_policy/decision.h"

#include <algorithm>

namespace aurora::startup_policy {

bool ArrivesLate(const Situation& situation) {
  if (situation.standing == Standing::kJoiner || situation.needs_agreement) {
    return true;
  }
  return situation.previous.documents.empty() && situation.has_file_policy;
}

Action Decide(const Situation& situation) {
  if (ArrivesLate(situation)) {
    return Action::kReport;
  }

  // A single node that becomes the creator of a cluster has policy, and keeps its edits.
  const bool begins_empty = situation.standing != Standing::kMember && !situation.has_policy;
  if (begins_empty || situation.previous.documents.empty()) {
    return Action::kApplyAll;
  }
  if (situation.previous.documents != situation.current.documents) {
    return Action::kApplyEdits;
  }

  const auto is_new = [&](const auto& secret) {
    return HasNewSecret(situation.previous, situation.current, secret.first);
  };
  return std::ranges::any_of(situation.current.secrets, is_new) ? Action::kApplyEdits : Action::kReport;
}

bool StopsOnRejection(const Situation& situation) {
  const Action action = Decide(situation);
  const bool has_other_documents = situation.previous.documents != situation.current.documents;
  const bool applies_documents = action == Action::kApplyAll || (action == Action::kApplyEdits && has_other_documents);
  return !situation.has_policy && applies_documents;
}

bool HasNewSecret(const Fingerprint& previous, const Fingerprint& current, const std::string& document) {
  const auto before = previous.secrets.find(document);
  const auto now = current.secrets.find(document);
  return before != previous.secrets.end() && now != current.secrets.end() && before->second != now->second;
}

}  // namespace aurora::startup_policy
