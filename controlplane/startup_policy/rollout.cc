#include "controlplane/startup_policy/rollout.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/peers/calls.h"
#include "shared/base/status.h"
#include "shared/uv/loop.h"

namespace aurora::startup_policy {
namespace {

constexpr Duration kReviewWhilePending = Duration::Seconds(1);
constexpr Duration kReviewWhileAgreed = Duration::Seconds(5);
// Each review asks every node, so a large cluster reviews less often.
constexpr Duration kReviewPausePerNode = Duration::Millis(25);
constexpr Duration kReviewOnLeaf = Duration::Seconds(30);
// A new credential may need a while to work at its provider.
constexpr Duration kProbeEvery = Duration::Seconds(15);
constexpr Duration kRejectedFileRetry = Duration::Seconds(30);
constexpr Duration kDeciderAppliesWithin = Duration::Seconds(10);

NodeFile NodeFileOf(std::string node_id, const absl::StatusOr<v1::FileVersion>& response) {
  if (!response.ok()) {
    const bool is_older = absl::IsUnimplemented(response.status());
    return {.node_id = std::move(node_id),
            .response = is_older ? NodeFile::Response::kOlderRelease : NodeFile::Response::kNone};
  }
  return {.node_id = std::move(node_id),
          .version = response->version(),
          .holds_claim = response->holds_claim(),
          .is_withheld = response->is_withheld()};
}

}  // namespace

Rollout::Rollout(Bucket bucket, Node& node, bool has_file) : bucket_(std::move(bucket)), node_(node) {
  if (!has_file) {
    own_.emplace();
  }
}

void Rollout::SetVersion(std::string version) {
  version_ = std::move(version);
  rejection_ = absl::OkStatus();

  // The new file may still have a credential that was rejected, so it stays withheld until the next probe.
  next_review_ = next_probe_ = next_attempt_ = Instant();

  const std::lock_guard lock(mutex_);
  own_.emplace().set_version(version_);
  own_->set_is_withheld(!rejected_credential_.empty());
  status_ = {};
}

bool Rollout::AwaitStart(const std::function<void(const std::string& reason)>& while_withheld) {
  constexpr Duration kPause = Duration::Millis(200);
  CheckCredentials();
  const Instant patient_until = uv::Loop::Now() + kDeciderAppliesWithin;
  std::string explained;
  while (true) {
    const Agreement::Verdict verdict = Review();

    // The platform rolls a deployment back if its tasks stay unready. But the last nodes must serve what is stored.
    const bool stays_unready = !rejected_credential_.empty() && verdict.is_replaceable;
    if (const std::string reason = stays_unready ? status().text : ""; std::exchange(explained, reason) != reason) {
      bucket_.explain_wait(reason).IgnoreError();  // The status and the log have the reason too.
    }
    if (stays_unready) {
      while_withheld(explained);
    } else if (verdict.step != Agreement::Step::kAwaitDecider || uv::Loop::Now() >= patient_until) {
      return true;
    }

    if (!node_.Sleep(stays_unready ? kReviewWhilePending : kPause)) {
      return false;
    }
  }
}

Duration Rollout::Step() {
  if (version_.empty()) {
    return Duration::Max();
  }
  if (uv::Loop::Now() >= next_review_) {
    Review();
  }
  return std::max(next_review_ - uv::Loop::Now(), Duration());
}

Agreement::Verdict Rollout::Review() {
  next_review_ = uv::Loop::Now() + (node_.IsLeaf() ? kReviewOnLeaf : kReviewWhileAgreed);
  if (!rejected_credential_.empty() && uv::Loop::Now() >= next_probe_) {
    CheckCredentials();
  }

  // Without a record, no file was valid so far, and the keeper applies the first one by itself.
  const std::string agreed = node_.AgreedVersion().value_or("");
  const bool is_settled_leaf = node_.IsLeaf() && agreed == version_;
  if (agreed.empty() || is_settled_leaf) {
    Publish({});
    return {};
  }

  std::vector<NodeFile> nodes = {NodeFileOf(node_.node_id(), Respond())};
  for (const auto& [node_id, bytes] : node_.AskForFileVersions()) {
    nodes.push_back(NodeFileOf(node_id, peers::kFileVersion.Decode(bytes)));
  }
  Agreement::Verdict verdict = agreement_.Review(nodes, agreed, uv::Loop::Now());
  if (verdict.step == Agreement::Step::kApply && Apply().ok()) {
    verdict = {};
  }

  if (!verdict.pending.empty() && !node_.IsLeaf()) {
    next_review_ = uv::Loop::Now() + kReviewWhilePending;
  }
  next_review_ = next_review_ + kReviewPausePerNode * std::ssize(nodes);
  Publish(verdict);
  return verdict;
}

// If the probe itself fails, nothing is known against the file.
void Rollout::CheckCredentials() {
  rejected_credential_ = node_.FindRejectedCredential().value_or("");
  next_probe_ = uv::Loop::Now() + kProbeEvery;

  const std::lock_guard lock(mutex_);
  if (own_.has_value()) {
    own_->set_is_withheld(!rejected_credential_.empty());
  }
}

absl::Status Rollout::Apply() {
  if (uv::Loop::Now() >= next_attempt_) {
    rejection_ = node_.ApplyAgreed();
    next_attempt_ = absl::IsInvalidArgument(rejection_) ? uv::Loop::Now() + kRejectedFileRetry : Instant();
  }
  return rejection_;
}

void Rollout::Publish(const Agreement::Verdict& verdict) {
  Status now{.text = "", .degrades = verdict.is_overdue};
  const bool is_fault = !rejected_credential_.empty() || (verdict.step == Agreement::Step::kApply && !rejection_.ok());
  if (!rejected_credential_.empty()) {
    now.text = "this node's settings file is not applied: " + rejected_credential_;
  } else if (is_fault) {
    now.text = absl::StrCat("all nodes have a settings file that cannot be applied: ", rejection_.message());
    now.degrades = now.degrades || absl::IsInvalidArgument(rejection_);
  } else if (!verdict.pending.empty()) {
    now.text = "a settings file is applied once all nodes have it, and they have " + verdict.pending;
  }

  std::unique_lock lock(mutex_);
  const bool is_new = std::exchange(status_, now).text != now.text;
  lock.unlock();
  if (is_new && is_fault) {
    node_.Warn(now.text);
  }
}

absl::StatusOr<v1::FileVersion> Rollout::Respond() const {
  std::unique_lock lock(mutex_);
  if (!own_.has_value()) {
    return Unavailable("it has not read its settings file yet");
  }
  v1::FileVersion response = *own_;
  lock.unlock();

  response.set_holds_claim(bucket_.holds_claim());
  return response;
}

Rollout::Status Rollout::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

}  // namespace aurora::startup_policy
