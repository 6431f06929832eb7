// JobThread: keeps fresh what providers must be asked for, such as lists of models and access tokens. Its jobs run on a
// thread of its own, one after another, each when it is due. A failed one runs again after 5, 30 and 60 s, then every
// 60 s. Thread: the functions may be called from any thread. All callbacks run on the thread of the jobs.
// Always: a new job runs at once. The result of a job that has changed while it ran does not count.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "dataplane/base/types/snapshot.h"
#include "shared/base/time.h"

namespace aurora::snapshot {

struct Job {
  std::string provider;
  std::string stamp;  // changes with everything that the result depends on; then the job counts as new
  // May block. Returns the pause until the next run.
  std::function<absl::StatusOr<Duration>()> run;
  bool in_force = true;  // requests use the latest result already
  // Set by any thread if the latest result has stopped working. The job then runs early, at most every 2 s.
  std::shared_ptr<model::SharedFlag> outdated = nullptr;
};
using Jobs = std::map<std::string, Job>;  // by name

struct JobReport {
  std::string name;
  std::string provider;
  std::string error;  // "" = the latest run succeeded, or there was none yet

  bool operator==(const JobReport&) const = default;
};

struct JobThreadOptions {
  Duration first_round_max;
  // The jobs that a catalog needs.
  std::function<Jobs(const std::shared_ptr<const model::Catalog>&)> plan;
  // Called when a job begins to fail, and when it succeeds again. May be empty.
  std::function<void(const JobReport&)> on_change;
  // Called with all jobs that fail: after the first catalog, and whenever they or their errors change. May be empty.
  std::function<void(const std::vector<JobReport>& failing)> on_failing;
};

class JobThread {
 public:
  explicit JobThread(JobThreadOptions options);
  ~JobThread();  // waits for a running job
  JobThread(const JobThread&) = delete;
  JobThread& operator=(const JobThread&) = delete;

  void SetCatalog(std::shared_ptr<const model::Catalog> catalog);
  // True once every job of a catalog has failed or its result is in force, or the time limit has passed.
  bool first_round_done() const;
  std::vector<JobReport> reports() const;  // of all jobs

 private:
  using Clock = std::chrono::steady_clock;
  using Lock = std::unique_lock<std::mutex>;
  struct Entry {
    Job job;
    std::string error;
    Clock::time_point due;
    Clock::time_point early_from;
    size_t failures = 0;
    bool tried = false;
  };

  void Run();
  // These require mu_, and release it while they call back.
  void Plan(Lock& lock);
  void RunJob(const std::string& name, Lock& lock);
  bool Tell(Lock& lock);                // false: there was nothing to tell
  Clock::time_point AdvanceOutdated();  // requires mu_; returns when to look again
  void NoteRound();                     // requires mu_

  const JobThreadOptions options_;
  const Clock::time_point started_ = Clock::now();
  std::vector<JobReport> told_;  // what on_failing got last; used on the thread only
  bool told_once_ = false;       // used on the thread only

  mutable std::mutex mu_;
  std::condition_variable wake_;
  bool stop_ = false;                              // guarded by mu_
  bool catalog_new_ = false;                       // guarded by mu_
  bool first_round_done_ = false;                  // guarded by mu_
  std::shared_ptr<const model::Catalog> catalog_;  // guarded by mu_
  std::map<std::string, Entry> entries_;           // guarded by mu_
  std::thread thread_;                             // the last member, because it uses the others
};

}  // namespace aurora::snapshot
