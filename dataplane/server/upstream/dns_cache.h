// DnsCache: the resolved addresses of one loop. Questions go to uv::Resolver, which does not block the loop. Thread:
// the loop's.
// Bounds: an answer is fresh for 30 s. An older one is used while a new question runs, and for as long as questions
// fail, so that a DNS outage does not affect known providers. With names_max names, those that nobody waits for are
// forgotten. Errors: if a name was never resolved, its waiters get an empty list and the reason.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "shared/base/string_map.h"
#include "shared/base/time.h"
#include "shared/uv/resolver.h"

namespace aurora::upstream {

class DnsWaiter {
 public:
  virtual ~DnsWaiter() = default;
  // `addresses` (port 0) is valid during the call; empty = the question failed for `reason`.
  virtual void OnResolved(const std::vector<sockaddr_storage>& addresses,
                          std::string_view reason) = 0;
};

class DnsCache {
 public:
  static constexpr Duration kFresh = Duration::Seconds(30);

  explicit DnsCache(uv::Loop& loop, size_t names_max = SIZE_MAX) : names_max_(names_max), resolver_(loop) {}

  // The known addresses, perhaps old, or null. With null `waiter` is called later, unless it is cancelled.
  const std::vector<sockaddr_storage>* Lookup(const std::string& host, Instant now,
                                              DnsWaiter& waiter);
  void Cancel(DnsWaiter& waiter);

 private:
  struct Entry {
    std::vector<sockaddr_storage> addresses;
    Instant fresh_until;
    bool asking = false;
    std::vector<DnsWaiter*> waiters;
  };
  void Ask(const std::string& host, Entry& entry);
  void Answered(const std::string& host, absl::StatusOr<uv::Resolver::Addresses> answer);

  const size_t names_max_;
  uv::Resolver resolver_;
  StringMap<std::unique_ptr<Entry>> entries_;
};

}  // namespace aurora::upstream
