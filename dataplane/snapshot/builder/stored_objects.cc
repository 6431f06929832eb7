#include "dataplane/snapshot/builder/stored_objects.h"

#include <memory>

#include "aurora/v1/objects.pb.h"

namespace aurora::snapshot {
namespace {

std::shared_ptr<const objects::Job> JobOf(const v1::ObjectJob& job) {
  const model::RequestTags tags = model::RequestTags(job.key_tags()).With(job.client_tags());
  return std::make_shared<const objects::Job>(objects::Job{.auth_key_id = job.auth_key_id(),
                                                           .user_path = job.user_path(),
                                                           .model = job.model(),
                                                           .batch = job.batch(),
                                                           .metered = job.metered(),
                                                           .budgets = job.budgets(),
                                                           .paid_input_tokens = job.paid_input_tokens(),
                                                           .paid_output_tokens = job.paid_output_tokens(),
                                                           .billed_results = job.billed_results(),
                                                           .billed = job.billed(),
                                                           .tags = tags});
}

}  // namespace

void ApplyStoredObject(std::string_view id, std::optional<std::string_view> resolved, objects::RegistryBuilder& to) {
  v1::StoredObjectSpec spec;
  if (resolved.has_value() && spec.ParseFromArray(resolved->data(), static_cast<int>(resolved->size()))) {
    to.Put({spec.provider(), spec.id(), spec.owner(), spec.has_job() ? JobOf(spec.job()) : nullptr, spec.results_of(),
            spec.named_by_path(), std::vector<uint64_t>(spec.checked_by().begin(), spec.checked_by().end())});
  } else if (const size_t slash = id.find('/'); slash != std::string_view::npos) {
    to.Erase(id.substr(0, slash), id.substr(slash + 1));
  }
}

void ApplyObjectKey(std::string_view id, std::optional<std::string_view> resolved, objects::RegistryBuilder& to) {
  v1::ObjectKeySpec spec;
  const bool live = resolved.has_value() && spec.ParseFromArray(resolved->data(), static_cast<int>(resolved->size()));
  to.SetKey(id, live ? std::optional(objects::IdKey{spec.secret(), spec.created_unix_s()}) : std::nullopt);
}

}  // namespace aurora::snapshot
