// FailoverCommands, leaves that are to vote: only a hub can, so they are promoted first. Source:
// docs/protocols/hubs.md#roles.
#include <algorithm>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/failover.h"

namespace aurora::cluster {
namespace {

constexpr Duration kPromotionRequestTimeout = Duration::Seconds(2);

}  // namespace

// False: the node is not a live leaf.
bool FailoverCommands::RequestPromotion(const std::string& node_id) {
  const hubs::Directory::Entry* const leaf = role_.directory().Find(node_id);
  if (leaf == nullptr || !leaf->IsMember()) {
    return false;
  }
  questions_.router().Ask(node_id, std::string(kPromoteQuestion), "", kPromotionRequestTimeout,
                          [](const absl::StatusOr<std::string>&) {});
  return true;
}

// A voter that is replaced with an empty disk joins as a leaf.
void FailoverCommands::PromoteVoters() {
  const failover::FailoverView view = node_.failover->View();
  if (view.leader != node_.deps.node_uid) {
    return;
  }
  for (const election::Slot& slot : view.config.slots) {
    if (!slot.leaving && !role_.IsFixedLeaf(slot.node_id)) {
      RequestPromotion(slot.node_id);
    }
  }
}

// The leader rejects nodes that it does not reach as hubs yet, so that error is retried each second.
void FailoverCommands::SendVoterChange(const v1::FailoverCommand& command, Instant retry_until,
                                       const std::function<void(const absl::Status&)>& done) {
  const absl::StatusOr<election::Uid> leader = LeaderToAsk();
  if (!leader.ok()) {
    done(leader.status());
    return;
  }
  Command(*leader, command, [this, command, retry_until, done](const absl::Status& status) {
    if (absl::IsFailedPrecondition(status) && uv::Loop::Now() < retry_until) {
      voter_retries_.emplace_back([this, command, retry_until, done] { SendVoterChange(command, retry_until, done); });
    } else {
      done(status);
    }
  });
}

void FailoverCommands::RetryVoterChanges() {
  for (const std::function<void()>& retry : std::exchange(voter_retries_, {})) {
    retry();
  }
}

}  // namespace aurora::cluster
