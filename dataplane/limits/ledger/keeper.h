// Keeper: owns what this node knows that all nodes have spent, and tells the others what this one spends. A unit counts
// N times in the book of the node that spent it, until every other node has confirmed it; from then on it counts once.
// N is the number of nodes that admit. Source: ours; docs/protocols/ledger.md has the laws and the reasons.
//
// A pure core: time comes in with each call, frames go out. After every call ask NextDeadline() again. The order of
// calls that a driver keeps is in dataplane/limits/ledger/driver.h.
// Thread: one, the keeper's; loops use Admission on the same Words. Bounds: 4 million limits, kMembersMax members,
// Book::kCellsMax cells a limit; an idle limit has no book. Errors: a frame that does not follow the last one is
// ignored, and its sender is asked for a table.
// Always: no frame confirms another one before all that was admitted here until then has been told.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/hash/hash.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "dataplane/limits/ledger/book.h"
#include "dataplane/limits/ledger/report.h"
#include "dataplane/limits/ledger/types.h"
#include "dataplane/limits/ledger/words.h"

namespace aurora::quota {

struct Rules {
  Policy policy = Policy::kFairShare;
  int64_t burst = 1;        // more: an unconfirmed unit counts N / burst times, and bursts may reach burst * limit
  bool one_admits = false;  // active_passive: a unit counts once, and nothing is kept for others
  Duration keep_lost = Duration::Max();  // how long the share of a lost member stays set aside
};

class Keeper {
 public:
  struct Settings {
    NodeId node = 0;
    Life life = 0;  // random, not 0
    // Larger than any frame number of this node's earlier lives: milliseconds since 1970 at the start will do.
    uint64_t first_number = 0;
    Rules rules{};
    // Whether the members at the start keep a part for this node if it does not reach them. They do not if it has just
    // joined, or if they were told that its data plane is down.
    bool counted = true;
  };
  Keeper(const Settings& settings, Words& words, const Moment& now);
  Keeper(const Keeper&) = delete;
  Keeper& operator=(const Keeper&) = delete;

  // Limits. `limits`: those that are new or have another maximum; returns where the words of each one are, in the same
  // order. `gone`: those that no later snapshot names. They keep their places until Reclaim(). A limit may be in both
  // lists. ResourceExhausted: too many; nothing has changed.
  struct Placed {
    uint32_t generation = 0;  // of the snapshot that these limits are for
    std::vector<Index> places;
  };
  absl::StatusOr<Placed> SetLimits(const Moment& now, std::span<const Limit> limits,
                                   std::span<const LimitId> gone = {});
  // Absent if the latest snapshot does not have the limit.
  std::optional<Index> PlaceOfNamed(LimitId id) const;
  // Gives a place to a limit that no snapshot names, such as one person's instance of a default. It keeps the place
  // until Unpin(), and after that only while something of it is spent. Absent: kPinnableMax limits have places.
  static constexpr size_t kPinnableMax = 2'000'000;
  std::optional<Index> Pin(const Limit& limit);
  void Unpin(Index limit);
  // No snapshot of a generation before `oldest` is in use any more, and no request that began with one.
  void Reclaim(uint32_t oldest);
  void SetRules(const Moment& now, const Rules& rules);

  // Members. `others`: all that admit requests, except this node. One that the first call does not name has no share
  // until its data plane is known to have run. ResourceExhausted: too many; nothing has changed.
  absl::Status SetMembers(const Moment& now, std::span<const NodeId> others, Outbox& out);
  // This node has become a leaf. It has no members, and is ready again only as after a start.
  void Resign(const Moment& now);
  // A link is there, in both directions, and nothing of an older one will still arrive.
  void Connected(const Moment& now, NodeId node, Outbox& out);
  void Disconnected(NodeId node);
  // Gossip calls it failed: it may be alive, and admit.
  void Failed(const Moment& now, NodeId node, Outbox& out);
  // It is known not to admit: its control plane said so.
  void Down(const Moment& now, NodeId node, Outbox& out);

  void Receive(const Moment& now, NodeId from, const Head& head, std::span<const Entry> entries, Outbox& out);
  // What is due. Calling early is harmless, and right when a Verdict says so.
  void Step(const Moment& now, Outbox& out);
  Instant NextDeadline() const;

