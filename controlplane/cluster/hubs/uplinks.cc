#include "controlplane/cluster/hubs/uplinks.h"

#include <utility>

namespace aurora::hubs {

std::vector<const Node*> Uplinks::Choose(Instant now, std::span<const Node* const> ranked,
                                         const std::set<std::string, std::less<>>& working) {
  const auto before = std::exchange(failing_since_, {});
  std::vector<const Node*> chosen;
  size_t good = 0;
  size_t awaited = 0;
  for (const Node* hub : ranked) {
    if (working.contains(hub->uid) && good < kUplinks) {
      chosen.push_back(hub);
      ++good;
    } else if (good + awaited < kUplinks) {
      const auto known = before.find(hub->uid);
      const Instant since = failing_since_[hub->uid] = known == before.end() ? now : known->second;
      chosen.push_back(hub);
      awaited += now - since < kUplinkPatience ? 1U : 0U;
    }
  }
  return chosen;
}

}  // namespace aurora::hubs
