// Random policies and requests for agreement_test.cc. They use few names, so that their rules often meet.
// Thread: one test. Always: equal seeds give equal values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "dataplane/limits/admission/charges.h"
#include "dataplane/limits/ledger/keeper.h"
#include "shared/base/rng.h"
#include "tests/dataplane/proxy/exchange/harness.h"

namespace aurora::explain {

// The counters of a node that is alone. A policy chooses among its limits, which stay as full as they are at first.
class Ledger final : public charges::Keeper {
 public:
  static constexpr size_t kBudgets = 3;
  enum class Left : uint8_t { kPlenty, kSpent, kZeroLimit };

  Ledger();

  // `index` is less than kBudgets.
  model::CountedLimit Budget(size_t index, Left left) const { return limits_[3 * index + static_cast<size_t>(left)]; }
  model::CountedLimit SpentRequests() const { return limits_.back(); }
  charges::Charges* charges() { return &charges_; }
  // Makes refunds visible.
  void Step();

  bool ready() const override { return true; }
  void Wake() override {}
  Duration RetryAfter(quota::Index limit, int64_t units) override { return keeper_.RetryAfter(now_, limit, units); }
  void WithLedger(absl::FunctionRef<void(quota::Keeper&, const quota::Moment&)> call) override { call(keeper_, now_); }

 private:
  quota::Moment now_{Instant::FromMicros(1'000'000), 1'767'571'200};
  model::CountedLimits limits_;
  quota::Words words_{1};
  quota::Keeper keeper_{{.node = 1, .life = 7, .first_number = 1}, words_, now_};
  charges::Charges charges_{words_, 0, *this, {}};
};

// Two snapshots of one policy.
struct DrawnPolicy {
  std::shared_ptr<const model::Snapshot> live;     // Some of its limits may be spent.
  std::shared_ptr<const model::Snapshot> unspent;  // None is.
};

// Replaces the catalog and the key of `node`.
DrawnPolicy DrawPolicy(Rng& rng, const Ledger& ledger, exchange::Harness& node);

struct DrawnRequest {
  model::Endpoint endpoint = model::Endpoint::kChatCompletions;
  std::string path;
  std::string provider;  // the one that the path names, or ""
  std::string model;
  std::string person;
  std::string body;
  std::string plain_body;  // without a second model and without a text that the guardrail blocks
};

DrawnRequest DrawRequest(Rng& rng);

inline constexpr std::string_view kPersonHeader = "x-person";

}  // namespace aurora::explain
