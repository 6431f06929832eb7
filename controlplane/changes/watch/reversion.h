// Reversion: the write with which a change is reverted. The admin API provides it, because it is validated, audited
// and recorded like an administrator's undo. Thread: Run on the store's.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "aurora/v1/changes.pb.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

class Reversion {
 public:
  // Returns why a row is left out, or "".
  using WhyStays = std::function<std::string(const v1::ChangedRow&)>;

  virtual ~Reversion() = default;

  virtual absl::Status Run(const store::Transaction& tx, const v1::ChangeRecord& change, const WhyStays& why_stays) = 0;
  // Returns the record of the write once its transaction has ended, or null if nothing was written.
  virtual const v1::ChangeRecord* Committed() const = 0;
};

using NewReversion = std::function<std::shared_ptr<Reversion>()>;

}  // namespace aurora::admin
