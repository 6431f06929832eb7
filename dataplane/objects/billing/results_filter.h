// ResultsFilter: charges the results of a batch as they pass, line by line. A download that ends early is charged as
// far as it came, and a later one continues from there.
// Thread: one loop. Memory: one line, of at most kLineBytesMax, and the usage of each.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "dataplane/base/json/json.h"
#include "dataplane/filter/step.h"
#include "dataplane/objects/registry/ledger.h"

namespace aurora::objects {

class ResultsFilter final : public steps::ResponseFilter {
 public:
  static constexpr size_t kLineBytesMax = size_t{32} << 20;

  ResultsFilter(const Scope& scope, ObjectPtr batch) : scope_(scope), bill_{.object = std::move(batch)} {}

  uint8_t sees() const override { return kBytes; }
  void OnBytes(std::string_view bytes) override;
  void Settle(model::UsageRecord& record) const override;

 private:
  void AddLine(std::string_view line, Bill& bill) const;

  const Scope scope_;
  Bill bill_;
  std::string line_;
};

}  // namespace aurora::objects
