#include "controlplane/cluster/hubs/uplinks.h"

#include <algorithm>
#include <utility>

namespace aurora::hubs {

std::vector<const Node*> Uplinks::Choose(Instant now, std::span<const Node* const> ranked,
                                         const std::set<std::string, std::less<>>& working) {
  const auto before = std::exchange(failing_since_, {});
  // Requests wait for a hub no longer than the patience lasts, so a leaf that has lost its last hub has none.
  const auto worked = [](const auto& hub) { return hub.second == Instant::Never(); };
  const bool cut_off = working.empty() && std::ranges::any_of(before, worked);
  std::vector<const Node*> chosen;
  size_t good = 0;
  size_t awaited = 0;
  for (const Node* hub : ranked) {
    if (working.contains(hub->uid) && good < kUplinks) {
      chosen.push_back(hub);
      failing_since_[hub->uid] = Instant::Never();
      ++good;
    } else if (good + awaited < kUplinks) {
      const auto known = before.find(hub->uid);
      const Instant latest = cut_off ? now - kUplinkPatience : now;
      const Instant since = failing_since_[hub->uid] = known == before.end() ? now : std::min(known->second, latest);
      chosen.push_back(hub);
      awaited += now - since < kUplinkPatience ? 1U : 0U;
    }
  }
  for (const auto& [uid, since] : before) {
    used_at_[uid] = now;
  }
  for (const Node* hub : chosen) {
    used_at_[hub->uid] = now;
  }
  std::erase_if(used_at_, [now](const auto& hub) { return now - hub.second >= kUplinkLingers; });
  return chosen;
}

void Uplinks::OnClaims(Instant now, std::string_view uid) {
  if (const auto found = used_at_.find(uid); found != used_at_.end()) {
    found->second = now;
  }
}

}  // namespace aurora::hubs