  // This node may admit: it knows what every node that it reaches knows.
  bool ready() const { return ready_; }

  // Totals of calendar limits for the disk: what changed since the last call, or all. Restore() takes them back, before
  // SetMembers(); those of past periods are ignored. Write them in order: one of kFolded first deletes the rows of its
  // limit and period up to its version.
  void TakeTotals(bool all, std::vector<Total>& out);
  void Restore(const Moment& now, std::span<const Total> totals);
  // Once ready(): earlier lives of this node spent at least this much.
  void RaiseEarlier(const Moment& now, std::span<const Total> totals);

  // When `units` will be free again, counting on everybody to return who was told so before. Remembers the promise.
  Duration RetryAfter(const Moment& now, Index limit, int64_t units);
  Explanation Explain(const Moment& now, Index limit) const;
  Counts counts() const;

 private:
  friend struct Meddler;  // the simulator's mutants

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
    bool folds = false;            // its member entries show that it is newer than version 0.2
    bool expired = false;          // it has been lost for Rules::keep_lost
    Instant lost_at = Instant::Never();
    std::vector<std::pair<Index, Cell>> near_floor{};  // during its table: cells that its folds may lack

    bool HasShare() const { return shares && !expired; }
    bool Ignored() const { return lost && !HasShare(); }
  };
  static constexpr uint32_t kNamed = UINT32_MAX;  // the latest snapshot names it
  struct Place {
    LimitId id = 0;
    uint32_t generation = 0;  // the last one whose snapshot names it, or kNamed; 0: known from frames only
    uint32_t pins : 31 = 0;
    uint32_t used : 1 = 0;
    std::unique_ptr<Book> book;
  };
  // Finds a place by an id, so that the ids are stored only once.
  struct ById {
    using is_transparent = void;
    const std::vector<Place>* places;

