// SideCalls: runs the steps::Calls of an exchange, a few at a time.
// Thread: the loop's. Bounds: steps::Calls::at_once() requests. The exchange keeps the time. Deleting this object
// drops the calls, and closes their connections.
// Invariant: `done` runs at most once, never from inside the constructor, and no call is running then.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "dataplane/server/downstream/side_call.h"

namespace aurora::server {

class RunningCall;

class SideCalls {
 public:
  // The responses count for the bodies in flight of `owner` until all have arrived.
  SideCalls(loop::LoopState& loop, steps::Calls& calls, memory::Owner owner, std::function<void()> done);
  ~SideCalls();
  void set_biller(SideCall::Biller biller) { biller_ = std::move(biller); }
  // All calls may end within this one.
  void Start() { Fill(); }

 private:
  void Fill();
  void OnReply(size_t id, int status, std::string_view body);
  void Deliver(size_t id, const steps::Calls::Reply& reply);

  loop::LoopState& loop_;
  steps::Calls& calls_;
  const memory::Owner owner_;
  std::function<void()> done_;
  SideCall::Biller biller_;
  memory::BodyLease lease_;
  struct Running {
    size_t id = 0;
    std::shared_ptr<SideCall> call;
    std::unique_ptr<RunningCall> job;  // It prepares the reply, and shares `call` for its body.
  };
  std::vector<Running> running_;
  bool filling_ = false;  // Fill is on the stack
  bool enough_ = false;   // no further request is needed
};

}  // namespace aurora::server
