// Driver: the other nodes, as the control plane reports them.
#include <algorithm>
#include <utility>
#include <vector>

#include "aurora/v1/limits.pb.h"
#include "dataplane/limits/driver/driver.h"
#include "shared/log/log.h"

namespace aurora::limits {

// Call it when the way to the member has changed. A new way begins with a table.
void Driver::Relink(quota::NodeId node, const quota::Moment& now, quota::Outbox& out) {
  keeper_->Disconnected(node);
  pacer_.Drop(node);
  round_trips_.Forget(node);
  if (tunnels_.Reaches(node)) {
    keeper_->Connected(now, node, out);
  }
}

void Driver::OnMember(const v1::LimitsMember& member, const quota::Moment& now, quota::Outbox& out) {
  const quota::NodeId node = member.node();
  const bool is_new = !known_.contains(node);
  const Known before = std::exchange(known_[node], {member.state(), member.link()});
  const bool linked = member.state() == v1::LimitsMember::LINKED;
  const bool has_new_link = linked && before.link != member.link();
  if (!is_new && before.state == member.state() && !has_new_link) {
    return;
  }

  const bool was_reached = tunnels_.Reaches(node);
  tunnels_.SetStream(own_, node, member.state());
  if (was_reached || linked) {
    Relink(node, now, out);
  }
  if (member.state() == v1::LimitsMember::FAILED) {
    keeper_->Failed(now, node, out);
  } else if (member.state() == v1::LimitsMember::DOWN) {
    keeper_->Down(now, node, out);
  }
}

void Driver::OnMembers(const v1::LimitsMembers& members) {
  census_at_ = uv::Loop::Now();
  hub_link_.SetCensus({.live_nodes = members.live_nodes()});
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
      std::erase_if(known_, [&](const auto& each) {
        const bool is_removed = !std::binary_search(others.begin(), others.end(), each.first);
        if (is_removed) {
          tunnels_.Remove(each.first);
        }
        return is_removed;
      });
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
