#include "controlplane/policy/replication/member_set.h"

namespace aurora::replication {

void MemberSet::Set(std::vector<Member> members, const std::vector<std::string>& removed, Outbox& out) {
  roster_.clear();
  for (Member& member : members) {
    roster_.emplace(std::move(member.uid), std::move(member.node_id));
  }
  removed_ = std::set<std::string>(removed.begin(), removed.end());
  std::erase_if(named_by_, [&](const auto& entry) {
    return removed_.contains(entry.first) || (!roster_.contains(entry.first) && !has_stream_(entry.first));
  });
  // The list of a dead peer would teach a node that has left again, once the roster has forgotten it.
  for (auto& [peer, named] : named_by_) {
    if (!has_stream_(peer)) {
      std::erase_if(named, [this](const Member& member) { return removed_.contains(member.uid); });
    }
  }
  UpdateLearned(out);
}

void MemberSet::SetLeaf(bool leaf) {
  leaf_ = leaf;
  named_by_.clear();
  learned_.clear();
}

void MemberSet::Learn(const std::string& peer, std::vector<Member> members, Outbox& out) {
  if (leaf_) {
    return;
  }
  if (std::vector<Member>& named = named_by_[peer]; named != members) {
    named = std::move(members);
    UpdateLearned(out);
  }
}

// A learned member ends when no peer names it any more.
void MemberSet::UpdateLearned(Outbox& out) {
  const std::map<std::string, std::string> before = std::exchange(learned_, {});
  for (const auto& [peer, members] : named_by_) {
    for (const Member& member : members) {
      if (member.uid == self_.uid || roster_.contains(member.uid) || removed_.contains(member.uid) ||
          learned_.size() >= kMembersMax) {
        continue;
      }
      if (learned_.emplace(member.uid, member.node_id).second && !before.contains(member.uid)) {
        out.members_learned.push_back(member);
      }
    }
  }
  out.enforced_changed |= learned_ != before;
}

std::vector<Member> MemberSet::Announced() const {
  std::vector<Member> members = All();
  std::erase_if(members, [&](const Member& m) { return learned_.contains(m.uid) && !has_stream_(m.uid); });
  return members;
}

std::vector<Member> MemberSet::All() const {
  std::map<std::string, std::string> all = roster_;
  std::set<std::string> node_ids = {self_.node_id};
  for (const auto& [uid, node_id] : roster_) {
    node_ids.insert(node_id);
  }
  for (const auto& [uid, node_id] : learned_) {
    if (!node_ids.contains(node_id)) {  // otherwise it is the uid that a known node had before it lost its disk
      all.emplace(uid, node_id);
    }
  }
  all[self_.uid] = self_.node_id;
  std::vector<Member> out;
  for (const auto& [uid, node_id] : all) {
    if (out.size() < kMembersMax) {
      out.push_back({uid, node_id});
    }
  }
  return out;
}

}  // namespace aurora::replication
