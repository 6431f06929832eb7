#include "dataplane/main/unpriced_models.h"

#include <utility>

#include "dataplane/base/types/charge.h"
#include "dataplane/http/operations/match.h"

namespace aurora::server {
namespace {

bool LacksPrice(const model::Catalog& catalog, const metering::ProviderModel& name, int64_t unix_us) {
  if (const int64_t unix_s = unix_us / 1'000'000; name.second.starts_with(operations::kNamePrefix)) {
    return model::PriceOfOperation(catalog, name.first, name.second, unix_s) == nullptr &&
           !model::CoversOperations(catalog, name.first, /*model=*/"", unix_s);
  }
  const auto provider = catalog.provider_by_name.find(name.first);
  return provider != catalog.provider_by_name.end() &&
         model::IsUnpriced(catalog, catalog.providers[provider->second], name.second, unix_us / 1'000'000);
}

}  // namespace

void UnpricedModels::Note(const model::Snapshot& snapshot, const model::UsageRecord& record) {
  if (model::FindBudget(snapshot, record.auth_key_id.view(), record.user_path.view(), false) == nullptr) {
    return;
  }
  metering::ProviderModel name(record.provider.view(),
                               record.lacks_operation_price() ? record.operation.view() : record.model.view());
  const std::lock_guard lock(mu_);
  if (const auto known = used_us_.find(name); known != used_us_.end()) {
    known->second = record.started_unix_us;
  } else if (used_us_.size() < kModelsMax && LacksPrice(*snapshot.catalog, name, record.started_unix_us)) {
    used_us_.emplace(std::move(name), record.started_unix_us);
    changed_ = true;
  }
}

std::optional<std::vector<metering::ProviderModel>> UnpricedModels::TakeChange(const model::Snapshot& snapshot,
                                                                               int64_t unix_us) {
  const std::lock_guard lock(mu_);
  const size_t erased = std::erase_if(used_us_, [&](const auto& entry) {
    return snapshot.shared_limits == nullptr || unix_us - entry.second > kKeptFor.micros() ||
           !LacksPrice(*snapshot.catalog, entry.first, unix_us);
  });
  std::vector<metering::ProviderModel> undecided;
  for (const model::Provider& provider : snapshot.catalog->providers) {
    if (provider.hosting == model::Hosting::kUndecided) {
      undecided.push_back(metering::UndecidedProvider(provider.name));
    }
  }
  if (!std::exchange(changed_, false) && erased == 0 && undecided == undecided_) {
    return std::nullopt;
  }

  undecided_ = undecided;
  std::vector<metering::ProviderModel> names = std::move(undecided);
  for (const auto& [name, used_us] : used_us_) {
    names.push_back(name);
  }
  return names;
}

}  // namespace aurora::server
