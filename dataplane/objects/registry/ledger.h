// Ledger: how a request changes the Registry. The control plane stores the change and replicates it.
// Scope: what the filters for stored objects share. Source: docs/stored-objects.md. Thread: one loop.
// Always: when a change is done, the loop's snapshot has it, and so has every node that responded in time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/objects/registry/registry.h"
#include "shared/base/time.h"

namespace aurora::objects {

// What a job, or one line of its results, has used of one model.
struct Usage {
  std::string model;
  model::TokenCounts tokens;
  model::CostSource cost_source = model::CostSource::kNone;
  int64_t nano_usd = 0;
  uint64_t line = 0;  // from 1; 0: it is no line
  int64_t prompt_cache_savings_nano_usd = 0;
  const char* credential_id = "";  // that has read the results, which only the job's account can
};

// The usage of a job's results from Job::billed_results up to `results`.
struct Bill {
  ObjectPtr object;
  uint64_t results = 0;
  bool last = false;
  std::vector<Usage> usage = {};
  model::Endpoint endpoint = model::Endpoint::kResponses;  // of a job that is no batch
};

class Ledger {
 public:
  // The results, as the status of a steps::Question.
  static constexpr int kFailed = 0;
  static constexpr int kDone = 200;
  static constexpr int kDeclined = 409;  // isolation cannot begin while the cluster has a node of an older version
  static constexpr Duration kTimeout = Duration::Seconds(5);
  using Done = std::function<void(int result)>;

  virtual ~Ledger() = default;
  // Starts isolation if it has not begun. Without objects it only shows that a later call is likely to succeed.
  // `done` runs at most once, perhaps before this returns.
  virtual void Record(std::vector<Object> objects, Done done) = 0;
  virtual void Forget(const Object& object) = 0;
  // Writes usage rows and charges the limits of the job's key, unless another request or node does.
  virtual void Charge(Bill bill) = 0;
};

// The references outlive the filters.
struct Scope {
  Ledger& ledger;
  const std::shared_ptr<const model::Snapshot>& latest;  // the loop's, which has the rows that the request has caused
  const model::Catalog& catalog;                         // that the request was admitted by
  const model::AuthKey& key;
  const model::UsageRecord& record;  // names the provider of the attempt
  bool budgets = true;               // false: the workflow switches them off

  const Registry& registry() const { return *latest->objects; }
  // Of the current attempt.
  const model::Provider& provider() const {
    return catalog.providers[catalog.provider_by_name.find(record.provider.view())->second];
  }
  bool at_google() const {
    return provider().dialect == model::Dialect::kGemini || provider().dialect == model::Dialect::kVertex;
  }
  model::Endpoint job_endpoint() const {
    return at_google() ? model::Endpoint::kInteractions : model::Endpoint::kResponses;
  }
  // The job that this request starts. Only Google's batches have one model.
  Job NewJob(bool batch) const {
    return {.auth_key_id = key.id,
            .user_path = std::string(record.user_path.view()),
            .model = std::string(batch && !at_google() ? std::string_view() : record.model.view()),
            .batch = batch,
            .metered = record.metered,
            .budgets = budgets,
            .tags = record.tags};
  }
};

}  // namespace aurora::objects
