#include "controlplane/policy/replication/row.h"

#include <algorithm>
#include <functional>

namespace aurora::replication {
namespace {

constexpr uint64_t kFirstTimed = uint64_t{1} << 62;

// The floor is the entry of an origin that no node has.
Origin FloorOrigin() {
  return {"floor", 0};
}

// A timed write that only adds facts has no sibling to identify, so all such writes share this entry of the version.
Origin FactsOrigin() {
  return {"facts", 0};
}

uint64_t FloorOf(const VersionVector& vector) {
  const auto found = vector.counters.find(FloorOrigin());
  return found == vector.counters.end() ? 0 : found->second;
}

bool IsBelow(uint64_t floor, uint64_t counter) {
  return counter >= kFirstTimed && counter <= floor;
}

void DropBelow(uint64_t floor, VersionVector& vector) {
  std::erase_if(vector.counters,
                [floor](const auto& entry) { return IsBelow(floor, entry.second) && entry.first != FloorOrigin(); });
}

// Every timed write up to the floor counts as replaced, so its sibling and its entry are not needed.
void DropBelowFloor(Row& row) {
  const uint64_t floor = FloorOf(row.version);
  std::erase_if(row.siblings, [floor](const Sibling& sibling) { return IsBelow(floor, sibling.dot.counter); });
  DropBelow(floor, row.version);
}

// Every timed disable up to the floor of `undone` counts as undone.
void DropBelowFloor(Facts& facts) {
  const uint64_t floor = FloorOf(facts.undone);
  DropBelow(floor, facts.disables);
  DropBelow(floor, facts.undone);
}

uint64_t TimedCounter(const Hlc& hlc) {
  return kFirstTimed | (hlc.unix_ms << 16) | hlc.counter;
}

void RaiseFloor(VersionVector& vector, const Hlc& now) {
  const uint64_t floor_max = TimedCounter({now.unix_ms - std::min(now.unix_ms, kFloorAgeMinMs), 0});
  std::vector<uint64_t> timed;
  for (const auto& [origin, counter] : vector.counters) {
    if (counter >= kFirstTimed && origin != FactsOrigin()) {
      timed.push_back(counter);  // an earlier floor is the lowest of them
    }
  }
  std::sort(timed.begin(), timed.end(), std::greater());
  for (size_t i = kTimedOriginsMax; i < timed.size(); ++i) {
    if (timed[i] <= floor_max) {
      vector.Add({FloorOrigin(), timed[i]});
      return;
    }
  }
}

}  // namespace

// ---- VersionVector ----

bool VersionVector::Covers(const Dot& dot) const {
  const auto it = counters.find(dot.origin);
  return it != counters.end() && it->second >= dot.counter;
}

bool VersionVector::LessOrEqual(const VersionVector& other) const {
  return std::all_of(counters.begin(), counters.end(), [&](const auto& entry) {
    return entry.second == 0 || other.Covers(Dot{entry.first, entry.second});
  });
}

void VersionVector::Add(const Dot& dot) {
  if (dot.counter == 0) {
    return;
  }
  uint64_t& mine = counters[dot.origin];
  mine = std::max(mine, dot.counter);
}

void VersionVector::Join(const VersionVector& other) {
  for (const auto& [origin, counter] : other.counters) {
    Add(Dot{origin, counter});
  }
}

// ---- Facts ----

bool Facts::empty() const {
  return !ended_at.has_value() && revoked.empty() && disables.empty() && undone.empty();
}

void Facts::Join(const Facts& other) {
  if (other.ended_at.has_value()) {
    ended_at = ended_at.has_value() ? std::min(*ended_at, *other.ended_at) : *other.ended_at;
  }
  revoked.insert(other.revoked.begin(), other.revoked.end());
  disables.Join(other.disables);
  undone.Join(other.undone);
  DropBelowFloor(*this);
}

// ---- Row ----

const Sibling* Row::Newest() const {
  const auto it =
      std::max_element(siblings.begin(), siblings.end(), [](const Sibling& a, const Sibling& b) {
        return a.hlc != b.hlc ? a.hlc < b.hlc : a.dot < b.dot;
      });
  return it == siblings.end() ? nullptr : &*it;
}

bool IsCompacted(const Row& row) {
  return row.version.counters.contains(FloorOrigin()) || row.version.counters.contains(FactsOrigin());
}

Dot DotFor(const Row& row, const Dot& next, const Hlc& hlc) {
  const auto& counters = row.version.counters;
  const auto own = counters.find(next.origin);
  if (own == counters.end() ? counters.size() < kPlainOriginsMax : own->second < kFirstTimed) {
    return next;
  }
  // Above all that the row has, also if the clock is behind: the floor must never cover a write that has seen it.
  uint64_t counter = TimedCounter(hlc);
  for (const auto& [origin, seen] : counters) {
    counter = std::max(counter, seen + 1);
  }
  return {next.origin, counter};
}

Row Merge(const Row& a, const Row& b) {
  Row out;
  // Both lists are sorted by dot, so one pass is enough. It keeps a sibling that both sides have, or that the other
  // side has never seen.
  auto x = a.siblings.begin();
  auto y = b.siblings.begin();
  while (x != a.siblings.end() || y != b.siblings.end()) {
    if (y == b.siblings.end() || (x != a.siblings.end() && x->dot < y->dot)) {
      if (!b.version.Covers(x->dot)) {
        out.siblings.push_back(*x);
      }
      ++x;
    } else if (x == a.siblings.end() || y->dot < x->dot) {
      if (!a.version.Covers(y->dot)) {
        out.siblings.push_back(*y);
      }
      ++y;
    } else {
      out.siblings.push_back(*x);
      ++x;
      ++y;
    }
  }
  out.version = a.version;
  out.version.Join(b.version);
  DropBelowFloor(out);
  out.facts = a.facts;
  out.facts.Join(b.facts);
  return out;
}

Row WriteRow(const Row& row, const Dot& dot, const Hlc& hlc, const Write& write) {
  Row out = row;
  const bool timed = dot.counter >= kFirstTimed;
  out.version.Add(timed && !write.spec.has_value() ? Dot{FactsOrigin(), dot.counter} : dot);
  if (write.spec.has_value()) {
    out.siblings = {Sibling{dot, *write.spec, hlc, write.deleted}};
    if (timed) {  // so a sibling above the floor always remains
      RaiseFloor(out.version, hlc);
      DropBelowFloor(out);
    }
  }
  out.facts.Join(write.facts);
  if (!write.facts.undone.empty()) {
    RaiseFloor(out.facts.undone, hlc);
    DropBelowFloor(out.facts);
  }
  return out;
}

}  // namespace aurora::replication
