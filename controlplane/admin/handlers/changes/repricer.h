// Repricer: has all nodes reprice the requests that a price may have covered before it was undone. It repeats that
// twice, for the requests that were still running. After a start, it also reprices those of this node's requests that a
// hub has repriced in the bucket meanwhile. Thread: Tick on one, Add on any. Errors: a node that fails raises an event.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>

#include "aurora/v1/admin.pb.h"
#include "aurora/v1/changes.pb.h"
#include "controlplane/admin/handlers/access/caller.h"

namespace aurora::admin {

class Handlers;

class Repricer {
 public:
  explicit Repricer(Handlers& handlers) : handlers_(handlers) {}

  // `undo`: what the undo has written. `changed_ms`: the time of the change that was undone. Returns whether the undo
  // concerns any price.
  bool Add(const Caller& caller, const v1::ChangeRecord& undo, int64_t changed_ms, int64_t now_ms);
  void Tick(int64_t now_ms);

 private:
  struct Order {
    Caller caller;  // its node_id is the node that reprices; "": each one
    v1::RepriceUsageRequest request;
    bool is_for_own_log = false;
  };

  void Schedule(int64_t at_ms, Order order);
  void FollowBucket(int64_t now_ms);
  void Spread(Order order);
  void Send(const Order& order);

  Handlers& handlers_;
  int64_t first_tick_ms_ = 0;
  size_t looks_at_bucket_ = 0;
  std::mutex mutex_;
  std::multimap<int64_t, Order> orders_;  // by the time at which they are due; guarded by mutex_
};

}  // namespace aurora::admin
