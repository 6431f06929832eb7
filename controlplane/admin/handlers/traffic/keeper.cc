#include "controlplane/admin/handlers/traffic/keeper.h"

#include <utility>

#include "shared/base/status.h"
#include "shared/log/log.h"

namespace aurora::admin {
namespace {

// So many parts are counted at once; queries that wait for the worker come first.
constexpr int kPartsPerLook = 8;

}  // namespace

absl::StatusOr<traffic::Totals*> UsageKeeper::Opened() {
  if (totals_ == nullptr) {
    const std::string uid = deps_.store->origin().node_uid;
    if (deps_.totals_path.empty() || uid.empty()) {
      return Unavailable("sums of other nodes are not kept here");
    }
    AURORA_ASSIGN_OR_RETURN(totals_, traffic::Totals::Open(deps_.totals_path, {uid, deps_.config->cluster.node_id}));
  }
  return totals_.get();
}

absl::Status UsageKeeper::CountOwn() {
  AURORA_ASSIGN_OR_RETURN(traffic::Totals* const totals, Opened());
  if (anew_.exchange(false)) {
    AURORA_RETURN_IF_ERROR(totals->CountAnew());
  }
  for (int i = 0; i < kPartsPerLook; ++i) {
    AURORA_ASSIGN_OR_RETURN(const bool all, totals->Count(deps_.traffic_path, deps_.unix_ms()));
    if (all) {
      break;
    }
  }
  return absl::OkStatus();
}

void UsageKeeper::Look() {
  if (deps_.cluster == nullptr || busy_.exchange(true)) {
    return;
  }
  traffic::Worker::Task task = [this](bool run) {
    const absl::Status counted = run ? CountOwn() : absl::OkStatus();
    if (!counted.ok()) {
      log::Warn("usage is not summed up", {{"error", counted}});
      totals_ = nullptr;  // opened again the next time
    }
    if (run && counted.ok()) {
      Ask();
    } else {
      busy_ = false;
    }
  };
  if (!worker_.Post(task)) {
    busy_ = false;
  }
}

void UsageKeeper::Ask() {
  const auto known = totals_->Known();
  if (!known.ok()) {
    busy_ = false;
    return;
  }
  deps_.cluster->AskPeers(
      "", "UsageTotals", known->SerializeAsString(), kPeersAnswerWithin, [this](PeerAnswers answers) {
        traffic::Worker::Task task = [this, kept = std::make_shared<PeerAnswers>(std::move(answers))](bool run) {
          if (run) {
            Learn(*kept);
          }
          busy_ = false;
        };
        if (!worker_.Post(task)) {
          busy_ = false;
        }
      });
}

void UsageKeeper::Learn(const PeerAnswers& answers) {
  const auto totals = Opened();
  for (const auto& [node_id, answer] : answers) {
    v1::UsageTotalsResponse response;
    if (!totals.ok() || !answer.ok() || !response.ParseFromString(*answer)) {
      continue;
    }
    if (const auto all = (*totals)->Learn(response, deps_.unix_ms()); !all.ok()) {
      log::Warn("the usage of another node is not kept", {{"node", node_id}, {"error", all.status()}});
    }
  }
}

void UsageKeeper::Prune() {
  traffic::Worker::Task task = [this](bool run) {
    if (const auto totals = run ? Opened() : Unavailable("stopping"); totals.ok()) {
      (*totals)->Prune(deps_.unix_ms() - deps_.config->storage.traffic_max_age.millis()).IgnoreError();  // next time
    }
  };
  if (deps_.cluster != nullptr) {
    (void)worker_.Post(task);
  }
}

absl::StatusOr<v1::UsageTotalsResponse> UsageKeeper::Answer(const v1::UsageTotalsRequest& request) {
  AURORA_ASSIGN_OR_RETURN(traffic::Totals* const totals, Opened());
  return totals->Answer(request, deps_.unix_ms());
}

void UsageKeeper::AddMissing(const v1::GetUsageSummaryRequest& request, v1::GetUsageSummaryResponse* all) {
  if (const auto totals = Opened(); deps_.cluster != nullptr && totals.ok()) {
    if (const absl::Status added = (*totals)->AddMissing(request, all); !added.ok()) {
      log::Warn("the usage of absent nodes is not in the sums", {{"error", added}});
    }
  }
}

}  // namespace aurora::admin
