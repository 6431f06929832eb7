// Everything through which a service reaches the world outside its own files. The control plane provides the real
// parts (controlplane/admin/services/system.h), and tests/sim/services provides simulated ones.
// Thread: any. Requires: what Deps points to outlives the services.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "aurora/v1/local.pb.h"
#include "controlplane/peers/peers.h"
#include "controlplane/policy/store/store.h"
#include "controlplane/service/executor.h"
#include "shared/config/config.h"

namespace aurora::traffic {
class FormerLogs;
}

namespace aurora::service {

class Clock {
 public:
  virtual ~Clock() = default;

  // The wall clock, which may step in both directions.
  virtual int64_t UnixMs() const = 0;

  // Only a task of an Executor may call these two. Wait may return early, like that of a condition variable.
  virtual void Sleep(Duration time) = 0;
  virtual void Wait(std::condition_variable& changed, std::unique_lock<std::mutex>& lock, Duration at_most) = 0;
};

// The methods of store::Store that services use. They are documented there.
class PolicyStore {
 public:
  using Done = store::Store::DoneCallback;

  virtual ~PolicyStore() = default;

  virtual void Read(std::function<absl::Status(store::Reader&)> read, Done done) = 0;
  virtual void Background(std::function<absl::Status(store::Writer&, uint64_t wall_ms)> apply, Done done) = 0;
  virtual void Transact(std::function<absl::Status(const store::Transaction&)> work, Done done) = 0;
  virtual void AppendEvent(const std::string& severity, const std::string& type, const std::string& message) = 0;
  virtual void AppendAudit(const store::AuditEntry& entry) = 0;
  virtual void SetMeta(const std::string& key, const std::string& value) = 0;
  virtual replication::Origin origin() const = 0;
};

enum class Priority : uint8_t { kNormal, kIndexing };

struct Deps {
  int64_t unix_ms() const { return clock->UnixMs(); }
  bool IsLeaf() const { return cluster != nullptr && cluster->IsLeaf(); }

  const config::Config* config = nullptr;
  peers::Peers* cluster = nullptr;             // It is null while clustering is off.
  traffic::FormerLogs* former_logs = nullptr;  // It is null without a bucket.
  std::shared_ptr<Clock> clock;
  std::shared_ptr<PolicyStore> store;
  // Returns an executor that runs one task at a time.
  std::function<std::unique_ptr<Executor>(size_t waiting_max, Priority priority)> new_executor;
  // It blocks, so only a task of an Executor may call it.
  std::function<absl::StatusOr<std::string>(const v1::DataPlaneCall&)> call_data_plane;
  // Returns for how long traffic.db has certainly not been written, so that a service can skip work on an idle node.
  std::function<Duration()> log_quiet_for = [] { return Duration(); };

  // An empty path means that the node does not keep that file.
  std::string policy_path;
  std::string traffic_path;
  std::string sums_path;
  std::string totals_path;
  std::string audit_copies_path;
};

}  // namespace aurora::service
