// Members: the other nodes that admit requests, what this node has heard of each, and which of them are cut off.
// Source: docs/internals/ledger.md.
// Thread: the keeper's. Bounds: kMembersMax. Errors: none. A pointer to a member is valid until one is added or
// removed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "dataplane/limits/ledger/book.h"
#include "dataplane/limits/ledger/timeline.h"
#include "dataplane/limits/ledger/types.h"

namespace aurora::quota {

inline constexpr uint32_t kAllPpm = 1'000'000;
inline constexpr int64_t kLeastShareDivisor = 16;

// A new member has no share until a table shows that its data plane has run. One whose data plane is known to be down
// has none either, except in a partition, where both sides could otherwise claim it. After a partition, the other
// side's shares stay reserved until all its members are back, for kSideBack at most.
struct Member {
  NodeId node = 0;
  Life life = 0;
  uint64_t heard = 0;         // its last frame that is in our books
  uint64_t confirmed = 0;     // what we last told it of that
  uint64_t acked = 0;         // our last frame that is in its books
  Instant contact{};          // its last frame
  uint64_t asked = 0;         // a frame of ours that it has not confirmed yet,
  Instant asked_at{};         //   when that was sent,
  Instant knew_at{};          //   and when the last such frame was that it did confirm
  Instant table_at{};         // our last table to it
  int64_t knows = INT64_MAX;  // how many nodes it says that there are
  int64_t nodes = 1;          // CommonNodes() when it was last heard: the part that it may use if it is cut off
  bool linked = false;
  bool tabled = false;  // we have its table, and every frame since
  bool met = false;     // we had its table once
  bool lost = false;
  bool down = false;
  bool counts_us = false;        // or somebody who knows how much it may use does
  Instant back_at{};             // when its table came after it was lost
  std::vector<NodeId> hears{};   // by that table
  bool shares = false;           // it may have admitted requests, so it may go on while it is lost
  bool confirmed_share = false;  // a table said so; otherwise `shares` is an assumption from the start
  bool adopted = false;          // only another member's table names it; it counts as lost
  bool expired = false;          // it has been lost for Rules::keep_lost
  bool probed = false;           // it is lost by its silence alone, and gets frames so that it can respond
  Duration silence{};            // since its last frame, without the time in which this process stood still
  Instant lost_at = Instant::Never();
  std::vector<std::pair<Index, Cell>> near_floor{};  // during its table: cells that its folds may lack

  bool HasShare() const { return shares && !expired; }
  bool Ignored() const { return lost && !HasShare(); }
};

// Besides those that gossip reports, a member is lost if its stream is down and it misses a roll call together with
// most nodes. Except under fail_closed, all are lost if none has sent a frame for keep_lost plus 7 s. A node that joins
// during a partition adopts the lost members from tables, and a data plane that starts without its control plane treats
// the hubs of its last run as lost.
class Members {
 public:
  Members(NodeId node, const Timeline& time) : node_(node), time_(time) {}

  auto begin() { return members_.begin(); }
  auto end() { return members_.end(); }
  auto begin() const { return members_.begin(); }
  auto end() const { return members_.end(); }
  size_t size() const { return members_.size(); }
  void Replace(std::vector<Member> members) { members_ = std::move(members); }
  template <class F>
  void EraseIf(F unwanted) {
    std::erase_if(members_, unwanted);
  }

  Member* Find(NodeId node);
  // The nodes that may admit now, and those of them that have a share. Both include this node.
  int64_t nodes() const;
  int64_t sharing() const;
  void TakeBackMembers();
  // Call it at the end of each slot.
  void CountSilence();
  // Returns the members that the keeper must treat as failed now. `has_totals`: this node has them from its disk.
  std::vector<NodeId> GiveUpOnSilent(Duration keep_lost, bool has_totals);
  int64_t CommonNodes() const;
  uint64_t LostPpm() const;
  void Adopt(const Entry& entry);
  Entry EntryFor(const Member& member) const;
  bool WaitsFor(const Member& member) const { return !member.down && (member.linked || !member.lost); }

  // Whether this node knows what every member that it reaches knows, and since when.
  bool ready() const { return ready_; }
  Instant ready_at() const { return ready_at_; }
  void SetReady(bool ready) {
    ready_ = ready;
    ready_at_ = time_.at;
  }

 private:
  const NodeId node_;
  const Timeline& time_;
  std::vector<Member> members_;
  bool ready_ = false;
  Instant ready_at_;
};

}  // namespace aurora::quota
