#include "dataplane/limits/remote/restoration.h"

#include <algorithm>
#include <utility>

namespace aurora::remote {

bool Restoration::OnLeaves(Instant now, int64_t leaves, bool receptive) {
  until_ = receptive ? std::min(until_, now + kRestoreWithin) : Instant::Never();
  waiting_ = waiting_ && leaves > 0;
  return now >= until_ && std::exchange(waiting_, false);
}

bool Restoration::OnFrame(const quota::Head& head) {
  if (waiting_ && head.restoring) {
    waited_.insert(head.life);
  }
  if (head.restoring || head.kind != quota::Head::Kind::kTable) {
    return false;
  }
  return std::exchange(waiting_, false) && waited_.contains(head.life);
}

void Restoration::Mark(quota::Outbox& out) const {
  for (quota::Envelope& envelope : out.envelopes) {
    envelope.head.restoring = waiting_;
    envelope.head.wants_table = envelope.head.wants_table || waiting_;
  }
}

}  // namespace aurora::remote
