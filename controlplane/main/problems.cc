#include "controlplane/main/problems.h"

#include <cerrno>
#include <ctime>
#include <utility>

#include <unistd.h>

#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"

namespace aurora::node {
namespace {

// Nothing brings the rows back, so the status reports their loss only for a while. The event stays.
constexpr uint64_t kUsageLostShownNs = uint64_t{3600} * 1'000'000'000;

bool IsRecentLoss(uint64_t lost_ns) {
  return lost_ns != 0 && rolepage::BoottimeNs() - lost_ns < kUsageLostShownNs;
}

}  // namespace

void Problems::Update(const std::optional<rolepage::DataState>& data, const std::string& sync_problem,
                      const std::string& key_problem, const admin::UsageFileState& sums, store::Store& store) {
  const std::set<std::string> before = std::exchange(types_, {});
  std::vector<std::string> list;
  const auto add = [&](const std::string& type, const std::string& text) {
    types_.insert(type);
    list.push_back(text);
    if (!before.contains(type)) {
      log::Error(text, {{"event", type}});
      store.AppendEvent("critical", type, text);
    }
  };
  if (!sync_problem.empty()) {
    add("policy_not_stored", sync_problem);
  }
  if (!key_problem.empty()) {
    add("secrets_unreadable", key_problem);
  }
  if (::access(policy_path_.c_str(), W_OK) != 0 && errno != ENOENT) {
    add("policy_read_only", "aurora.db is read-only: this node cannot store changes of policy");
  }
  if (data.has_value() && IsRecentLoss(data->usage_lost_ns)) {
    add("usage_history_lost", "traffic.db was deleted or replaced: the usage history of this node is lost");
  } else if (data.has_value() && data->usage_unwritten) {
    add("usage_not_written",
        "usage is not written to traffic.db: the disk may be read-only or below storage.min_free_bytes; the log of "
        "the data plane has the error");
  }
  if (data.has_value() && IsRecentLoss(data->export_lost_ns)) {
    add("export_records_lost",
        "records were deleted or rejected before the collector stored them; see aurora_export_records_dropped_total");
  }
  if (sums.lost) {
    add("usage_sums_lost", "usage_sums.db was deleted or replaced: days that have left the usage log are lost");
  } else if (!sums.error.empty()) {
    add("usage_not_summed", "usage is not written to usage_sums.db, so no other node can copy it: " + sums.error);
  }
  WatchExport(data, store);
  const std::lock_guard lock(mutex_);
  list_ = std::move(list);
}

// A stalled export is only a warning, so that an outage of the collector does not hold up a rollout.
void Problems::WatchExport(const std::optional<rolepage::DataState>& data, store::Store& store) {
  const int64_t now_s = std::time(nullptr);
  if (!data.has_value()) {
    export_.Skip(now_s);
    return;
  }
  if (!export_.Update(data->exports ? data->export_oldest_us / 1'000'000 : 0, now_s)) {
    return;
  }

  if (export_.stalled()) {
    store.AppendEvent("warning", "export_stalled", Warning());
  } else {
    store.AppendEvent("info", "export_recovered", "the export of " + node_id_ + " has caught up");
  }
}

std::string Problems::Warning() const {
  if (!export_.stalled()) {
    return "";
  }
  return "the export of " + node_id_ +
         " is stalled: its records wait on its disk; check the collector and the log of that data plane";
}

std::vector<std::string> Problems::List() const {
  const std::lock_guard lock(mutex_);
  return list_;
}

}  // namespace aurora::node
