#include "tests/sim/connection/limits.h"

#include <array>

#include "shared/base/check.h"

namespace aurora::connsim {

Limits::Limits() {
  quota::Outbox out;
  AURORA_CHECK(keeper_.SetMembers(now_, {}, out).ok());
  const std::array<quota::Limit, 2> limits = {{{quota::MakeLimitId(8, quota::Window::kRunning), 1000},
                                               {quota::MakeLimitId(16, quota::Window::kDay), 1'000'000'000}}};
  const auto places = keeper_.SetLimits(now_, limits).value().places;
  for (size_t i = 0; i < limits.size(); ++i) {
    limits_.push_back({.id = limits[i].id,
                       .max = limits[i].max,
                       .place = places[i],
                       .unit = i == 0 ? model::LimitUnit::kRunning : model::LimitUnit::kTokens,
                       .window = i == 0 ? model::LimitWindow::kRunning : model::LimitWindow::kDay,
                       .path = nullptr});
  }
}

Limits::Totals Limits::Collect() {
  quota::Outbox out;
  now_.at = now_.at + Duration::Seconds(1);
  keeper_.Step(now_, out);
  const auto used = [this](const model::CountedLimit& limit) { return limit.max - words_[limit.place].LeftNow(); };
  return {.running = used(limits_[0]), .tokens = used(limits_[1])};
}

}  // namespace aurora::connsim
