#include "dataplane/snapshot/builder/stored_objects.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "aurora/v1/objects.pb.h"
#include "dataplane/objects/rows/rows.h"

namespace aurora::snapshot {

void ApplyStoredObject(std::string_view id, std::optional<std::string_view> resolved, objects::RegistryBuilder& to) {
  v1::StoredObjectSpec spec;
  if (resolved.has_value() && spec.ParseFromArray(resolved->data(), static_cast<int>(resolved->size()))) {
    to.Put(objects::ObjectFrom(spec));
  } else if (const size_t slash = id.find('/'); slash != std::string_view::npos) {
    to.Erase(id.substr(0, slash), id.substr(slash + 1));
  }
}

void ApplyObjectKey(std::string_view id, std::optional<std::string_view> resolved, objects::RegistryBuilder& to) {
  v1::ObjectKeySpec spec;
  const bool live = resolved.has_value() && spec.ParseFromArray(resolved->data(), static_cast<int>(resolved->size()));
  to.SetKey(id, live ? std::optional(objects::IdKey{spec.secret(), spec.created_unix_s()}) : std::nullopt);
}

void AddTunedModels(const objects::Registry& registry, model::Catalog& catalog) {
  catalog.has_teams = registry.has_teams();
  if (!registry.has_teams() || registry.tuned_models() == nullptr) {
    return;
  }
  for (const objects::ObjectPtr& object : *registry.tuned_models()) {
    // They are sorted, so that all nodes choose the same one whatever the order in which the rows arrived.
    std::vector<model::TunedModel>& same_name = catalog.tuned_models[absl::AsciiStrToLower(object->tuned_model)];
    same_name.push_back({object->provider, object->owner});
    std::ranges::sort(same_name, {}, &model::TunedModel::provider);
  }
}

bool ChangesCatalog(const objects::Registry& before, const objects::Registry& after) {
  return before.has_teams() != after.has_teams() || before.tuned_models() != after.tuned_models();
}

std::vector<HeldJob> HeldJobsOf(const objects::Registry& registry) {
  std::vector<HeldJob> held;
  if (registry.polled_jobs() == nullptr) {
    return held;
  }
  for (const objects::ObjectPtr& object : *registry.polled_jobs()) {
    if (const objects::Job& job = *object->job; job.budgets && job.estimate.nano_usd > 0) {
      const int64_t micro_usd = (job.estimate.nano_usd - 1) / 1000 + 1;
      held.push_back({job.auth_key_id, job.user_path, {object->provider, job.estimate.model, micro_usd}});
    }
  }
  return held;
}

}  // namespace aurora::snapshot
