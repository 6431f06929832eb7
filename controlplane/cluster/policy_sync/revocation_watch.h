// RevocationWatch: measures how long a write of the REVOKE lane takes from its commit on this node until another member
// reports that its data plane enforces it.
// Thread: the control loop's; any thread may read the histogram. Units: `now` is monotonic; positions are of this
// node's feed.
// Bounds: kPendingMax writes a member; beyond that the oldest are dropped uncounted. Errors: none. Always: a write is
// counted at most once for each member.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "shared/base/time.h"
#include "shared/metrics/metrics.h"

namespace aurora::sync {

class RevocationWatch {
 public:
  static constexpr size_t kPendingMax = 1024;

  // A write was committed at `at`. `members`: uids of all other members.
  void Written(uint64_t seq, Instant at, const std::vector<std::string>& members);
  // The position that the member reports as enforced; -1: unknown.
  void Enforced(std::string_view uid, int64_t seq, Instant now);
  // Forgets everyone who is not in `members`.
  void Keep(const std::vector<std::string>& members);
  bool waiting() const;

  const std::shared_ptr<metrics::Histogram>& seconds() const { return seconds_; }

 private:
  struct Pending {
    uint64_t seq = 0;
    Instant at;
  };
  std::map<std::string, std::deque<Pending>, std::less<>> pending_;
  std::shared_ptr<metrics::Histogram> seconds_ = std::make_shared<metrics::Histogram>(metrics::kLagSeconds);
};

}  // namespace aurora::sync
