#include "dataplane/limits/remote/restoration.h"

#include <algorithm>
#include <utility>

namespace aurora::remote {

void Restoration::OnLeaves(Instant now, int64_t leaves) {
  until_ = std::min(until_, now + kRestoreWithin);
  waiting_ = waiting_ && leaves > 0 && now < until_;
}

bool Restoration::OnFrame(const quota::Head& head) {
  others_wait_ = others_wait_ || head.restoring;
  if (head.restoring || head.kind == quota::Head::Kind::kTablePart) {
    return false;
  }
  return std::exchange(waiting_, false) && others_wait_ && head.kind == quota::Head::Kind::kNews;
}

}  // namespace aurora::remote
