#include "controlplane/cluster/hubs/directory.h"

#include <algorithm>

#include "controlplane/cluster/hubs/node.h"

namespace aurora::hubs {

void Directory::SetAttached(Instant now, const std::string& hub_uid, std::span<const Leaf> leaves) {
  for (auto& [node_id, entry] : entries_) {
    entry.hubs.erase(hub_uid);
  }
  for (const Leaf& leaf : leaves.first(std::min(leaves.size(), kLeavesPerHubMax))) {
    Entry& entry = entries_[leaf.node_id];
    if (entry.leaf.uid != leaf.uid) {
      entry.hubs.clear();  // the node is back with an empty disk
    }
    entry.leaf = leaf;
    entry.hubs.insert(hub_uid);
    entry.state = State::kAttached;
  }
  for (auto& [node_id, entry] : entries_) {
    if (entry.hubs.empty() && entry.state == State::kAttached) {
      entry.state = State::kDetached;
      entry.since = now;
    }
  }
}

void Directory::OnSeen(Instant now, const Leaf& leaf) {
  const Entry* const known = Find(leaf.node_id);
  if (known == nullptr || (known->leaf.uid != leaf.uid && !known->IsMember())) {
    entries_[leaf.node_id] = {leaf, {}, State::kDetached, now};
  }
}

void Directory::OnLeft(Instant now, std::string_view node_id, std::string_view uid) {
  const auto found = entries_.find(node_id);
  if (found != entries_.end() && found->second.leaf.uid == uid && found->second.hubs.empty() &&
      found->second.state != State::kLeft) {
    found->second.state = State::kLeft;
    found->second.since = now;
  }
}

void Directory::Forget(std::string_view node_id) {
  if (const auto found = entries_.find(node_id); found != entries_.end() && found->second.hubs.empty()) {
    entries_.erase(found);
  }
}

std::vector<std::string> Directory::Tick(Instant now) {
  std::erase_if(entries_,
                [&](const auto& each) { return !each.second.IsMember() && now - each.second.since >= kLeafMemory; });
  std::vector<std::string> failed;
  for (auto& [node_id, entry] : entries_) {
    if (entry.state == State::kDetached && now - entry.since >= entry.leaf.timeout) {
      entry.state = State::kFailed;
      failed.push_back(node_id);
    }
  }
  return failed;
}

const Directory::Entry* Directory::Find(std::string_view node_id) const {
  const auto found = entries_.find(node_id);
  return found == entries_.end() ? nullptr : &found->second;
}

}  // namespace aurora::hubs
