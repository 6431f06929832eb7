// Keeper: owns what this node knows that all nodes have spent, and tells the others what this one spends. A unit counts
// N times in the book of the node that spent it, until every other node has confirmed it; from then on it counts once.
// N is the number of nodes that admit. Source: ours; docs/internals/ledger.md has the laws and the reasons.
//
// A pure core: time comes in with each call, frames go out. After every call ask NextDeadline() again. The order of
// calls that a driver keeps is in dataplane/limits/ledger/driver.h.
// Thread: one, the keeper's; loops use Admission on the same Words. Bounds: 4 million limits, kMembersMax members,
// Book::kCellsMax cells a limit; an idle limit has no book. Errors: a frame that does not follow the last one is
// ignored, and its sender is asked for a table.
// Always: no frame confirms another one before all that was admitted here until then has been told.
//
// The parts, each using only earlier ones: Timeline and FrameSchedule, Books (what is spent of each limit), Members,
// Folding. Keeper itself advances the time, decides what is set aside, and exchanges the frames.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "dataplane/limits/ledger/adjustments.h"
#include "dataplane/limits/ledger/book.h"
#include "dataplane/limits/ledger/books.h"
#include "dataplane/limits/ledger/folding.h"
#include "dataplane/limits/ledger/members.h"
#include "dataplane/limits/ledger/report.h"
#include "dataplane/limits/ledger/timeline.h"
#include "dataplane/limits/ledger/types.h"
#include "dataplane/limits/ledger/words.h"

namespace aurora::quota {

struct Loss;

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
  using Placed = Books::Placed;
  absl::StatusOr<Placed> SetLimits(const Moment& now, std::span<const Limit> limits,
                                   std::span<const LimitId> gone = {});
  // Absent if the latest snapshot does not have the limit.
  std::optional<Index> PlaceOfNamed(LimitId id) const { return books_.PlaceOfNamed(id); }
  // Gives a place to a limit that no snapshot names, such as one person's instance of a default. It keeps the place
  // until Unpin(), and after that only while something of it is spent. Absent: kPinnableMax limits have places.
  static constexpr size_t kPinnableMax = Books::kPinnableMax;
  std::optional<Index> Pin(const Limit& limit) { return books_.Pin(limit); }
  void Unpin(Index limit) { books_.Unpin(limit); }
  // No snapshot of a generation before `oldest` is in use any more, and no request that began with one.
  void Reclaim(uint32_t oldest) { books_.Reclaim(oldest); }
  void SetRules(const Moment& now, const Rules& rules);

  // Members. `others`: all that admit requests, except this node. One that the first call does not name has no share
  // until its data plane is known to have run. ResourceExhausted: too many; nothing has changed.
  absl::Status SetMembers(const Moment& now, std::span<const NodeId> others, Outbox& out);
  // This node has become a leaf. It has no members, and is ready again only as after a start.
  void Resign(const Moment& now);
  // This hub continues from the totals of a leaf that has had no hub for `absence`. The lost members that it never met
  // count as lost for that long, and it takes its share beside theirs although they keep none for it.
  void TakeOver(const Moment& now, Duration absence);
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
  // The same while no loop has a request. Call Resume() before a loop admits the next one, and then Step().
  Instant NextDeadlineAtRest() const;
  void Resume(const Moment& now) { Advance(now); }

  // This node may admit: it knows what every node that it reaches knows.
  bool ready() const { return members_.ready(); }

  // Totals of calendar limits for the disk: what changed since the last call, or all. Restore() takes them back, before
  // SetMembers(); those of past periods are ignored. Write them in order: one of kFolded first deletes the rows of its
  // limit and period up to its version.
  void TakeTotals(bool all, std::vector<Total>& out);
  void Restore(const Moment& now, std::span<const Total> totals);
  // Once ready(): earlier lives of this node spent at least this much.
  void RaiseEarlier(const Moment& now, std::span<const Total> totals);

