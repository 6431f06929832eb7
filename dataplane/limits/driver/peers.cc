// Driver: the other nodes, as the control plane reports them.
#include <algorithm>
#include <vector>

#include "aurora/v1/limits.pb.h"
#include "dataplane/limits/driver/driver.h"
#include "shared/log/log.h"

namespace aurora::limits {

void Driver::OnMember(const v1::LimitsMember& member, const quota::Moment& now, quota::Outbox& out) {
  Known& known = known_[member.node()];
  const bool linked = member.state() == v1::LimitsMember::LINKED;
  const bool was_linked = known.state == v1::LimitsMember::LINKED;
  const bool changed = linked != was_linked || known.link != member.link();
  if (was_linked && changed) {
    keeper_->Disconnected(member.node());
    pacer_.Drop(member.node());
    round_trips_.Forget(member.node());
  }
  if (linked && changed) {
    keeper_->Connected(now, member.node(), out);
  } else if (member.state() == v1::LimitsMember::FAILED && known.state != v1::LimitsMember::FAILED) {
    keeper_->Failed(now, member.node(), out);
  } else if (member.state() == v1::LimitsMember::DOWN && known.state != v1::LimitsMember::DOWN) {
    keeper_->Down(now, member.node(), out);
  }
  known = {member.state(), member.link()};
}

void Driver::OnMembers(const v1::LimitsMembers& members) {
  census_at_ = uv::Loop::Now();
  hub_link_.SetCensus({.live_nodes = members.live_nodes(), .older_hub = members.older_hub()});
  if (members.leaf()) {
    OnHubs(members);
    return;
  }
  leaf_ = false;
  stepping_down_ = members.stepping_down();
  if (members.joining()) {
    began_ = uv::Loop::Now();  // the members will follow, so this node does not count alone
    return;
  }
  std::vector<quota::NodeId> others;
  for (const v1::LimitsMember& member : members.members()) {
    others.push_back(member.node());
  }
  std::sort(others.begin(), others.end());
  const bool same =
      told_members_ && others.size() == known_.size() &&
      std::all_of(others.begin(), others.end(), [&](quota::NodeId node) { return known_.contains(node); });
  With([&](quota::Keeper& keeper, const quota::Moment& now, quota::Outbox& out) {
    if (server_->restoration().OnLeaves(now.at, members.live_leaves(), serving_ && keeper.ready())) {
      log::Warn("no leaf has sent its totals; budgets lack earlier spending until one does", {});
      keeper.TakeOver(now, {});
    }
    restoring_ = server_->restoration().waiting();
    if (!same) {
      round_trips_ = {};
      if (const absl::Status set = keeper.SetMembers(now, others, out); !set.ok()) {
        log::Warn("limits are not shared with all nodes", {{"why", Std(set.message())}});
        return;
      }
      told_members_ = true;
      std::erase_if(known_,
                    [&](const auto& each) { return !std::binary_search(others.begin(), others.end(), each.first); });
    }
    for (const v1::LimitsMember& member : members.members()) {
      OnMember(member, now, out);
    }
    speaks_ = std::none_of(known_.begin(), known_.end(), [this](const auto& each) {
      return each.second.state == v1::LimitsMember::LINKED && each.first < own_;
    });
  });
  SaveMembersSoon();
}

}  // namespace aurora::limits
