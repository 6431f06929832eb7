#include "controlplane/admin/handlers/traffic/keeper.h"

#include <cstdlib>

#include "shared/base/status.h"
#include "shared/log/log.h"

namespace aurora::admin {
namespace {

// So many parts are counted at once; queries that wait for the worker come first.
constexpr int kPartsPerLook = 8;
// All nodes ask, so what was counted this recently is not counted again for each.
constexpr int64_t kCountFreshMs = 1000;

}  // namespace

absl::StatusOr<traffic::Totals*> UsageKeeper::Opened() {
  if (totals_ == nullptr) {
    const std::string uid = deps().store->origin().node_uid;
    if (deps().totals_path.empty() || uid.empty()) {
      return Unavailable("usage totals of other nodes are not stored here");
    }
    AURORA_ASSIGN_OR_RETURN(totals_, traffic::Totals::Open(deps().totals_path, {uid, deps().config->cluster.node_id}));
  }
  return totals_.get();
}

absl::Status UsageKeeper::CountOwn(traffic::Totals& totals) {
  if (anew_.exchange(false)) {
    AURORA_RETURN_IF_ERROR(totals.CountAnew());
  }
  for (int i = 0; i < kPartsPerLook; ++i) {
    AURORA_ASSIGN_OR_RETURN(const bool all, totals.Count(deps().traffic_path, deps().unix_ms()));
    if (all) {
      break;
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<traffic::Totals*> UsageKeeper::Counted() {
  AURORA_ASSIGN_OR_RETURN(traffic::Totals* const totals, Opened());
  counted_ms_ = deps().unix_ms();
  if (const absl::Status counted = CountOwn(*totals); !counted.ok()) {
    log::Warn("usage totals cannot be computed", {{"error", counted}});
    totals_ = nullptr;  // opened again the next time
    return counted;
  }
  return totals;
}

absl::StatusOr<std::string> UsageKeeper::Request(bool all) {
  AURORA_ASSIGN_OR_RETURN(traffic::Totals* const totals, Counted());
  AURORA_ASSIGN_OR_RETURN(v1::UsageTotalsRequest request, totals->Known());
  request.set_all(all);
  return request.SerializeAsString();
}

absl::StatusOr<bool> UsageKeeper::Store(const std::string& response) {
  v1::UsageTotalsResponse parsed;
  if (!parsed.ParseFromString(response)) {
    return InvalidArgument("the response cannot be read");
  }
  AURORA_ASSIGN_OR_RETURN(traffic::Totals* const totals, Opened());
  return totals->Learn(parsed, deps().unix_ms());
}

void UsageKeeper::Prune() {
  if (deps().cluster == nullptr) {
    return;
  }
  Background([this] {
    if (const auto totals = Opened(); totals.ok()) {
      (*totals)->Prune(deps().unix_ms() - deps().config->storage.traffic_max_age.millis()).IgnoreError();  // next time
    }
  });
}

absl::StatusOr<v1::UsageTotalsResponse> UsageKeeper::Answer(const v1::UsageTotalsRequest& request) {
  const bool fresh = !request.all() && std::abs(deps().unix_ms() - counted_ms_) < kCountFreshMs;
  AURORA_ASSIGN_OR_RETURN(traffic::Totals* const totals, fresh ? Opened() : Counted());
  return totals->Answer(request, deps().unix_ms());
}

void UsageKeeper::AddMissing(const v1::GetUsageSummaryRequest& request, v1::GetUsageSummaryResponse* all) {
  if (const auto totals = Opened(); deps().cluster != nullptr && totals.ok()) {
    if (const absl::Status added = (*totals)->AddMissing(request, all); !added.ok()) {
      log::Warn("the totals omit unreachable nodes", {{"error", added}});
    }
  }
}

}  // namespace aurora::admin
