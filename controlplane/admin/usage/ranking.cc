#include "controlplane/admin/usage/ranking.h"

#include <algorithm>
#include <cmath>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shared/base/status.h"

namespace aurora::traffic {
namespace {

constexpr std::string_view kByLatency = "-latency";
constexpr std::string_view kByCost = "-cost";
constexpr int64_t kLatencyBoundMaxMs = 86'400'000;
constexpr double kCostBoundMaxUsd = 1'000'000;

// Returns 0 for a bound that is no number.
double CostBoundOf(const v1::ListUsageRequest& request) {
  return request.min_cost_usd() > 0 ? std::min(request.min_cost_usd(), kCostBoundMaxUsd) : 0;
}

}  // namespace

absl::Status Ranking::Check(const v1::ListUsageRequest& request) {
  if (request.min_latency_ms() < 0 || request.min_latency_ms() > kLatencyBoundMaxMs) {
    return InvalidArgument(
        absl::StrCat("min_latency_ms: ", request.min_latency_ms(), " is not allowed; give 0 to ", kLatencyBoundMaxMs));
  }
  if (CostBoundOf(request) != request.min_cost_usd()) {
    return InvalidArgument(
        absl::StrCat("min_cost_usd: ", request.min_cost_usd(), " is not allowed; give 0 to 1000000"));
  }
  if (request.sort().empty()) {
    return absl::OkStatus();
  }

  if (request.sort() != kByLatency && request.sort() != kByCost) {
    return InvalidArgument("sort: \"" + request.sort().substr(0, 60) + "\" is not allowed; give -latency or -cost");
  }
  return request.page_token().empty()
             ? absl::OkStatus()
             : InvalidArgument("page_token: is not allowed, because a sorted list has one page");
}

Ranking::Ranking(const v1::ListUsageRequest& request)
    : min_latency_us_(std::clamp<int64_t>(request.min_latency_ms(), 0, kLatencyBoundMaxMs) * 1000),
      min_cost_nano_usd_(std::llround(CostBoundOf(request) * 1e9)) {
  if (request.sort() == kByLatency) {
    order_ = Order::kLatency;
  } else if (request.sort() == kByCost) {
    order_ = Order::kCost;
  }
}

bool Ranking::Admits(int64_t latency_us, int64_t cost_nano_usd) const {
  // A clock that has stepped back must not hide a request from a list without bounds.
  latency_us = std::max<int64_t>(latency_us, 0);
  cost_nano_usd = std::max<int64_t>(cost_nano_usd, 0);
  return latency_us >= min_latency_us_ && cost_nano_usd >= min_cost_nano_usd_ &&
         ValueOf(latency_us, cost_nano_usd) > lowest_kept_;
}

void Ranking::KeepHighest(size_t size, v1::ListUsageResponse& page) {
  auto& entries = *page.mutable_entries();
  const auto rank = [this](const v1::UsageEntry* entry) {
    return std::tuple(ValueOf(entry->latency_us(), entry->cost_nano_usd()), entry->id(),
                      std::string_view(entry->node_id()));
  };
  std::sort(entries.pointer_begin(), entries.pointer_end(),
            [&rank](const v1::UsageEntry* a, const v1::UsageEntry* b) { return rank(a) > rank(b); });

  int kept = 0;
  for (size_t bytes = 0; kept < entries.size() && std::cmp_less(kept, size) && bytes < kLogPageBytesMax; ++kept) {
    bytes += entries.Get(kept).ByteSizeLong();
  }
  if (kept > 0 && kept < entries.size()) {
    lowest_kept_ = std::get<0>(rank(&entries.Get(kept - 1)));
  }
  entries.DeleteSubrange(kept, entries.size() - kept);
}

}  // namespace aurora::traffic
