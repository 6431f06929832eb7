// ClusterImpl, leaves that are to vote: only a hub can, so they are promoted first. Source:
// docs/protocols/hubs.md#roles.
#include <algorithm>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/impl.h"

namespace aurora::cluster {
namespace {

constexpr Duration kPromotionRequestTimeout = Duration::Seconds(2);

}  // namespace

bool ClusterImpl::IsFixedLeaf(const std::string& node_id) const {
  return std::ranges::any_of(nodes_, [&](const hubs::Node& n) { return n.node_id == node_id && n.leaf && n.fixed; });
}

// False: the node is not a live leaf.
bool ClusterImpl::RequestPromotion(const std::string& node_id) {
  const hubs::Directory::Entry* const leaf = directory_.Find(node_id);
  if (leaf == nullptr || !leaf->IsMember()) {
    return false;
  }
  router_->Ask(node_id, std::string(kPromoteQuestion), "", kPromotionRequestTimeout,
               [](const absl::StatusOr<std::string>&) {});
  return true;
}

// A voter that is replaced with an empty disk joins as a leaf.
void ClusterImpl::PromoteVoters() {
  const failover::FailoverView view = failover_->View();
  if (view.leader != deps_.node_uid) {
    return;
  }
  for (const election::Slot& slot : view.config.slots) {
    if (!slot.leaving && !IsFixedLeaf(slot.node_id)) {
      RequestPromotion(slot.node_id);
    }
  }
}

// The leader rejects nodes that it does not reach as hubs yet, so that error is retried each second.
void ClusterImpl::SendVoterChange(const v1::FailoverCommand& command, Instant retry_until,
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

void ClusterImpl::RetryVoterChanges() {
  for (const std::function<void()>& retry : std::exchange(voter_retries_, {})) {
    retry();
  }
}

}  // namespace aurora::cluster
