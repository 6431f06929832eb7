// RecordFilter: records the owners of the objects that a response reveals, before the client learns their ids. Before
// the request is sent, it makes sure that this will be possible.
// Thread: one loop. Lifetime: it deletes itself. Errors: 503 `object_registry_unavailable` if Task::required.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/filter/step.h"
#include "dataplane/objects/isolation/collections.h"
#include "dataplane/objects/registry/ledger.h"

namespace aurora::objects {

class RecordFilter final : public steps::Step {
 public:
  struct Task {
    Location location;
    bool prepares = false;    // asks the ledger before the request is sent
    bool creates = false;     // the response is a new object
    bool deletes = false;     // the object in the path
    bool reads = false;       // the response may name files that the provider has created
    bool background = false;  // the response may be one that still runs
    bool runs_code = false;   // its tools may create containers and files
    bool required = false;    // the request fails if an owner cannot be recorded
    StringSet named_containers;
  };
  // `deferred` is set if the usage of this request will be charged later, as that of a job.
  RecordFilter(const Scope& scope, Task task, bool& deferred)
      : scope_(scope), task_(std::move(task)), deferred_(deferred) {}

  uint8_t sees() const override;
  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override;
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnAnswer(int status, std::string_view body, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;
  void LetGo() override { delete this; }

 private:
  Object* Add(std::string_view id, const std::string& owner);
  void AddCreated(dialect::Json root);
  void AddFilesOf(dialect::Json object, const std::string& owner);
  void AddFilesOfRecorded(dialect::Json object);
  void AddToolOutputs(dialect::Json value);
  void Forget(dialect::Json root);
  steps::Verdict Ask(steps::Work& work);

  const Scope scope_;
  Task task_;
  bool& deferred_;
  bool starts_job_ = false;
  std::vector<Object> found_;
  StringSet seen_;
  steps::Question question_;
  dialect::JsonTree tree_;
};

}  // namespace aurora::objects
