#include "controlplane/admin/usage_copies/erasure_keeper.h"

#include <algorithm>
#include <filesystem>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/admin/usage/usage_log.h"
#include "controlplane/admin/usage_copies/erasure_counts.h"
#include "controlplane/service/on_worker.h"
#include "shared/erasure/log_eraser.h"
#include "shared/log/log.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr Duration kErasurePollEvery = Duration::Millis(100);
constexpr int kErasurePolls = 10;
constexpr int kErasuresPerCall = 500;

absl::StatusOr<erasure::Selection> ListErasures(store::Reader& reader) {
  erasure::Selection erasures;
  std::string after;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const auto entries, reader.List(schema::kErasure, after, store::kListMax));
    for (const store::Entry& entry : entries) {
      if (v1::Erasure one; entry.resolved.has_value() && one.ParseFromString(*entry.resolved)) {
        erasures.Add(one);
      }
      after = entry.id;
    }
    if (entries.size() < store::kListMax) {
      return erasures;
    }
  }
}

// A file of an earlier release has no such table until the data plane has opened it.
std::set<std::string> FinishedInLog(const std::string& traffic_path) {
  absl::StatusOr<traffic::UsageLog> log = traffic::UsageLog::Open(traffic_path, std::nullopt);
  if (!log.ok() || log->db() == nullptr) {
    return {};
  }
  return erasure::ReadFinishedIds(*log->db()).value_or(std::set<std::string>());
}

}  // namespace

struct ErasureKeeper::Stored {
  // Erasures are never changed or deleted, so their number shows whether there is a new one.
  absl::Status Update(store::Reader& reader) {
    const std::string count = "SELECT count(*) FROM row WHERE parked IS NULL AND kind = ";
    AURORA_ASSIGN_OR_RETURN(const int64_t now,
                            reader.db().QueryInt64(count + "'" + std::string(schema::kErasure) + "'"));
    if (now == rows) {
      return absl::OkStatus();
    }
    AURORA_ASSIGN_OR_RETURN(erasure::Selection listed, ListErasures(reader));
    rows = now;
    const std::lock_guard lock(mutex);
    erasures = std::make_shared<erasure::Selection>(std::move(listed));
    return absl::OkStatus();
  }

  // Null: there are none.
  SharedSelection Get() {
    const std::lock_guard lock(mutex);
    return erasures;
  }

  std::atomic<bool> is_reading = false;
  int64_t rows = 0;  // only for the store's thread
  std::mutex mutex;
  SharedSelection erasures;  // guarded by mutex
};

ErasureKeeper::ErasureKeeper(const service::Deps& deps) : deps_(deps), stored_(std::make_shared<Stored>()) {}

void ErasureKeeper::Start(peers::Dispatcher& calls) {
  calls.Handle(peers::kErase, [this](const v1::ErasureCall& call, const auto& reply) { Handle(call, reply); });
}

void ErasureKeeper::Stop() {
  counter_->Stop();
  worker_->Stop();
}

void ErasureKeeper::Tick(int64_t /*now_ms*/) {
  if (!stored_->is_reading.exchange(true)) {
    deps_.store->Read([stored = stored_](store::Reader& reader) { return stored->Update(reader); },
                      [stored = stored_](const absl::Status& /*status*/) { stored->is_reading = false; });
  }

  const SharedSelection stored = stored_->Get();
  if (stored == nullptr || is_step_waiting_.exchange(true)) {
    return;
  }
  service::Executor::Task step = [this, stored](bool run) {
    is_step_waiting_ = false;
    if (run) {
      Learn(*stored);
      Advance();
    }
  };
  if (!worker_->Post(step)) {
    is_step_waiting_ = false;
  }
}

void ErasureKeeper::Handle(const v1::ErasureCall& call, const Reply<v1::ErasureProgress>& reply) {
  erasure::Selection erasures;
  for (const v1::Erasure& one : call.erasures()) {
    erasures.Add(one);
  }
  if (call.count_only()) {
    OnWorker(*counter_, reply, [this, erasures] { return CountErasedOnNode(deps_.traffic_path, erasures); });
  } else {
    OnWorker(*worker_, reply, [this, erasures] { return absl::StatusOr<v1::ErasureProgress>(Await(erasures)); });
  }
}

void ErasureKeeper::Learn(const erasure::Selection& erasures) {
  const auto is_known = [this](const auto& entry) { return all_->by_id().contains(entry.first); };
  if (std::ranges::all_of(erasures.by_id(), is_known)) {
    return;
  }
  auto all = std::make_shared<erasure::Selection>(*all_);
  for (const auto& [id, one] : erasures.by_id()) {
    all->Add(*one);
  }
  all_ = std::move(all);
}

v1::ErasureProgress ErasureKeeper::Await(const erasure::Selection& erasures) {
  Learn(erasures);
  for (int poll = 1;; ++poll) {
    const v1::ErasureProgress of_all = Advance();
    v1::ErasureProgress progress;
    progress.set_obstacle(of_all.obstacle());
    for (const std::string& id : of_all.finished_ids()) {
      if (erasures.by_id().contains(id)) {
        progress.add_finished_ids(id);
      }
    }
    if (std::cmp_equal(progress.finished_ids_size(), erasures.size()) || poll == kErasurePolls) {
      return progress;
    }
    deps_.clock->Sleep(kErasurePollEvery);
  }
}

v1::ErasureProgress ErasureKeeper::Advance() {
  v1::ErasureProgress progress;
  // The data plane may have been restarted with an older copy of traffic.db.
  if (recheck_.TakeTurn(deps_.unix_ms()) || in_own_log_->size() < all_->size()) {
    progress.set_obstacle(std::string(AdvanceInOwnLog().message()));
  }

  traffic::BucketErasures in_bucket;
  if (deps_.former_logs != nullptr) {
    in_bucket = deps_.former_logs->Erase(all_, in_own_log_);
  }
  if (progress.obstacle().empty()) {
    progress.set_obstacle(in_bucket.obstacle);
  }
  for (const auto& [id, one] : in_own_log_->by_id()) {
    if (deps_.former_logs == nullptr || in_bucket.finished_ids.contains(id)) {
      progress.add_finished_ids(id);
    }
  }

  if (std::exchange(last_obstacle_, progress.obstacle()) != progress.obstacle() && !progress.obstacle().empty()) {
    log::Warn("an erasure is held up", {{"why", progress.obstacle()}});
  }
  return progress;
}

absl::Status ErasureKeeper::AdvanceInOwnLog() {
  // A witness has neither the file nor a data plane.
  std::error_code error;
  const bool has_no_log = !std::filesystem::exists(deps_.traffic_path, error) && !error;
  const std::set<std::string> finished_ids = FinishedInLog(deps_.traffic_path);

  auto finished = std::make_shared<erasure::Selection>();
  v1::ErasureCall unfinished;
  for (const auto& [id, one] : all_->by_id()) {
    if (has_no_log || finished_ids.contains(id)) {
      finished->Add(*one);
    } else if (unfinished.erasures_size() < kErasuresPerCall) {
      *unfinished.add_erasures() = *one;
    }
  }
  const auto has_same_id = [](const auto& a, const auto& b) { return a.first == b.first; };
  if (!std::ranges::equal(finished->by_id(), in_own_log_->by_id(), has_same_id)) {
    in_own_log_ = std::move(finished);
  }

  if (unfinished.erasures().empty()) {
    return absl::OkStatus();
  }
  v1::DataPlaneCall call;
  call.set_erase(unfinished.SerializeAsString());
  return deps_.call_data_plane(call).status();
}

}  // namespace aurora::admin
