// Ledger: how a request changes the Registry. The control plane stores the change and replicates it.
// Scope: what the filters for stored objects share. Source: docs/reference/stored-objects.md. Thread: one loop.
// Always: when a change is done, the loop's snapshot has it, and so has every node that responded in time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/objects/registry/job_targets.h"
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
  bool partly_priced = false;
  std::string unread = {};          // Why the usage is unknown. If it is set, there are no tokens.
  std::string response_model = {};  // as in UsageRecord
};

// What the usage of a job is priced and attributed by.
struct Pricing {
  const model::Catalog& catalog;
  int64_t unix_s = 0;
  const char* credential_id = "";  // as in Usage
};

// The usage of a job's results from Job::billed_results up to `results`.
struct Bill {
  ObjectPtr object;
  uint64_t results = 0;
  bool last = false;
  std::vector<Usage> usage = {};
  model::Endpoint endpoint = model::Endpoint::kResponses;  // of a job that is no batch
  bool gives_up = false;  // It ends the polling and charges nothing. A client's read can still charge the job.
};

class Ledger {
 public:
  // The results, as the status of a steps::Question.
  static constexpr int kFailed = 0;
  static constexpr int kDone = 200;
  static constexpr int kDeclined = 409;  // another node has the claim, or there is no such response
  static constexpr Duration kTimeout = Duration::Seconds(5);
  using Done = std::function<void(int result)>;

  virtual ~Ledger() = default;
  // Starts isolation if it has not begun. Without objects it only shows that a later call is likely to succeed.
  // `done` runs at most once, perhaps before this returns.
  virtual void Record(std::vector<Object> objects, Done done) = 0;
  virtual void Forget(const Object& object) = 0;
  // Writes usage rows and charges the limits of the job's key, unless another request or node does.
  virtual void Charge(Bill bill) = 0;
  // Reads a polled job at its provider, and charges it if it has finished. `done` runs at most once, when the
  // provider's copy is no longer needed or could not be read.
  virtual void Look(ObjectPtr job, Done done) = 0;
};

// The references outlive the filters.
struct Scope {
  Ledger& ledger;
  const std::shared_ptr<const model::Snapshot>& latest;  // the loop's, which has the rows that the request has caused
  const model::Catalog& catalog;                         // that the request was admitted by
  const model::AuthKey& key;
  std::string_view person;              // as Tenant::person
  const model::UsageRecord& record;     // names the provider of the attempt
  bool budgets = true;                  // false: the workflow switches them off
  const std::string* target = nullptr;  // of the attempt at its provider; ObjectAccess sets it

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
  Pricing pricing() const { return {catalog, record.started_unix_us / 1'000'000, record.credential_id}; }
  // The job that this request starts. Only Google's batches have one model. One in the client's own account is not
  // polled, because the gateway does not keep that credential.
  Job NewJob(bool batch) const {
    return {.auth_key_id = key.id,
            .user_path = std::string(record.user_path.view()),
            .model = std::string(batch && !at_google() ? std::string_view() : record.model.view()),
            .batch = batch,
            .metered = record.metered,
            .budgets = budgets,
            .tags = record.tags,
            .collection = provider().client_credential ? std::string() : JobCollectionOf(*target),
            .credential_id = record.credential_id,
            .created_unix_s = record.started_unix_us / 1'000'000};
  }
};

}  // namespace aurora::objects
