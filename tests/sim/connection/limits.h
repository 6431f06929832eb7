// Limits: the real ledger of one limit on concurrent requests and one on tokens. Both are too high to reject anything;
// they show what requests have reserved and spent. A third one may limit the requests of a day.
// Thread: one; both nodes count here.
#pragma once

#include <cstdint>

#include "dataplane/limits/admission/charges.h"
#include "dataplane/limits/ledger/keeper.h"

namespace aurora::connsim {

class Limits final : public charges::Keeper {
 public:
  struct Totals {
    int64_t running = 0;
    int64_t tokens = 0;
    int64_t requests = 0;
  };

  // 0: there is no limit on requests.
  explicit Limits(int64_t requests_max = 0);

  const model::CountedLimits& of_key() const { return limits_; }
  quota::Words& words() { return words_; }
  Totals Collect();

  bool ready() const override { return true; }
  void Wake() override {}
  Duration RetryAfter(quota::Index limit, int64_t units) override { return keeper_.RetryAfter(now_, limit, units); }

 private:
  quota::Moment now_{Instant::FromMicros(1'000'000), 1'767'571'200};
  model::CountedLimits limits_;
  quota::Words words_{3};
  quota::Keeper keeper_{{.node = 1, .life = 1, .first_number = 1}, words_, now_};
};

}  // namespace aurora::connsim
