// LedgerClient: one loop's connection to the control plane, which stores and replicates the owners of objects. It also
// charges jobs through a JobCharger, and reads translated responses and the usage of keys.
// Source: proto/aurora/v1/objects.proto. Thread: the loop's. It connects when it is first needed.
// Errors: a job that cannot be recorded is tried again for JobCharger::kPatience.
// Bounds: kWaitingMax of those jobs, and as many rows that wait to be deleted.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/base/types/key_usage.h"
#include "dataplane/limits/admission/charges.h"
#include "dataplane/objects/driver/job_charger.h"
#include "dataplane/objects/registry/ledger.h"
#include "dataplane/translate/response_store/peers.h"
#include "shared/channel/client.h"
#include "shared/uv/timer.h"

namespace aurora::v1 {
class LedgerRequest;
}

namespace aurora::objects {

// What a loop needs of the rest of its process to charge jobs.
struct JobServices {
  ChargeJournal journal;
  std::function<void(ObjectPtr job, Ledger::Done done)> look;  // as in Ledger; `done` runs on the caller's loop
};

class LedgerClient final : public Ledger, public responses::Peers, public model::KeyUsageSource {
 public:
  static constexpr size_t kWaitingMax = 100'000;
  // The row of a deleted job outlasts all claims that are on their way, because only it can decline them.
  static constexpr Duration kDeletedJobStays = Duration::Seconds(3600);
  using Done = Ledger::Done;

  struct Options {
    std::string runtime_dir;
    const std::shared_ptr<const model::Snapshot>* snapshot = nullptr;  // the loop's
    charges::Charges* charges = nullptr;                               // null: limits are not counted
    std::function<int64_t()> refresh;  // brings the loop's times up to date, and returns Unix microseconds
    JobServices jobs;
  };
  LedgerClient(uv::Loop& loop, Options options);

  void Record(std::vector<Object> objects, Done done) override;
  void Forget(const Object& object) override;
  void Charge(Bill bill) override { charger_.Charge(std::move(bill)); }
  void Look(ObjectPtr job, Done done) override { options_.jobs.look(std::move(job), std::move(done)); }
  JobCharger& charger() { return charger_; }
  void ReadPage(uint32_t node_tag, std::string_view owner, std::string_view id, size_t offset,
                Peers::Done done) override;
  void ReadKeyUsage(const model::KeyUsageQuery& query, UsageDone done) override;

 private:
  using Replied = std::function<void(int result, std::string_view page)>;
  struct Waiting {
    Object object;
    Instant until;
  };

  const model::Snapshot& snapshot() const { return **options_.snapshot; }
  void Send(const v1::LedgerRequest& request, Replied done);
  void SendRecords(std::vector<Object> objects, Done done);
  void SendForget(const Object& object);
  void RecordLater(Waiting job);
  void RecordAgain();
  void ForgetDeletedJobs();

  const Options options_;
  channel::Client client_;
  JobCharger charger_;
  std::deque<Waiting> unrecorded_jobs_;
  std::deque<Waiting> deleted_jobs_;
  uv::Timer record_timer_;
  uv::Timer forget_timer_;
};

}  // namespace aurora::objects
