// RecordFilter: records the owners of the objects that a response reveals, before the client learns their ids.
// Thread: one loop. Errors: 503 `object_registry_unavailable` if Task::required.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/filter/step.h"
#include "dataplane/objects/isolation/collections.h"
#include "dataplane/objects/isolation/new_ids.h"
#include "dataplane/objects/isolation/tenant.h"
#include "dataplane/objects/registry/ledger.h"

namespace aurora::objects {

// Asks the ledger to record the objects. Without any, it shows that a later call is likely to succeed.
steps::Verdict AskToRecord(Ledger& ledger, std::vector<Object> objects, steps::Work& work);
// The verdict on the ledger's reply.
steps::Verdict AfterRecording(int status, bool required, steps::Work& work);

class RecordFilter final : public steps::ResponseFilter {
 public:
  struct Task {
    Location location;
    bool prepares = false;    // asks the ledger before the request is sent
    bool creates = false;     // the response is a new object
    bool deletes = false;     // the object in the path
    bool reads = false;       // the response may name files or models that the provider has created
    bool background = false;  // the response may be one that still runs
    bool tunes = false;       // the new object is a fine-tuning job
    bool runs_code = false;   // its tools may create containers and files
    bool required = false;    // the request fails if an owner cannot be recorded
    StringSet named_containers;
    NewIds ids;                        // if it creates an object
    std::vector<uint64_t> checked_by;  // of the object that it creates
    std::vector<ObjectModel> models;   // likewise
    model::JobInput input;             // likewise
    JobEstimate estimate;              // of the job that it creates
  };
  RecordFilter(const Scope& scope, Task task)
      : scope_(scope), owner_(Tenant::Of(scope).AsOwner()), task_(std::move(task)) {}

  uint8_t sees() const override;
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;
  bool defers_usage() const override { return deferred_; }

 private:
  Object* Add(std::string_view id, const std::string& owner);
  void AddCreated(dialect::Json root);
  void AddCompanions(dialect::Json root);
  void AddFilesOf(dialect::Json object, const std::string& owner);
  void AddTunedModel(dialect::Json name, const std::string& owner_of_job);
  void AddModelsOf(dialect::Json job, const std::string& owner);
  void AddResultsOfRecorded(dialect::Json object);
  void AddCheckpoints(dialect::Json list);
  void AddToolOutputs(dialect::Json value);
  void Forget(dialect::Json root);
  steps::Verdict Ask(steps::Work& work) { return AskToRecord(scope_.ledger, std::exchange(found_, {}), work); }

  const Scope scope_;
  const std::string owner_;  // of what the request creates
  Task task_;
  bool deferred_ = false;
  bool starts_job_ = false;
  std::vector<Object> found_;
  StringSet seen_;
  dialect::JsonTree tree_;
};

}  // namespace aurora::objects
