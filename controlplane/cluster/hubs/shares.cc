#include "controlplane/cluster/hubs/shares.h"

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>

namespace aurora::hubs {
namespace {

// A region keeps a further hub until it is this many nodes too small for it, so that roles do not flap.
constexpr size_t kShrinkMargin = 16;

// Why a region should get another hub, the most important reason first.
enum class Reason : uint8_t {
  kFirstHub,
  kCapacity,    // its hubs lack two places for each of its leaves
  kRedundancy,  // it has fewer than kHubsPerRegion
  kFurtherHub,  // it has kNodesPerFurtherHub nodes for each hub beyond those
};

// The claim of a region to its next hub. The lowest bid wins.
struct Bid {
  Reason reason = Reason::kFirstHub;
  size_t round = 0;
  int64_t negated_load = 0;
  auto operator<=>(const Bid&) const = default;
};

// A region counts as larger for the hubs that it has already. Otherwise a hub would move back and forth between two
// regions of about the same size.
size_t SizeWithAdvantage(size_t nodes) {
  constexpr size_t kAdvantageDivisor = 8;
  constexpr size_t kAdvantageNodes = 8;
  return nodes + nodes / kAdvantageDivisor + kAdvantageNodes;
}

// `share` is the number of hubs that the region has been given so far. Returns nothing if it has no use for another.
std::optional<Bid> NextBid(const RegionCount& region, size_t share, bool has_few_regions) {
  // Among few regions a place stays reserved for a region that cannot fill it.
  const bool can_fill = share < region.eligible;
  if (!can_fill && !has_few_regions) {
    return std::nullopt;
  }

  const bool is_held = share < region.held;
  const size_t size = is_held ? SizeWithAdvantage(region.nodes) : region.nodes;
  if (share == 0) {
    return Bid{.reason = Reason::kFirstHub, .negated_load = -static_cast<int64_t>(size)};
  }
  if (can_fill && size > share * kNodesPerNeededHub) {
    return Bid{.reason = Reason::kCapacity, .negated_load = -static_cast<int64_t>(size / share)};
  }
  if (share < kHubsPerRegion) {
    return Bid{.reason = Reason::kRedundancy, .round = share, .negated_load = -static_cast<int64_t>(size)};
  }
  const size_t most = is_held ? ToleratedHubs(region.nodes) : kHubsPerRegion + region.nodes / kNodesPerFurtherHub;
  if (share < most) {
    return Bid{.reason = Reason::kFurtherHub, .round = share};
  }
  return std::nullopt;
}

// Returns the index of the region that gets the next hub, if any has a use for one.
std::optional<size_t> BestBidder(std::span<const RegionCount> regions, std::span<const size_t> shares) {
  std::optional<size_t> winner;
  Bid best;
  for (size_t i = 0; i < regions.size(); ++i) {
    const std::optional<Bid> bid = NextBid(regions[i], shares[i], regions.size() <= kFewRegions);
    if (bid.has_value() && (!winner.has_value() || *bid < best)) {
      winner = i;
      best = *bid;
    }
  }
  return winner;
}

}  // namespace

size_t ToleratedHubs(size_t nodes) {
  return kHubsPerRegion + (nodes + kShrinkMargin) / kNodesPerFurtherHub;
}

std::vector<size_t> SharesBySize(std::span<const RegionCount> regions, size_t witnesses) {
  std::vector<size_t> shares(regions.size(), 0);
  size_t taken = 0;

  // Many regions use all places, so the hubs that never step down must count against them. Even if those take every
  // place, each region keeps one hub.
  if (regions.size() > kFewRegions) {
    const size_t least = regions.size() <= kHubsMax ? 1 : 0;
    taken = witnesses;
    for (size_t i = 0; i < regions.size(); ++i) {
      shares[i] = std::max(regions[i].fixed, least);
      taken += shares[i];
    }
  }

  for (; taken < kHubsMax; ++taken) {
    const std::optional<size_t> winner = BestBidder(regions, shares);
    if (!winner.has_value()) {
      break;
    }
    ++shares[*winner];
  }
  return shares;
}

}  // namespace aurora::hubs
