// RepriceSelection: decides which logged requests a call to reprice concerns.
// Source: the selectors of aurora.v1.RepriceUsageRequest, and shared/schema/reprice_selectors.h. Thread: one at a time.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "shared/base/string_map.h"
#include "shared/schema/usage_batch.h"

namespace aurora::snapshot {

class RepriceSelection {
 public:
  // Without selectors, it covers all requests.
  RepriceSelection(std::shared_ptr<const model::Catalog> catalog, const std::vector<std::string>& selectors);

  bool Covers(const schema::UsageRow& row);

 private:
  bool HasStoredPrice(const schema::UsageRow& row) const;
  bool TookLaterPrice(const schema::UsageRow& row) const;
  bool DependsOnCatalogs(const schema::UsageRow& row);
  bool IsLookedUpInCatalogs(const model::Provider& provider, std::string_view name);
  bool CanBeRepriced(const schema::UsageRow& row) const;

  std::shared_ptr<const model::Catalog> catalog_;
  StringSet selectors_;
  StringSet priced_later_;
  StringSet catalogs_;
  StringMap<bool> looked_up_;  // the results of IsLookedUpInCatalogs, by "provider/model"
};

}  // namespace aurora::snapshot
