#include "controlplane/cluster/hubs/directory.h"

#include <algorithm>

#include "controlplane/cluster/hubs/node.h"

namespace aurora::hubs {
namespace {

// A failed leaf that gossip has reported this recently is kept, or it would be added again as one to wait for.
constexpr Duration kSeenLately = Duration::Seconds(5);

}  // namespace

void Directory::SetAttached(Instant now, const std::string& hub_uid, std::span<const Leaf> leaves) {
  for (auto& [node_id, entry] : entries_) {
    entry.hubs.erase(hub_uid);
    entry.problems.erase(hub_uid);
  }
  for (const Leaf& leaf : leaves.first(std::min(leaves.size(), kLeavesPerHubMax))) {
    Entry& entry = entries_[leaf.node_id];
    if (entry.leaf.uid != leaf.uid) {
      entry.hubs.clear();  // the node is back with an empty disk
      entry.problems.clear();
    }
    if (!leaf.problem.empty()) {
      entry.problems[hub_uid] = leaf.problem;
    }
    entry.had_data_plane = (entry.had_data_plane && entry.state == State::kAttached) || leaf.data_plane != "down";
    entry.leaf = leaf;
    entry.hubs.insert(hub_uid);
    entry.state = State::kAttached;
  }
  for (auto& [node_id, entry] : entries_) {
    if (!entry.hubs.empty()) {
      entry.leaf.problem = entry.problems.empty() ? "" : entry.problems.begin()->second;
    } else if (entry.state == State::kAttached) {
      entry.state = State::kDetached;
      entry.since = now;
    }
  }
}

void Directory::OnSeen(Instant now, const Leaf& leaf, bool stopping) {
  const auto [found, is_new] = entries_.try_emplace(leaf.node_id);
  Entry& entry = found->second;
  const bool restarted =
      entry.state == State::kLeft && leaf.serves_stale && !stopping && now - entry.since >= kSeenLately;
  if (is_new || restarted || (!entry.IsMember() && entry.leaf.uid != leaf.uid)) {
    entry = {leaf, {}, State::kDetached, now};
  }
  entry.seen = now;
  // Gossip may show this flag before a hub's list does, as after a restart with other settings.
  entry.leaf.serves_stale = entry.leaf.serves_stale || (leaf.serves_stale && leaf.uid == entry.leaf.uid);
}

void Directory::OnLost(Instant now, const LostNode& lost) {
  entries_.emplace(lost.leaf.node_id, Entry{lost.leaf, {}, State::kFailed, std::min(lost.since, now)});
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

bool Directory::MayRemove(Instant now, std::string_view node_id) const {
  const Entry* const entry = Find(node_id);
  return entry != nullptr && !entry->IsMember() && !(entry->IsLost() && now - entry->seen < kSeenLately);
}

void Directory::OnRemoved(Instant now, std::string_view node_id, std::string_view uid, Instant at) {
  if (MayRemove(now, node_id) && Find(node_id)->leaf.uid == uid && Find(node_id)->since <= at) {
    Forget(node_id);
  }
}

void Directory::Prune(Instant now, bool lost, size_t most, Duration memory) {
  std::vector<Entries::iterator> gone;
  for (auto at = entries_.begin(); at != entries_.end(); ++at) {
    if (!at->second.IsMember() && at->second.IsLost() == lost && now - at->second.seen >= kSeenLately) {
      gone.push_back(at);
    }
  }
  std::stable_sort(gone.begin(), gone.end(), [](auto a, auto b) { return a->second.since > b->second.since; });
  for (size_t i = 0; i < gone.size(); ++i) {
    if (i >= most || now - gone[i]->second.since >= memory) {
      entries_.erase(gone[i]);
    }
  }
}

std::vector<std::string> Directory::Tick(Instant now) {
  Prune(now, false, kGoneMax, kLeafMemory);
  Prune(now, true, kLostMax, Duration::Max());
  std::vector<std::string> failed;
  for (auto& [node_id, entry] : entries_) {
    if (entry.state == State::kDetached && now - entry.since >= entry.leaf.timeout) {
      entry.state = State::kFailed;
      failed.push_back(node_id);
    }
  }
  return failed;
}

std::vector<LostNode> Directory::Lost() const {
  std::vector<LostNode> lost;
  for (const auto& [node_id, entry] : entries_) {
    if (entry.IsLost()) {
      lost.push_back({entry.leaf, entry.since});
    }
  }
  return lost;
}

const Directory::Entry* Directory::Find(std::string_view node_id) const {
  const auto found = entries_.find(node_id);
  return found == entries_.end() ? nullptr : &found->second;
}

}  // namespace aurora::hubs
