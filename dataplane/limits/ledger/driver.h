// What a process that uses this module must do, in which order, and on which thread. Source: ours
// (docs/internals/ledger.md). The module reads no clock, sends nothing and writes no file; its driver does.
//
// Start, on the keeper's thread
//   1. Words words(loops);  Keeper keeper({node, random life, milliseconds since 1970, rules, counted}, words, now);
//      `counted` is false if this node has just joined, or if any member was told that its data plane is down and there
//      has been no link since. It matters only while this node is cut off.
//   2. keeper.Restore(totals of the disk)
//   3. keeper.SetLimits(limits of the snapshot); put the places into the snapshot; publish the snapshot to the loops.
//   4. keeper.SetMembers(...). Then for each member: Failed() if gossip calls it failed, Down() if its data plane is
//      down, Connected() if there is a link.
//   5. Admit requests once keeper.ready().
//
// Always, on the keeper's thread
//   - After each call: send the envelopes of the Outbox in their order, clear it, and ask NextDeadline() again.
//   - Step() at NextDeadline(), and at once when a Verdict or Settle() says so. More than 125 ms late costs refunds.
//     While no loop has a request, NextDeadlineAtRest() is enough.
//   - SetMembers() with a newcomer before Connected() with it, and before anything is sent to it.
//   - Frames of one link arrive in order. Lost ones are noticed and cost a table.
//   - Down() only if the other data plane is known not to admit: its lock is free, or the node said Bye.
//   - RetryAfter() for a refusal kLimit; 200 ms for kUnconfirmed. Jitter is the driver's.
//   - TakeTotals(false) every 10 s, TakeTotals(true) at the end: rows with the key (limit, period, node). After a
//     failed write take all again. Rows of past periods may be deleted.
//
// A new snapshot: SetLimits() with what changed, then publish. When the last holder of an older snapshot is gone, its
// requests included: Reclaim(the oldest generation that is still in use).
//
// Each loop: one Admission, its own Estimate for each key and model.
//   - Keeper::Pin() for each instance of a default that covers the request, and Unpin() after its last use.
//   - Admit() in the callback that makes the first write to a provider, after every other check. Once for a request,
//     not for each attempt.
//   - Settle() once a second while an answer streams, if it has cost more than is booked, and at the end with the
//     truth.
//   - Release() for the running limits, however the exchange ends.
#pragma once

#include "dataplane/limits/ledger/admission.h"
#include "dataplane/limits/ledger/estimate.h"
#include "dataplane/limits/ledger/keeper.h"
#include "dataplane/limits/ledger/types.h"
