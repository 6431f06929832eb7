#include "tests/sim/connection/limits.h"

#include <array>
#include <vector>

#include "shared/base/check.h"

namespace aurora::connsim {

Limits::Limits(int64_t requests_max) {
  constexpr std::array kUnits = {model::LimitUnit::kRunning, model::LimitUnit::kTokens, model::LimitUnit::kRequests};
  quota::Outbox out;
  AURORA_CHECK(keeper_.SetMembers(now_, {}, out).ok());
  std::vector<quota::Limit> limits = {{quota::MakeLimitId(8, quota::Window::kRunning), 1000},
                                      {quota::MakeLimitId(16, quota::Window::kDay), 1'000'000'000}};
  if (requests_max > 0) {
    limits.push_back({quota::MakeLimitId(24, quota::Window::kDay), requests_max});
  }

  const auto places = keeper_.SetLimits(now_, limits).value().places;
  for (size_t i = 0; i < limits.size(); ++i) {
    limits_.push_back({.id = limits[i].id,
                       .max = limits[i].max,
                       .place = places[i],
                       .unit = kUnits[i],
                       .window = i == 0 ? model::LimitWindow::kRunning : model::LimitWindow::kDay,
                       .path = nullptr});
  }
}

Limits::Totals Limits::Collect() {
  quota::Outbox out;
  now_.at = now_.at + Duration::Seconds(1);
  keeper_.Step(now_, out);
  const auto used = [this](const model::CountedLimit& limit) { return limit.max - words_[limit.place].LeftNow(); };
  return {
      .running = used(limits_[0]), .tokens = used(limits_[1]), .requests = limits_.size() > 2 ? used(limits_[2]) : 0};
}

}  // namespace aurora::connsim
