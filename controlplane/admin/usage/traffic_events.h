// TrafficEvents: copies the events of the data plane from traffic.db into the store, where all events are listed.
// Source: shared/schema/traffic_db.h. Thread: Look on one; the work is done on a thread of its own, which waits for the
// store. Destroy this before the store. Bounds: kEventsPerLook events a call; the rest follows with the next one.
// Errors: a file that cannot be read, or a store that takes no writes, is tried again with the next call.
// Always: an event is copied once, also over restarts, with the time at which it happened.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "controlplane/admin/usage/log_watch.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/policy/store/store.h"

namespace aurora::traffic {

class TrafficEvents {
 public:
  static constexpr size_t kEventsPerLook = 100;

  TrafficEvents(store::Store* store, std::string traffic_path);

  // Copies what is new. Returns at once; does nothing while an earlier call is still at work.
  void Look();

 private:
  bool MayHaveNews();
  absl::Status Copy();
  absl::Status ReadLast();

  store::Store* const store_;
  const std::string path_;
  int64_t last_ = -1;  // id of the last copied event; -1 = not read from the store yet; used on the worker's thread
  LogWatch watch_{path_};
  uint64_t looks_ = 0;
  std::atomic<bool> is_behind_{true};  // The last copy has failed, or has found events and may have left some.
  std::atomic<bool> busy_{false};
  Worker worker_;  // the last member: its thread uses the others
};

}  // namespace aurora::traffic
