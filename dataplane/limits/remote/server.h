// Server: a hub's side of the limits of its leaves. It admits their requests as one more loop of this node would.
// Source: docs/internals/hubs.md#limits. Pure. Thread: the keeper's, which it must own during each call.
// Bounds: the running requests of each leaf. Errors: a limit that this node's policy lacks is not counted.
// Always: the concurrency of a leaf that is silent for kLeafSilence is given back; what it has spent stays.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "dataplane/limits/ledger/admission.h"
#include "dataplane/limits/ledger/keeper.h"
#include "dataplane/limits/remote/messages.h"
#include "dataplane/limits/remote/restoration.h"

namespace aurora::remote {

inline constexpr Duration kLeafSilence = Duration::Seconds(5);

class Server {
 public:
  // `ring`: a loop number of `words` that no loop uses. `life`: the keeper's.
  Server(quota::Keeper& keeper, quota::Words& words, size_t ring, quota::Life life, bool new_disk)
      : keeper_(keeper), words_(words), life_(life), admission_(words, ring), restoration_(new_disk) {}

  // Returns the response. Call Keeper::Step() next: the other hubs may have to confirm at once, and no frame may have
  // the batch's receipt without its counts.
  Batch Receive(const quota::Moment& now, quota::NodeId leaf, const Batch& batch);
  // Call it about once a second.
  void Expire(Instant now);
  // True if a request that this hub took before that time still holds an estimate.
  bool HoldsRequests(Instant taken_before) const;
  // How long a request of a leaf may wait for the confirmations of other hubs.
  void SetConfirmationTime(Duration time) { confirmation_time_ = time; }
  Restoration& restoration() { return restoration_; }

 private:
  struct Held {
    std::vector<quota::Booking> bookings;  // one for each part of the claim
    std::vector<quota::BudgetHold> holds;  // the same, or none if no budget needs one
    std::vector<quota::Index> pinned;
    Instant taken;
  };
  struct Leaf {
    std::map<Ticket, Held> requests;
    Instant heard;
  };

  TotalsPage Exchange(const quota::Moment& now, const TotalsPage& page);
  quota::Index PlaceOf(const Part& part, Held& held);
  Grant Admit(const quota::Moment& now, const Claim& claim, Leaf& leaf);
  Counted Settle(const Claim& claim, Leaf& leaf);
  bool WriteReceipt(const quota::Moment& now, const Stamp& stamp, Counted counted);
  void Release(Held& held);
  void Unpin(Held& held);
  void Forget(Leaf& leaf);

  quota::Keeper& keeper_;
  quota::Words& words_;
  const quota::Life life_;
  quota::Admission admission_;
  Restoration restoration_;
  Duration confirmation_time_;
  std::map<quota::NodeId, Leaf> leaves_;
};

}  // namespace aurora::remote
