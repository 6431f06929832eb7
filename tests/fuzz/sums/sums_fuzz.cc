// Usage sums, as other nodes send them: accepted cells survive encoding, and rollups and reports keep their totals.
#include <cstdint>
#include <string>

#include "controlplane/admin/sums/grouping.h"
#include "controlplane/admin/sums/rollups.h"
#include "shared/base/check.h"

namespace aurora::sums {
namespace {

Cells Decoded(const Selection& selection, std::string_view bytes) {
  Cells cells(selection);
  AURORA_CHECK(cells.AddEncoded(bytes).ok());
  return cells;
}

void CheckReport(std::string_view group_by, std::string_view bytes, int64_t cost) {
  const absl::StatusOr<Grouping> grouping = Grouping::Parse(group_by, "");
  Sums total;
  for (const auto& [values, sums] : grouping->Apply(Decoded(grouping->selection(), bytes))) {
    total.Add(sums);
  }
  AURORA_CHECK(total[kCostNanoUsd] == cost);
  AURORA_CHECK(total.latencies.PercentileMs(0.5) <= total.latencies.PercentileMs(0.95));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  Cells cells;
  const bool accepted = cells.AddEncoded(bytes).ok();
  Filter filter;
  filter.path = "/search";
  AURORA_CHECK(Cells().AddEncoded(bytes, filter).ok() == accepted);  // skipped cells are checked too
  if (!accepted) {
    return 0;
  }
  AURORA_CHECK(UnitOfEncoded(bytes).ok());
  const std::string encoded = cells.Encode();
  const Cells again = Decoded({}, encoded);
  AURORA_CHECK(again.size() == cells.size());
  const int64_t cost = cells.Total(kCostNanoUsd);
  AURORA_CHECK(again.Total(kCostNanoUsd) == cost);
  for (const Rollup rollup : kRollups) {
    CheckReport("month,model", Decoded(SelectionOf(rollup), bytes).Encode(), cost);
  }
  CheckReport("team,auth_key,hour", bytes, cost);
  return 0;
}

}  // namespace aurora::sums
