// UnknownParameters: counts the names in translated requests that this release does not know, and raises an event for
// each new one. Thread: any. Bounds: clients choose the names, so all beyond kNamesMax count as "other".
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "shared/metrics/metrics.h"

namespace aurora::server {

class UnknownParameters final : public metrics::Source {
 public:
  static constexpr size_t kNamesMax = 100;

  explicit UnknownParameters(std::function<void(const std::string& message)> raise) : raise_(std::move(raise)) {}

  void Count(std::string_view protocol, std::string_view name, bool rejected);

 private:
  using Key = std::tuple<std::string, std::string, bool>;

  void CollectInto(metrics::Families& families) const override;

  const std::function<void(const std::string& message)> raise_;
  mutable std::mutex mu_;
  std::map<Key, uint64_t> counts_;  // guarded by mu_
};

}  // namespace aurora::server
