// What quota talks about: limits and their windows, members, frames. Source: ours (docs/internals/ledger.md).
// Thread: values. Units: a limit counts requests, tokens or 0.000001 USD; which one, only its owner knows.
// Bounds: kUnitsMax for a limit and for a request; kMembersMax; kFrameEntriesMax.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "shared/base/time.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::quota {

using NodeId = uint64_t;  // of a member; it survives a restart
using Life = uint64_t;    // one run of a data plane; drawn at random, never 0
using Index = uint32_t;   // where the words of a limit are; constant while a snapshot names it

inline constexpr int64_t kUnitsMax = int64_t{1} << 48;
inline constexpr size_t kMembersMax = 64;
inline constexpr size_t kFrameEntriesMax = 4000;
// The owner of what former hubs spent together. Its version is a floor, and it replaces all cells up to that version.
// As a signed number it is the smallest, so it is read from disk first.
inline constexpr NodeId kFolded = NodeId{1} << 63;

enum class Window : uint8_t {
  kRunning,  // concurrent requests: what runs now
  kMinute,   // slides: 120 slots of half a second
  kHour,     // this and the following are calendar periods; a week begins on Monday
  kDay,
  kWeek,
  kMonth,
  kTotal,  // one period that never ends
};
inline constexpr size_t kWindows = 7;
constexpr bool IsCalendar(Window window) {
  return window >= Window::kHour;
}

// When the units of a limit come back. Only hours, days, weeks and months have another zone than UTC.
struct Schedule {
  constexpr Schedule(Window of, tz::Zone in = tz::kUtc)  // NOLINT(google-explicit-constructor): UTC is the usual zone
      : window(of), zone(IsCalendar(of) && of != Window::kTotal ? in : tz::kUtc) {}
  friend constexpr auto operator<=>(const Schedule&, const Schedule&) = default;

  Window window;
  tz::Zone zone;
};

// The last bits of an id are its schedule. So a node can count for a limit that its own policy does not have yet.
// In UTC, three bits hold the window. Otherwise they are kInZone, the next two hold the window, and ten more the zone.
using LimitId = uint64_t;
inline constexpr uint64_t kWindowBits = 7;
inline constexpr uint64_t kInZone = 7;
inline constexpr int kZonedWindowShift = 3;
inline constexpr int kZoneShift = 5;

constexpr LimitId MakeLimitId(uint64_t hash, Schedule schedule) {
  if (schedule.zone == tz::kUtc) {
    return (hash & ~kWindowBits) | uint64_t(schedule.window);
  }
  constexpr uint64_t kScheduleBits = (uint64_t{tz::kZonesMax} << kZoneShift) - 1;
  const uint64_t window = uint64_t(schedule.window) - uint64_t(Window::kHour);
  return (hash & ~kScheduleBits) | uint64_t{schedule.zone} << kZoneShift | window << kZonedWindowShift | kInZone;
}
constexpr bool HasZone(LimitId id) {
  return (id & kWindowBits) == kInZone;
}
constexpr Window WindowOf(LimitId id) {
  return Window(HasZone(id) ? uint64_t(Window::kHour) + (id >> kZonedWindowShift & 3) : id & kWindowBits);
}
constexpr Schedule ScheduleOf(LimitId id) {
  return {WindowOf(id), HasZone(id) ? static_cast<tz::Zone>((id >> kZoneShift) % tz::kZonesMax) : tz::kUtc};
}

struct Limit {
  LimitId id = 0;
  int64_t max = 0;
};

// What to do when members are cut off.
enum class Policy : uint8_t {
  kFairShare,   // each side uses its part of what was free
  kFailClosed,  // the smaller side uses nothing, the larger one its part, and everything from the next window on
  kFailOpen,    // each side uses everything
};

struct Moment {
  Instant at;                // monotonic; never falls
  int64_t unix_seconds = 0;  // wall clock, for calendar periods only
};

// What somebody spent in one slot so far. A repeated entry does no harm.
struct Entry {
  LimitId limit = 0;
  uint32_t slot = 0;  // kMinute: the half second of the life in which it was spent; calendar: the number of the period
  int64_t units = 0;
  uint64_t owner = 0;    // 0: the sender. Otherwise a Life (kMinute) or a NodeId (calendar)
  uint32_t left_ms = 0;  // of another owner's minute slot: how long it still counts
  uint64_t version = 0;  // of another owner's slot: the owner's frame that said so; the newer one wins
};

// An entry for this id describes another member (`owner`). `units`: with how many nodes it shared when it was last
// heard; 0: it has no share. `slot`: a MemberSlot. `left_ms`: for how long it has been lost. Tables have one for each
// member; other frames have one when a member is lost or removed.
inline constexpr LimitId kMemberEntry = 7;
enum MemberSlot : uint8_t { kMemberHeard = 0, kMemberDown = 1, kMemberLost = 2, kMemberRemoved = 3 };
// The `version` of such an entry if its sender also reports removals. Only then is an unknown member adopted.
inline constexpr uint64_t kMemberEntryVersion = 1;

struct Head {
  enum class Kind : uint8_t {
    kNews,       // what changed since the last frame
    kTablePart,  // a piece of all that the sender knows, of every node
    kTable,      // its last piece
  };
  Kind kind = Kind::kNews;
  Life life = 0;         // of the sender
  uint64_t number = 0;   // one more for each kNews; a table has the number of the last one before it
  uint64_t life_ms = 0;  // the age of the sender's life; slots are dated by it, never by a clock
  Life heard_life = 0;   // the receiver's life,
  uint64_t heard = 0;    //   and its last frame that is in the sender's books: the confirmation
  int64_t nodes = 0;     // how many admit requests, as far as the sender knows
  bool urgent = false;   // answer at once
  bool wants_table = false;
  // The driver sets and reads these two.
  bool restoring = false;  // the sender waits for the totals of a leaf
  uint64_t echo_ms = 0;    // see RoundTrips
};

struct Envelope {
  NodeId to = 0;
  Head head;
  size_t first = 0;  // its entries are Outbox::entries[first, first + count)
  size_t count = 0;
};

// What a call into the keeper wants sent, in this order. Several envelopes share the same entries.
struct Outbox {
  std::vector<Entry> entries;
  std::vector<Envelope> envelopes;

  void Clear() {
    entries.clear();
    envelopes.clear();
  }
};

}  // namespace aurora::quota
