#include "controlplane/admin/services/system.h"

#include <chrono>
#include <thread>
#include <utility>

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/admin/usage/log_watch.h"
#include "controlplane/admin/usage/worker.h"

namespace aurora::admin {
namespace {

// Requests come first on a busy machine, but the index still advances.
constexpr int kIndexNiceness = 5;

class SystemClock final : public service::Clock {
 public:
  explicit SystemClock(std::function<int64_t()> unix_ms) : unix_ms_(std::move(unix_ms)) {}

  int64_t UnixMs() const override { return unix_ms_(); }
  void Sleep(Duration time) override { std::this_thread::sleep_for(std::chrono::microseconds(time.micros())); }
  void Wait(std::condition_variable& changed, std::unique_lock<std::mutex>& lock, Duration at_most) override {
    changed.wait_for(lock, std::chrono::microseconds(at_most.micros()));
  }

 private:
  const std::function<int64_t()> unix_ms_;
};

class ThreadedStore final : public service::PolicyStore {
 public:
  explicit ThreadedStore(store::Store& store) : store_(store) {}

  void Read(std::function<absl::Status(store::Reader&)> read, Done done) override {
    store_.Read(std::move(read), std::move(done));
  }
  void Background(std::function<absl::Status(store::Writer&, uint64_t)> apply, Done done) override {
    store_.Background(std::move(apply), std::move(done));
  }
  void Transact(std::function<absl::Status(const store::Transaction&)> work, Done done) override {
    store_.Transact(std::move(work), std::move(done));
  }
  void AppendEvent(const std::string& severity, const std::string& type, const std::string& message) override {
    store_.AppendEvent(severity, type, message);
  }
  void AppendAudit(const store::AuditEntry& entry) override { store_.AppendAudit(entry); }
  void SetMeta(const std::string& key, const std::string& value) override { store_.SetMeta(key, value); }
  replication::Origin origin() const override { return store_.origin(); }

 private:
  store::Store& store_;
};

std::unique_ptr<service::Executor> NewWorker(size_t waiting_max, service::Priority priority) {
  auto worker = std::make_unique<traffic::Worker>(waiting_max);
  if (priority == service::Priority::kIndexing) {
    worker->PostOrDrop([] {
      ::pthread_setname_np(::pthread_self(), "aurora-index");
      ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kIndexNiceness);
    });
  }
  return worker;
}

}  // namespace

service::Deps SystemDeps(const config::Config& config, store::Store& store, std::function<int64_t()> unix_ms) {
  service::Deps deps;
  deps.config = &config;
  deps.clock = std::make_shared<SystemClock>(std::move(unix_ms));
  deps.store = std::make_shared<ThreadedStore>(store);
  deps.new_executor = NewWorker;
  deps.call_data_plane = [&config](const v1::DataPlaneCall& call) { return traffic::CallDataPlane(config, call); };
  const auto log = std::make_shared<traffic::LogWatch>(config.storage.state_dir + "/traffic.db");
  deps.log_quiet_for = [log] { return log->QuietFor(); };
  return deps;
}

}  // namespace aurora::admin
