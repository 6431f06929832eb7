// Prefetch: has the hub admit a few requests in advance for limits that are in constant use on this leaf, so that the
// next requests need no round trip. To the hub they are ordinary requests.
// Source: docs/protocols/hubs.md#limits. Pure: call Expire() before Client::Next(), and at NextDeadline().
// Thread: that of the client. Bounds: kPrefetchMax admissions for each set of limits, each for kPrefetchLasts.
// Always: at most one admission per kRequestsPerPrefetch requests goes unused. It is refunded unless the hub changes
// or the leaf is killed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "dataplane/limits/remote/client.h"

namespace aurora::remote {

inline constexpr size_t kPrefetchMax = 8;
inline constexpr size_t kRequestsPerPrefetch = 16;
inline constexpr Duration kPrefetchLasts = Duration::Millis(200);
// Near its end a limit must not be held by requests that may never come, so this many have to fit.
inline constexpr int64_t kPrefetchRoom = 1000;

class Prefetch {
 public:
  explicit Prefetch(Client& client) : client_(client) {}

  // These two replace the methods of Client.
  Ticket Ask(Instant now, std::vector<Part> parts);
  std::optional<Grant> TakeVerdict(Ticket ticket);

  // Refunds all admissions, because the limits have changed.
  void Clear();
  void Expire(Instant now);
  Instant NextDeadline() const { return expiring_.empty() ? Instant::Never() : expiring_.front().first; }

 private:
  struct Admission {
    Ticket ticket = 0;
    Instant expires;
  };
  struct Demand {
    std::vector<Admission> admissions;  // the oldest first
    size_t credit = 0;                  // requests, minus kRequestsPerPrefetch for each unused admission
    std::vector<int64_t> left;          // of each limit, by the last verdict; empty: it was a rejection
    Instant last_request;
  };

  std::optional<Ticket> Use(Instant now, Demand& demand, const std::vector<Part>& parts);
  void Refill(Instant now, Demand& demand, std::vector<Part> parts);

  Client& client_;
  std::map<uint64_t, Demand> demands_;  // by a hash of the limits
  std::deque<std::pair<Instant, uint64_t>> expiring_;
  Instant sweep_at_;
};

}  // namespace aurora::remote
