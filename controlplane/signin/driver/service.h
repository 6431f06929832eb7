// Service: runs the OAuth server in the control plane, and does its I/O.
// Thread: the control loop; Warnings on any. HTTP calls block on threads of their own.
// Lifetime: Stop precedes the end of what `deps` points to, and the mailbox is closed before this object ends.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/peers/dispatcher.h"
#include "controlplane/signin/driver/metrics.h"
#include "controlplane/signin/oauth/server.h"
#include "shared/channel/server.h"
#include "shared/uv/mailbox.h"

namespace aurora::signin {

class Service final : private Driver {
 public:
  using UsageReader = std::function<void(const std::string& person, const Done<std::string>& done)>;

  Service(uv::Mailbox& mailbox, const admin::Deps& deps);

  void Serve(channel::Server& channel, admin::Handlers& handlers, UsageReader read_usage);
  void HandleCalls(peers::Dispatcher& calls);
  void Tick();
  // Accepts nothing new. `done` runs when the running requests have ended, because each may hold a rotated token.
  void Drain(std::function<void()> done);
  void Stop();
  std::vector<std::string> Warnings() const;
  const std::shared_ptr<SignInMetrics>& metrics() const { return metrics_; }

 private:
  int64_t UnixMs() override { return deps_.unix_ms(); }
  std::string RandomBytes(size_t count) override;
  void Fetch(HttpCall call, Done<HttpReply> done) override;
  void LiveNodes(Done<std::vector<std::string>> done) override;
  void Ask(const std::string& node, std::string message, Duration within, Done<std::string> done) override;
  void ReadPolicy(const std::string& person, const std::string& resource, Done<absl::StatusOr<Policy>> done) override;
  void IsKeyMissing(const std::string& name, Done<bool> done) override;
  void EndSession(const Access& access, int64_t keep_until_s, const std::string& address,
                  Done<absl::Status> done) override;
  void RecordPersonalKey(const std::string& person, const PersonalKey& key, const std::string& address,
                         Done<absl::Status> done) override;
  void ReadUsage(const std::string& person, Done<std::string> done) override;
  void Report(Event event, const std::string& person, const std::string& detail) override;

  void OnCall(const std::string& call, const channel::Reply& reply);
  void EndRequest();
  // From any thread.
  template <class Result>
  void Deliver(Done<Result> done, Result result);

  uv::Mailbox& mailbox_;
  const admin::Deps deps_;
  const crypto::SealKeys keys_;
  UsageReader read_usage_;
  admin::Handlers* handlers_ = nullptr;
  const std::shared_ptr<SignInMetrics> metrics_ = std::make_shared<SignInMetrics>();
  Server server_;
  size_t running_ = 0;
  bool draining_ = false;
  std::function<void()> drained_;
  std::atomic<bool> stopped_ = false;
  mutable std::mutex mutex_;
  std::string idp_warning_;  // guarded by mutex_
  std::map<std::pair<Lane, std::string>, traffic::Worker> queues_;
};

}  // namespace aurora::signin
