// UnpricedModels: the models without a price that keys with a budget have used lately, for the node's status.
// The list also has the providers of which an administrator must decide whether they are self-hosted.
// Thread: any. Bounds: kModelsMax; a model is forgotten once it has a price, or kKeptFor after its last use.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/telemetry/metering/notes.h"
#include "shared/base/time.h"

namespace aurora::server {

class UnpricedModels {
 public:
  static constexpr size_t kModelsMax = 100;
  static constexpr Duration kKeptFor = Duration::Seconds(86400);

  // `record` has used tokens and has no price.
  void Note(const model::Snapshot& snapshot, const model::UsageRecord& record);
  // The whole list, if it has changed since the last call. The first call returns it too.
  std::optional<std::vector<metering::ProviderModel>> TakeChange(const model::Snapshot& snapshot, int64_t unix_us);

 private:
  std::mutex mu_;
  std::map<metering::ProviderModel, int64_t> used_us_;  // guarded by mu_
  std::vector<metering::ProviderModel> undecided_;      // guarded by mu_
  bool changed_ = true;                                 // guarded by mu_
};

}  // namespace aurora::server
