// ObjectAccess: what one request does with stored objects. It removes the targets at which the key may not use the
// objects that the request names, and adds the filters that record owners, seal ids, filter lists and bill jobs.
// Source: docs/reference/stored-objects.md. Thread: one loop. Pure. Lifetime: it outlives its filters.
// Errors: 404 `object_not_found`, as if the object did not exist.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/filter/step_list.h"
#include "dataplane/objects/isolation/collections.h"
#include "dataplane/objects/isolation/recheck_filter.h"
#include "dataplane/objects/isolation/record_filter.h"
#include "dataplane/objects/isolation/unknown_filter.h"
#include "dataplane/objects/registry/ledger.h"
#include "dataplane/routing/router/route.h"

namespace aurora::objects {

class References;

struct Call {
  const routes::RouteInfo& rules;
  http::Method method = http::Method::kPost;
  std::string_view target;  // with its query; "" if the model selects the provider
  std::string_view path;    // at the provider
  std::string_view headers;
  std::string_view body;
  bool form = false;
  const model::AuthKey& key;
  std::string_view person = {};      // as Tenant::person
  std::string_view abridged = body;  // see llm::RequestScan
  std::span<const llm::ByteRange> middles = {};
  bool has_thread = false;
  std::optional<bool> needs_search = {};  // This is the result of NeedsSearch, if it is known.
  std::vector<std::string> models = {};   // These have passed the model rules. It is empty if no model has an owner.
};

// A quick check that spares most requests an ObjectAccess.
bool MayConcernObjects(const Registry& registry, const model::Catalog& catalog, const routing::Route& route,
                       const Call& call);

// False: the body names no object, and ObjectAccess::Check takes little time. This is as fast as a scan of the body.
bool NeedsSearch(const Registry& registry, const model::Catalog& catalog, const routing::Route& route,
                 const Call& call);

class ObjectAccess {
 public:
  struct Unsealed {
    std::optional<std::string> target;
    std::optional<std::string> body;
  };
  // `unsealed` gets the parts of the request that must be replaced.
  std::optional<llm::ApiError> Check(const Registry& registry, const model::Catalog& catalog, const Call& call,
                                     routing::Route& route, Unsealed& unsealed, memory::Arena& arena);
  // After the workflow's filters, so that a response which they block is recorded all the same.
  void AddFilters(Scope scope, steps::StepList& filters);

  // A filtered list needs the head of the request that the provider gets.
  bool lists() const { return lists_; }
  void SetSent(std::string_view head) { sent_ = head; }
  // A job is later read at the path to which its request was sent.
  bool may_start_job() const { return record_.background || starts_batch() || starts_tuning(); }
  bool starts_batch() const { return record_.creates && record_.location.in("batches"); }
  bool starts_tuning() const { return record_.tunes; }
  // Of such a batch or fine-tuning job. It is stored in the job's row.
  void SetEstimate(JobEstimate estimate) { record_.estimate = std::move(estimate); }
  const JobEstimate& estimate() const { return record_.estimate; }
  void SetTarget(std::string target) { target_ = std::move(target); }
  // For the row of an uploaded file or a new video. It must precede the response.
  void SetContent(std::vector<ObjectModel> models, const model::JobInput& input) {
    record_.models = std::move(models);
    record_.input = input;
  }
  // The model of the background response that the request reads, whose workflow applies; or "".
  std::string_view job_model() const { return job_model_; }

 private:
  void PlanResponse(const Registry& registry, const Call& call, operations::Match operation,
                    const model::Provider& provider, const References& named);
  void PlanCollection(const Registry& registry, const Call& call, const operations::Match& operation,
                      const model::Provider& provider);
  void PlanUnknown(const Call& call, operations::Match operation);
  void PlanJob(const Registry& registry, const Call& call, const model::Provider& provider);
  void PlanGeneration(const Registry& registry, const Call& call, bool runs_code);

  RecordFilter::Task record_;
  std::optional<std::string> seal_for_;  // the owner of the ids in the response
  RecheckFilter::Checked checked_;
  std::optional<UnknownFilter::Task> unknown_;
  // The collection that the response lists. Null: it is unknown.
  const operations::Collection* listed_ = nullptr;
  ObjectPtr results_of_;   // the unbilled batch whose results the response holds
  ObjectPtr deleted_job_;  // the polled job that the request deletes, or whose results it deletes
  std::string sent_;
  std::string target_;
  std::string job_model_;
  bool isolates_ = false;   // What the request creates must get an owner.
  bool restricts_ = false;  // There may be objects that it must not use.
  bool lists_ = false;
  bool reads_status_ = false;
};

}  // namespace aurora::objects
