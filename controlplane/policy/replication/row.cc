#include "controlplane/policy/replication/row.h"

#include <algorithm>
#include <functional>

namespace aurora::replication {
namespace {

constexpr uint64_t kFirstTimed = uint64_t{1} << 62;

// The floor is the entry of an origin that no node has. Version 0.2 passes it on like any other.
Origin FloorOrigin() {
  return {"floor", 0};
}

// Every timed write up to the floor counts as replaced, so its sibling and its entry are not needed.
void DropBelowFloor(Row& row) {
  const auto found = row.version.counters.find(FloorOrigin());
  if (found == row.version.counters.end()) {
    return;
  }
  const auto below = [floor = found->second](uint64_t counter) { return counter >= kFirstTimed && counter <= floor; };
  std::erase_if(row.siblings, [&](const Sibling& sibling) { return below(sibling.dot.counter); });
  std::erase_if(row.version.counters, [&](const auto& entry) { return &entry != &*found && below(entry.second); });
}

uint64_t TimedCounter(const Hlc& hlc) {
  return kFirstTimed | (hlc.unix_ms << 16) | hlc.counter;
}

void RaiseFloor(Row& row, const Hlc& now) {
  const uint64_t floor_max = TimedCounter({now.unix_ms - std::min(now.unix_ms, kFloorAgeMinMs), 0});
  std::vector<uint64_t> timed;
  for (const auto& [origin, counter] : row.version.counters) {
    if (counter >= kFirstTimed) {
      timed.push_back(counter);  // an earlier floor is the lowest of them
    }
  }
  std::sort(timed.begin(), timed.end(), std::greater());
  for (size_t i = kTimedOriginsMax; i < timed.size(); ++i) {
    if (timed[i] <= floor_max) {
      row.version.Add({FloorOrigin(), timed[i]});
      DropBelowFloor(row);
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
}

// ---- Row ----

const Sibling* Row::Newest() const {
  const auto it =
      std::max_element(siblings.begin(), siblings.end(), [](const Sibling& a, const Sibling& b) {
        return a.hlc != b.hlc ? a.hlc < b.hlc : a.dot < b.dot;
      });
  return it == siblings.end() ? nullptr : &*it;
}

bool HasFloor(const Row& row) {
  return row.version.counters.contains(FloorOrigin());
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
  out.version.Add(dot);
  if (write.spec.has_value()) {
    out.siblings = {Sibling{dot, *write.spec, hlc, write.deleted}};
    if (dot.counter >= kFirstTimed) {  // so a sibling above the floor always remains
      RaiseFloor(out, hlc);
    }
  }
  out.facts.Join(write.facts);
  return out;
}

}  // namespace aurora::replication
