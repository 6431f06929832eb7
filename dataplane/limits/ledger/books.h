// Books: the limits that this node knows, each with a place in Words and, unless it is idle, a Book. It collects what
// the loops have admitted, and publishes what they may admit next. Source: docs/internals/ledger.md.
// Thread: the keeper's. Bounds and errors: those of Keeper, which documents the calls that it passes on. Always:
// publishing never gives back what a loop has taken meanwhile.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/hash/hash.h"
#include "absl/status/statusor.h"
#include "dataplane/limits/ledger/book.h"
#include "dataplane/limits/ledger/timeline.h"
#include "dataplane/limits/ledger/types.h"
#include "dataplane/limits/ledger/words.h"

namespace aurora::quota {

struct Place {
  LimitId id = 0;
  uint32_t generation = 0;  // the last one whose snapshot names it, or kNamed; 0: known from frames only
  uint32_t pins : 31 = 0;
  uint32_t used : 1 = 0;
  std::unique_ptr<Book> book;
};

struct Awake {
  Index limit = 0;
  Tick due = 0;  // when the keeper looks at its book again
};

inline bool IsCrowded(const Place& place) {
  return IsCalendar(WindowOf(place.id)) && place.book->crowded();
}

class Books {
 public:
  static constexpr size_t kPinnableMax = 2'000'000;
  struct Placed {
    uint32_t generation = 0;  // of the snapshot that these limits are for
    std::vector<Index> places;
  };

  Books(NodeId node, Life life, Words& words, const Timeline& time, FrameSchedule& schedule)
      : node_(node), life_(life), words_(words), time_(time), schedule_(schedule) {}
  Books(const Books&) = delete;
  Books& operator=(const Books&) = delete;

  absl::StatusOr<Placed> Set(std::span<const Limit> limits, std::span<const LimitId> gone);
  std::optional<Index> Pin(const Limit& limit);
  void Unpin(Index limit);
  std::optional<Index> PlaceOfNamed(LimitId id) const;
  void Reclaim(uint32_t oldest);
  Index PlaceOf(LimitId id);
  void Gather();
  void TakeRefunds();
  void Collect(Index limit);
  bool AddRunning(LimitId id, int64_t units);
  Book& Open(Index limit);
  void Change(Index limit, Cell& cell, int64_t units);
  void MarkChanged(Index limit, Cell& cell);
  void Publish(Index limit);
  void Repair(Index limit);
  // Drops the book of an idle limit. The caller removes it from awake().
  void Close(Index limit);
  // Whether all that the loops did with this limit is in its book, and all members have confirmed it.
  bool IsQuiet(Index limit) const;
  // Whether its book is also saved, and time alone changes nothing in it.
  bool IsSettled(Index limit) const;
  std::optional<Index> Lookup(LimitId id) const;
  void SetWeight(int64_t weight);
  void SetPartsAside(const std::array<uint32_t, kWindows>& ppm, int64_t known_tick);
  void ForgetRunning(Life life, uint64_t before);
  void TellEarlier(Index limit);
  Entry EntryOf(const Place& place, const Cell& cell) const;
  bool IsOwn(const Place& place, const Cell& cell) const {
    return cell.owner == (IsCalendar(WindowOf(place.id)) ? node_ : life_);
  }
  bool HasRoomFor(LimitId id) const { return place_of_.contains(id) || HasRoom(1); }

  Place& operator[](Index limit) { return places_[limit]; }
  const Place& operator[](Index limit) const { return places_[limit]; }
  size_t size() const { return place_of_.size(); }
  size_t places() const { return places_.size(); }  // unused ones included
  // The limits with a book.
  const std::vector<Index>& active() const { return active_; }
  // Those of them that the keeper visits. It removes a settled one, which returns when it is opened or published.
  std::vector<Awake>& awake() { return awake_; }
  const std::vector<Awake>& awake() const { return awake_; }
  // The limits with cells that the next frame reports.
  std::vector<Index>& dirty() { return dirty_; }
  const std::array<uint32_t, kWindows>& aside_ppm() const { return aside_ppm_; }
  int64_t aside_known() const { return aside_known_; }

 private:
  static constexpr uint32_t kNamed = UINT32_MAX;  // the latest snapshot names it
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

  void SetMax(Index limit, int64_t wanted);
  void Wake(Index limit, Tick due);
  void FreeIfIdle(Index limit);
  bool HasRoom(size_t limits) const;
  void Free(Index limit);
  void TakeBack(const Refund& refund);
  void PublishAll();
  int64_t Aside(const Place& place, int64_t max) const;
  static int64_t Idle(int64_t max, uint32_t aside_ppm);
  // A limit in another zone is treated as one whose period never ends, so that it frees no share too early.
  static size_t AsideIndexOf(LimitId id) { return size_t(HasZone(id) ? Window::kTotal : WindowOf(id)); }
  uint32_t AsidePpm(const Place& place) const { return aside_ppm_[AsideIndexOf(place.id)]; }
  bool IsWanted(const Place& place) const { return place.generation >= oldest_ || place.pins > 0; }

  const NodeId node_;
  const Life life_;
  Words& words_;
  const Timeline& time_;
  FrameSchedule& schedule_;

  std::vector<Place> places_;
  // The places by the ids of their limits. Never iterated: its order differs from run to run.
  absl::flat_hash_set<Index, ById, ById> place_of_{0, ById{&places_}, ById{&places_}};
  std::vector<Index> unused_;
  std::vector<Index> active_;
  std::vector<Awake> awake_;
  std::vector<Index> dirty_;
  uint32_t generation_ = 0;
  uint32_t oldest_ = 1;  // generation in use
  int64_t weight_ = 1;
  std::array<uint32_t, kWindows> aside_ppm_{};
  int64_t aside_known_ = 0;  // tick; what was spent until then, the members that are cut off know
};

}  // namespace aurora::quota