  // Totals between a hub and its leaves. Appends at most `rows_max` rows of the limits that changed, and returns where
  // to continue. A pass is complete when `round` of the result is 0.
  // With kLastFrame, rows of the same version are equal on all nodes, so a receipt stays in step with its counts.
  enum class OwnCells : uint8_t { kPresent, kLastFrame };
  TotalsCursor ReadTotals(TotalsCursor from, size_t rows_max, std::vector<Total>& out,
                          OwnCells own_cells = OwnCells::kPresent);
  // As Restore(), at any time, and the other members are told what is new. Repeating it changes nothing.
  void Merge(const Moment& now, std::span<const Total> totals);
  // What all owners but `except` are known to have spent of a calendar limit.
  PeriodTotal SpentByOthers(const Moment& now, LimitId id, NodeId except);
  Balance BalanceOf(const Moment& now, LimitId id);
  // One owner's cell of a calendar limit in the current period.
  std::optional<Total> TotalOf(LimitId id, NodeId owner) const;

  // For dataplane/limits/ledger/holds.h.
  Words& words() { return words_; }
  std::optional<Index> Lookup(LimitId id) const { return books_.Lookup(id); }
  // Books all refunds, and what the loops have spent of this limit.
  void Collect(Index limit);
  // Changes this node's part of a Window::kRunning limit that no policy names. False: there is no room for it.
  bool AddRunning(LimitId id, int64_t units) { return books_.AddRunning(id, units); }
  struct Running {
    int64_t units = 0;     // on all nodes
    int64_t weighted = 0;  // the same, but this node's unconfirmed units count N times
  };
  Running RunningOf(LimitId id) const;

  // Makes the next frame urgent, and returns its number. Members that are lost or down need not confirm it.
  uint64_t RequestConfirmation();
  bool IsConfirmed(uint64_t frame) const { return least_ >= frame; }

  // When `units` will be free again, after those who were told so before, but within a minute. Remembers the promise.
  Duration RetryAfter(const Moment& now, Index limit, int64_t units);
  Explanation Explain(const Moment& now, Index limit) const;
  Counts counts() const;

 private:
  friend struct Meddler;  // the simulator's mutants

  // keeper.cc: time
  void Advance(const Moment& now);
  void CloseSlot(uint32_t slot);
  void ChangePeriods();
  void ChangePeriodIfOver(Schedule schedule, Period& present);
  bool Visit(Awake& awake);

  // shares.cc
  void GoOnWithout(Member& member);
  void Forget(const Member& member);
  void Expire();
  void Share(const Member& member);
  Loss PresentLoss() const;
  std::array<uint32_t, kWindows> PartsAside(const Loss& loss, Instant since) const;
  void SetAside();
  void BeginEra();
  void CheckReady();
  void Release();

  // frames.cc
  void HearAll(Member& from, const Head& head, std::span<const Entry> entries);
  void HearMembers(NodeId from, std::span<const Entry> entries);
  void HearHead(Member& from, const Head& head);
  void Hear(Member& from, const Head& head, const Entry& entry);
  void HearCalendarCell(Member& from, const Head& head, Cell heard, const Entry& entry);
  void HearCell(const Cell& heard, LimitId id);
  void HearMember(NodeId from, const Entry& entry);
  bool Follows(Member& from, const Head& head);
  void Tell(Outbox& out);
  void SendToAll(size_t first, Outbox& out);
  void SendTable(Member& member, Outbox& out);
  Head HeadFor(const Member& member) const;
  void TellIfDue(Outbox& out);

  // report.cc
  Duration UntilUnitsReturn(Index limit, int64_t units);

  const NodeId node_;
  const Life life_;
  const uint64_t first_number_;
  const bool counted_;
  uint64_t earlier_until_;  // frames of earlier lives have numbers up to this one
  Rules rules_;
  Words& words_;

  Timeline time_;
  FrameSchedule schedule_{time_};
  Books books_{node_, life_, words_, time_, schedule_};
  Members members_{node_, time_};
  Folding folding_{node_, time_, schedule_, books_, members_};

  bool has_members_ = false;  // SetMembers() was called
  bool was_ready_ = false;    // stays set after Resign()
  uint64_t least_ = 0;        // everybody has confirmed all frames up to this one
  std::vector<Index> in_flight_;
  Instant aside_until_ = Instant::Never();  // when the next share that is set aside becomes free
  Instant minority_at_;                     // when this node last saw less than half of the members
  Instant era_at_;

  uint64_t revision_ = 0;  // see TotalsCursor
  uint64_t number_ = 0;    // of our last frame
  Instant looked_at_;
  uint64_t urgent_number_ = 0;  // the last urgent frame
  Instant urgent_at_;
  // For the next frame: changed cells whose slot has ended, as others' clocks may not be there yet, and member entries.
  std::vector<Entry> ended_;
};

}  // namespace aurora::quota
