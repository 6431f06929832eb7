// Process: what operators are told of the policy's file and of rows that this node cannot use.
#include <algorithm>

#include "dataplane/main/process.h"
#include "shared/log/log.h"

namespace aurora::server {

// Runs on the reader's thread, at each change. While a policy is loaded, a problem does not remove it. So a problem
// makes the node unready only while there is no policy.
void Process::PolicyState(const snapshot::ReaderState& state) {
  const auto missing = [](const auto& from, const auto& problem) {
    return std::find(from.begin(), from.end(), problem) == from.end();
  };
  for (const auto& problem : state.problems) {
    if (missing(policy_told_.problems, problem)) {
      log::Warn("policy left out", {{"what", problem.first}, {"why", problem.second}});
    }
  }
  for (const auto& problem : policy_told_.problems) {
    if (missing(state.problems, problem)) {
      log::Info("policy is no longer left out for this reason", {{"what", problem.first}, {"why", problem.second}});
    }
  }
  const bool same = state.file == policy_told_.file && state.detail == policy_told_.detail;
  const bool read = state.file == snapshot::FileState::kOk;
  if (!same) {
    read ? log::Info("the policy file can be read")
         : log::Warn("the policy file cannot be read; the last loaded policy stays in effect",
                     {{"state", snapshot::ToString(state.file)}, {"detail", state.detail}});
  }
  policy_told_ = state;
  metrics_->SetPolicyOk(read);
  metrics_->SetLeftOut(state.problems.size());
  metrics_->SetDecryptErrors(state.decrypt_errors);
  metrics_->SetSealedWithOther(state.sealed_with_other);
  if (read) {
    ops_->SetPolicyWarning("");
    return;
  }
  const std::string problem = std::string(snapshot::ToString(state.file)) + ": " + state.detail;
  const std::lock_guard lock(mutex_);
  published_.empty() ? ops_->SetPolicyProblem(problem) : ops_->SetPolicyWarning(problem);
}

}  // namespace aurora::server
