#include "controlplane/bucket/archive/claim.h"

#include <algorithm>

namespace aurora::bucket {

bool ClaimWatch::Observe(const v1::BucketClaim& claim, Instant now) {
  const Version version(claim.term(), claim.renewals());
  const std::optional<Version> before = std::exchange(version_, version);
  highest_term_ = std::max(highest_term_, claim.term());
  is_released_ = claim.node_uid().empty();
  if (std::exchange(was_unreadable_, false)) {
    changed_ = now - UnchangedFor();
  }
  observed_ = now;
  if (before != version) {
    changed_ = now;
    has_changed_ = before.has_value();
  }
  return !before.has_value() || *before <= version;
}

bool ClaimWatch::MayTake(Holder holder) const {
  if (is_released_ || holder == Holder::kSelf) {
    return true;
  }
  return UnchangedFor() >= (holder == Holder::kFailed ? kFailedClaimLasts : kClaimLasts);
}

}  // namespace aurora::bucket
