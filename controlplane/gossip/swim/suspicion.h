// Suspicion: how long a suspected node has to answer (Lifeguard's dynamic suspicion timeout; memberlist suspicion.go).
//
// The timeout starts at its maximum. Each confirmation by another node shortens it, on a logarithmic scale; after k
// confirmations it is at its minimum.
// Thread: value, owner's. Bounds: at most k names are kept. Always: min <= timeout <= max.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "controlplane/gossip/swim/config.h"
#include "shared/base/time.h"

namespace aurora::membership {

struct SuspicionTerms {
  Duration min;
  Duration max;
  int confirmations = 0;  // k; 0: the timeout is `min` from the start
};

// n: the known members, including those that died recently.
SuspicionTerms TermsFor(const Config& config, size_t n);

class Suspicion {
 public:
  Suspicion(Instant start, SuspicionTerms terms, std::string_view accuser);

  // True if `accuser` is new and the timeout became shorter; the suspicion is then worth passing on.
  bool Confirm(std::string_view accuser);
  Instant deadline() const { return start_ + timeout_; }
  // Extends the timeout by the time in which this process stood still.
  void Postpone(Duration d) { start_ = start_ + d; }

 private:
  Instant start_;
  SuspicionTerms terms_;
  Duration timeout_;
  std::vector<std::string> accusers_;  // the first accuser, then those that confirmed
};

}  // namespace aurora::membership
