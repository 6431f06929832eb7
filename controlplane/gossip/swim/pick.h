// Pick: the random choice of peers (memberlist kRandomNodes). Included only by the core's own files; see
// membership.h. Small lists are shuffled, so that no candidate is missed; large ones are sampled.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "controlplane/gossip/swim/node_table.h"
#include "shared/base/rng.h"

namespace aurora::membership {

// Collects up to `count` distinct listed records for which `wanted` holds into `picked`.
template <class F>
void Pick(NodeTable& table, Rng& rng, std::vector<Record*>& picked, size_t count, F&& wanted) {
  constexpr size_t kShuffleUpTo = 32;
  picked.clear();
  const size_t n = table.listed();
  if (n <= kShuffleUpTo) {
    for (size_t i = 0; i < n; ++i) {
      if (wanted(*table.At(i))) {
        picked.push_back(table.At(i));
      }
    }
    for (size_t i = 0; i < picked.size() && i < count; ++i) {
      std::swap(picked[i], picked[i + rng.Below(picked.size() - i)]);
    }
    picked.resize(std::min(picked.size(), count));
    return;
  }
  for (size_t tries = 0; tries < 3 * n && picked.size() < count; ++tries) {
    Record* record = table.At(rng.Below(n));
    if (wanted(*record) && std::find(picked.begin(), picked.end(), record) == picked.end()) {
      picked.push_back(record);
    }
  }
}

}  // namespace aurora::membership
