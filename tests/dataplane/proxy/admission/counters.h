// Counters: the rate limits and budgets of a node that is alone. Thread: one test.
#pragma once

#include "dataplane/limits/admission/charges.h"
#include "dataplane/limits/ledger/keeper.h"

namespace aurora::admission {

class Counters final : public charges::Keeper {
 public:
  Counters() {
    quota::Outbox out;
    keeper_.SetMembers(now_, {}, out).IgnoreError();
  }

  // The only limit; it counts by the day.
  model::CountedLimit Limit(model::LimitUnit unit, int64_t max) {
    const quota::Limit limit{quota::MakeLimitId(8, static_cast<quota::Window>(model::LimitWindow::kDay)), max};
    limit_ = {.id = limit.id,
              .max = max,
              .place = keeper_.SetLimits(now_, {&limit, 1}).value().places[0],
              .unit = unit,
              .window = model::LimitWindow::kDay,
              .path = nullptr};
    return limit_;
  }
  // A refund becomes visible with the keeper's next step.
  int64_t Spent() {
    quota::Outbox out;
    now_.at = now_.at + Duration::Millis(100);
    keeper_.Step(now_, out);
    return limit_.max - charges_.Left(limit_);
  }
  charges::Charges* charges() { return &charges_; }

  bool ready() const override { return confirmed; }
  void Wake() override {}
  Duration RetryAfter(quota::Index limit, int64_t units) override { return keeper_.RetryAfter(now_, limit, units); }

  bool confirmed = true;  // by the other nodes

 private:
  quota::Moment now_{Instant::FromMicros(1'000'000), 1'767'571'200};
  model::CountedLimit limit_;
  quota::Words words_{1};
  quota::Keeper keeper_{{.node = 1, .life = 7, .first_number = 1}, words_, now_};
  charges::Charges charges_{words_, 0, *this, {Duration::Millis(30)}};
};

}  // namespace aurora::admission
