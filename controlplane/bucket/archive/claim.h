// ClaimWatch: decides when a node may take the claim, from what it has read and when.
// Source: docs/internals/bucket.md#the-claim. Pure. Thread: one owner.
// Always: it compares no clocks of different nodes. The times only keep hubs from taking turns needlessly; conditional
// writes keep the data safe.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "aurora/v1/bucket.pb.h"
#include "shared/base/time.h"

namespace aurora::bucket {

inline constexpr Duration kRenewEvery = Duration::Seconds(5);
// A claim lapses after this time without a renewal.
inline constexpr Duration kClaimLasts = Duration::Seconds(15);
// A member takes over sooner from a hub that its gossip no longer sees.
inline constexpr Duration kFailedClaimLasts = Duration::Seconds(6);

class ClaimWatch {
 public:
  // How the holder of the claim is related to this node.
  enum class Holder : uint8_t {
    kSelf,      // This node held the claim in an earlier run.
    kLive,      // It is alive by gossip.
    kFailed,    // This node is a member, and gossip does not see the holder.
    kStranger,  // This node has not joined the cluster.
  };

  // Call it with each claim that was read or written. Returns false if an older head has replaced a newer one.
  bool Observe(const v1::BucketClaim& claim, Instant now);

  // Call it when the claim cannot be read. Its holder may be unable to renew it too, so the time until the next call to
  // Observe does not count.
  void NoteUnreadable() { was_unreadable_ = true; }
  // Call it when the store has failed a write, which may be all that has kept the holder from renewing the claim.
  void NoteUnwritable() { changed_ = observed_; }

  // Judges by the time of the latest call to Observe, because the claim may have been renewed since.
  bool MayTake(Holder holder) const;
  // Returns for how long this node has seen the claim unchanged.
  Duration UnchangedFor() const { return observed_ - changed_; }
  // Returns true if the claim was renewed while this node watched, and has not lapsed.
  bool IsRenewed() const { return has_changed_ && UnchangedFor() < kClaimLasts; }
  // Returns true if no hub has written for as long as a claim lasts.
  bool HasLapsed() const { return UnchangedFor() >= kClaimLasts; }
  // Returns a term that is higher than all that were seen.
  uint64_t NextTerm() const { return highest_term_ + 1; }

 private:
  using Version = std::pair<uint64_t, uint64_t>;

  std::optional<Version> version_;
  uint64_t highest_term_ = 0;
  bool is_released_ = false;
  bool has_changed_ = false;
  bool was_unreadable_ = false;
  Instant changed_;
  Instant observed_;
};

}  // namespace aurora::bucket
