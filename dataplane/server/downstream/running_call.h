// RunningCall: carries out what a steps::PendingCall has asked for. Deleting it closes its connections and cancels its
// job. Thread: the loop's. The request keeps the time.
// Always: `done` runs at most once, never from inside the constructor, and never after the call has been cancelled. The
// call's data lives until no socket and no thread uses it, and is then released on the loop.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "dataplane/server/downstream/side_call.h"
#include "dataplane/server/downstream/side_calls.h"

namespace aurora::server {

class RunningCall {
 public:
  RunningCall(loop::LoopState& loop, std::shared_ptr<const steps::CallData> data, memory::Owner owner,
              SideCall::Done done)
      : data_(std::move(data)) {
    auto unless_cancelled = [this, done = std::move(done)](int status, std::string_view body) {
      if (!cancelled()) {
        done(status, body);
      }
    };
    if (data_->calls != nullptr) {
      several_.emplace(loop, *data_->calls, owner, [unless_cancelled] { unless_cancelled(200, ""); });
    } else {
      one_.emplace(loop, *data_, owner, std::move(unless_cancelled));
    }
  }
  ~RunningCall() {
    if (has_job()) {
      one_->CancelJob([data = std::move(data_), lease = std::move(lease_)] {});
    }
  }
  RunningCall(const RunningCall&) = delete;
  RunningCall& operator=(const RunningCall&) = delete;

  void set_biller(const SideCall::Biller& biller) {
    one_.has_value() ? one_->set_biller(biller) : several_->set_biller(biller);
  }
  // It may end within this call.
  void Start() { one_.has_value() ? one_->Start() : several_->Start(); }
  bool cancelled() const { return data_->cancelled; }
  // Takes over the lease if a job may still read the memory that it counts.
  void KeepUntilJobEnds(memory::BodyLease& lease) {
    if (has_job()) {
      lease_ = std::make_unique<memory::BodyLease>();
      lease_->MoveFrom(lease);
    }
  }

 private:
  bool has_job() const { return one_.has_value() && one_->has_job(); }

  std::shared_ptr<const steps::CallData> data_;
  std::unique_ptr<memory::BodyLease> lease_;
  std::optional<SideCall> one_;
  std::optional<SideCalls> several_;
};

}  // namespace aurora::server