    LimitId IdOf(Index place) const { return (*places)[place].id; }
    static LimitId IdOf(LimitId id) { return id; }
    template <class Key>
    size_t operator()(const Key& key) const {
      return absl::Hash<LimitId>()(IdOf(key));
    }
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      return IdOf(a) == IdOf(b);
    }
  };
  struct Active {
    Index limit = 0;
    Tick due = 0;  // when the keeper looks at its book again
  };

  // keeper.cc: time
  void Advance(const Moment& now);
  void CloseSlot(uint32_t slot);
  void ChangePeriods();
  void ChangePeriod(Window window, uint32_t period);
  void VisitDue();
  bool Visit(Active& active);
  void PlanNow();
  void PlanLazily();
  int64_t LifeMs() const { return (at_ - start_).millis(); }

  // books.cc: what loops did, and what they may do
  void Gather();
  void Collect(Index limit);
  void TakeBack(const Refund& refund);
  Book& Open(Index limit);
  void Change(Index limit, Cell& cell, int64_t units);
  void MarkChanged(Index limit, Cell& cell);
  void Publish(Index limit);
  void PublishAll();
  void Repair(Index limit);
  int64_t Aside(const Place& place, int64_t max) const;
  uint32_t AsidePpm(const Place& place) const { return aside_ppm_[size_t(WindowOf(place.id))]; }
  static int64_t Idle(int64_t max, uint32_t aside_ppm);
  void SetMax(Index limit, int64_t wanted);
  bool IsWanted(const Place& place) const { return place.generation >= oldest_ || place.pins > 0; }
  void FreeIfIdle(Index limit);
  bool HasRoom(size_t limits) const;
  Index PlaceOf(LimitId id);
  void Free(Index limit);

  // members.cc
  Member* Find(NodeId node);
  void GoOnWithout(Member& member);
  void Forget(const Member& member);
  void Expire(bool larger);
  uint64_t LostPpm() const;
  void Share(const Member& member);
  void ForgetRunning(const Member& member, uint64_t before);
  void Reweigh();
  std::array<uint32_t, kWindows> PartsAside(uint32_t lost, bool larger, Instant since) const;
  void SetAside();
  void TakeBackMembers();
  void BeginEra();
  void CheckReady();
  void Release();
  // The nodes that may admit now, and those of them that have a share. Both include this node.
  int64_t nodes() const;
  int64_t sharing() const;
  int64_t CommonNodes() const;
  bool WaitsFor(const Member& member) const { return !member.down && (member.linked || !member.lost); }

  // frames.cc
  void HearAll(Member& from, const Head& head, std::span<const Entry> entries);
  void HearMembers(NodeId from, std::span<const Entry> entries);
  void HearHead(Member& from, const Head& head);
  void Hear(Member& from, const Head& head, const Entry& entry);
  void HearCalendarCell(Member& from, const Head& head, Cell heard, const Entry& entry);
  void HearCell(const Cell& heard, LimitId id);
  void HearMember(NodeId from, const Entry& entry);
  void Adopt(const Entry& entry);
  Entry EntryOf(const Member& member) const;
  bool IsOwn(const Place& place, const Cell& cell) const {
    return cell.owner == (IsCalendar(WindowOf(place.id)) ? node_ : life_);
  }
  bool Follows(Member& from, const Head& head);
  void Tell(Outbox& out);
  void SendToAll(size_t first, Outbox& out);
  void SendTable(Member& member, Outbox& out);
  Head HeadFor(const Member& member) const;
  Entry EntryOf(const Place& place, const Cell& cell) const;
  void TellEarlier(Index limit);
  void TellIfDue(Outbox& out);

  // folding.cc
  static bool IsCrowded(const Place& place) { return IsCalendar(WindowOf(place.id)) && place.book->crowded(); }
  uint64_t NextVersion(const Place& place, const Cell& own, uint64_t frame) const;
  void RenewOwnCell(Index limit);
  void OvertakeEarlier(const Cell& heard, LimitId id);
  bool MayFold() const;
  void Fold(Index limit);
  bool IsRenewed(const Cell& cell);
  Cell FoldUpTo(const Book& book, uint32_t period, uint64_t version);
  void HearFold(Member& from, const Head& head, const Cell& heard, Index limit);
  void PostponeFolding(Member& from);
  Cell& RaiseFold(Index limit, const Cell& to);
  void CountOverflow(const Cell& heard, Index limit);

  // report.cc
  Duration UntilUnitsReturn(Index limit, int64_t units);
  NodeId SpenderOf(const Cell& cell, Window window) const;

  const NodeId node_;
  const Life life_;
  const uint64_t first_number_;
  const bool counted_;
  uint64_t earlier_until_;  // frames of earlier lives have numbers up to this one
  Rules rules_;
  Words& words_;

  // Time.
  Instant start_;
  Instant at_;
  int64_t unix_ = 0;
  Tick tick_ = 0;
  uint32_t slot_ = 1;          // of this life
  uint32_t refunds_from_ = 0;  // minute slots before this one take nothing back
  std::array<uint32_t, kWindows> period_{};
  std::array<uint32_t, kWindows> period_since_{};  // the slot in which it began

  std::vector<Place> places_;
  // The places by the ids of their limits. Never iterated: its order differs from run to run.
  absl::flat_hash_set<Index, ById, ById> place_of_{0, ById{&places_}, ById{&places_}};
  std::vector<Index> unused_;
  std::vector<Active> active_;  // those with a book
  std::vector<Index> dirty_;
  std::vector<Index> in_flight_;
  uint32_t generation_ = 0;
  uint32_t oldest_ = 1;  // generation in use

  std::vector<Member> members_;
  bool has_members_ = false;  // SetMembers() was called
  bool ready_ = false;
  bool was_ready_ = false;  // stays set after Resign()
  Instant ready_at_;
  int64_t weight_ = 1;
  uint64_t least_ = 0;  // everybody has confirmed all frames up to this one
  std::array<uint32_t, kWindows> aside_ppm_{};
  int64_t aside_known_ = 0;                 // tick; what was spent until then, the members that are cut off know
  Instant aside_until_ = Instant::Never();  // when the next share that is set aside becomes free
  Instant minority_at_;                     // when this node last saw less than half of the members
  Instant fold_from_;                       // nothing is folded before it
  uint32_t era_ = 1;
  Instant era_at_;

  uint64_t number_ = 0;  // of our last frame
  Instant told_at_;
  Instant tell_at_;
  Instant looked_at_;
  bool urgent_ = false;
  uint64_t urgent_number_ = 0;  // the last urgent frame
  Instant urgent_at_;
  // For the next frame: changed cells whose slot has ended, as others' clocks may not be there yet, and member entries.
  std::vector<Entry> ended_;
};

}  // namespace aurora::quota
