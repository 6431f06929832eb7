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
  others_wait_ = others_wait_ || head.restoring;
  if (head.restoring || head.kind == quota::Head::Kind::kTablePart) {
    return false;
  }
  return std::exchange(waiting_, false) && others_wait_ && head.kind == quota::Head::Kind::kNews;
}

}  // namespace aurora::remote
