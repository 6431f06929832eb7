// Keeper: the members, who of them is waited for, and what is kept for those that are cut off.
#include <algorithm>

#include "dataplane/limits/ledger/calendar.h"
#include "dataplane/limits/ledger/keeper.h"
#include "dataplane/limits/ledger/keeper_times.h"
#include "shared/base/status.h"

namespace aurora::quota {
namespace {

constexpr uint32_t kAllPpm = 1'000'000;

}  // namespace

Keeper::Member* Keeper::Find(NodeId node) {
  const auto found = std::find_if(members_.begin(), members_.end(), [&](const Member& m) { return m.node == node; });
  return found == members_.end() ? nullptr : &*found;
}

absl::Status Keeper::SetMembers(const Moment& now, std::span<const NodeId> others, Outbox& out) {
  if (others.size() >= kMembersMax) {
    return ResourceExhausted("more members than can share a limit");
  }
  Advance(now);
  std::vector<Member> members;
  for (const NodeId node : others) {
    const Member* known = Find(node);
    members.push_back(known != nullptr ? *known : Member{.node = node, .counts_us = counted_});
  }
  for (const Member& member : members_) {
    if (std::find(others.begin(), others.end(), member.node) == others.end()) {
      ForgetRunning(member, UINT64_MAX);
      Share(member);
    }
  }
  members_ = std::move(members);
  has_members_ = true;
  for (Member& member : members_) {
    // Those that are cut off go on with the number of nodes that they knew.
    if (!member.lost) {
      member.nodes = member.contact == Instant() ? nodes() : std::min(member.nodes, nodes());
    }
  }
  Reweigh();
  SetAside();
  Release();
  CheckReady();
  TellIfDue(out);
  return absl::OkStatus();
}

void Keeper::Connected(const Moment& now, NodeId node, Outbox& out) {
  Advance(now);
  if (Member* member = Find(node)) {
    member->linked = false;
    member->tabled = false;
    SendTable(*member, out);
  }
}

void Keeper::Disconnected(NodeId node) {
  if (Member* member = Find(node)) {
    member->linked = false;
    member->tabled = false;
  }
}

void Keeper::Failed(const Moment& now, NodeId node, Outbox& out) {
  Advance(now);
  Member* member = Find(node);
  if (member != nullptr && !member->lost) {
    member->lost = true;
    member->down = false;
    member->linked = false;
    GoOnWithout(*member);
  }
  TellIfDue(out);
}

void Keeper::Down(const Moment& now, NodeId node, Outbox& out) {
  Advance(now);
  Member* member = Find(node);
  if (member != nullptr && !member->down) {
    member->down = true;
    member->lost = false;
    GoOnWithout(*member);
  }
  TellIfDue(out);
}

// A member has just become lost or down.
void Keeper::GoOnWithout(Member& member) {
  member.tabled = false;
  ForgetRunning(member, UINT64_MAX);
  Share(member);
  SetAside();
  Release();
  CheckReady();
}

void Keeper::SetRules(const Moment& now, const Rules& rules) {
  Advance(now);
  rules_ = rules;
  Reweigh();
  SetAside();
}

// Tells everybody what this node knows of a member's spending: not all have heard its last frames.
void Keeper::Share(const Member& member) {
  for (const Active& active : active_) {
    const Place& place = places_[active.limit];
    const Window window = WindowOf(place.id);
    const uint64_t owner = IsCalendar(window) ? member.node : member.life;
    for (Cell& cell : place.book->cells()) {
      if (cell.owner == owner && window != Window::kRunning) {
        cell.changed = 1;
        if (!place.book->dirty) {
          place.book->dirty = true;
          dirty_.push_back(active.limit);
        }
      }
    }
  }
  PlanNow();
}

// Concurrency is about now: what ran there has ended or is beyond reach. Cells that a frame from `before` on said stay.
void Keeper::ForgetRunning(const Member& member, uint64_t before) {
  for (const Active& active : active_) {
    const Place& place = places_[active.limit];
    if (WindowOf(place.id) == Window::kRunning) {
      place.book->Expire([&](const Cell& cell) { return cell.owner == member.life && cell.version < before; });
      Publish(active.limit);
    }
  }
}

void Keeper::Reweigh() {
  const int64_t burst = std::max<int64_t>(rules_.burst, 1);
  const int64_t weight = rules_.one_admits ? 1 : (nodes() + burst - 1) / burst;
  if (weight != weight_) {
    Gather();  // what was taken with the old weight
    words_.weight.store(weight);
    weight_ = weight;
    PublishAll();
  }
}

// After a partition, links come back one by one. Members of the other side stay set aside until this node has the
// tables of all that they hear. Otherwise two nodes that do not hear each other yet could both use the same units.
void Keeper::TakeBackMembers() {
  std::vector<Member*> back;
  for (Member& member : members_) {
    const bool all = std::none_of(member.hears.begin(), member.hears.end(), [&](NodeId node) {
      const Member* other = Find(node);
      return node != node_ && (other == nullptr || (!other->tabled && !other->down));
    });
    if (member.lost && member.tabled && (all || at_ - member.back_at >= kSideBack)) {
      back.push_back(&member);
    }
  }
  for (Member* member : back) {
    member->lost = false;
    member->nodes = CommonNodes();
  }
}

// While a newcomer is not known everywhere, those who do not know it take larger parts if they are cut off.
int64_t Keeper::CommonNodes() const {
  int64_t common = nodes();
  for (const Member& member : members_) {
    common = member.lost || member.down ? common : std::min(common, member.knows);
  }
  return common;
}

// What each window sets aside for members that hold `lost` parts per million and are cut off `since`.
std::array<uint32_t, kWindows> Keeper::PartsAside(uint32_t lost, bool larger, Instant since) const {
  std::array<uint32_t, kWindows> ppm{};
  for (size_t w = 0; w < kWindows && lost > 0 && !rules_.one_admits; ++w) {
    if (rules_.policy == Policy::kFairShare) {
      ppm[w] = lost;
    } else if (rules_.policy == Policy::kFailClosed) {
      const auto window = Window(w);
      const int64_t age = window == Window::kMinute ? kMinuteMs / 1000 : unix_ - PeriodStart(window, period_[w]);
      const bool began_before =
          window == Window::kRunning || at_ - Duration::Seconds(age) < std::max(since, minority_at_) + kNoticed;
      ppm[w] = !larger ? kAllPpm : began_before ? lost : 0;
    }
  }
  return ppm;
}

void Keeper::SetAside() {
  uint64_t lost_ppm = 0;
  Instant since = at_;  // the last contact with the member that was cut off first
  Instant known = at_;  // what was spent until then, all of them know
  const bool parted = std::any_of(members_.begin(), members_.end(), [](const Member& m) { return m.lost; });
  for (const Member& member : members_) {
    // In a partition both sides could claim the part of a member that is down.
    if (member.lost || (parted && member.down)) {
      lost_ppm += member.counts_us ? kAllPpm / static_cast<uint64_t>(member.nodes) : kAllPpm;
      since = std::min(since, member.contact);
      known = std::min(known, member.knew_at - kSpread);
    }
  }
  const auto lost = static_cast<uint32_t>(std::min<uint64_t>(lost_ppm, kAllPpm));
  const bool larger = 2 * lost_ppm + members_.size() < kAllPpm;  // each part was rounded down
  minority_at_ = larger ? minority_at_ : at_;
  const std::array<uint32_t, kWindows> ppm = PartsAside(lost, larger, since);
  const int64_t known_tick = (known - start_).millis() / kTickMs;  // may lie before this life
  if (ppm == aside_ppm_ && (known_tick == aside_known_ || lost_ppm == 0)) {
    return;
  }
  for (Index i = 0; i < places_.size(); ++i) {
    const size_t w = size_t(WindowOf(places_[i].id));
    if (places_[i].used && places_[i].book == nullptr && ppm[w] != aside_ppm_[w]) {
      Word& word = words_[i];
      const int64_t max = word.max.load();
      word.free.fetch_add(Idle(max, ppm[w]) - Idle(max, aside_ppm_[w]));
      word.left.store(Idle(max, ppm[w]));
    }
  }
  aside_ppm_ = ppm;
  aside_known_ = known_tick;
  words_.aside_ppm.store(*std::max_element(ppm.begin(), ppm.end()));
  PublishAll();
}

// While a member is silent, the last era before its silence stays the last one.
void Keeper::BeginEra() {
  const bool all_heard = std::all_of(members_.begin(), members_.end(), [&](const Member& member) {
    return member.down || (!member.lost && at_ - member.contact < kSilent);
  });
  if (all_heard && at_ - era_at_ >= kEra) {
    ++era_;
    era_at_ = at_;
  }
}

// A node admits when it has the table of every member that it reaches, and each of them has confirmed a frame of it: by
// then it counts this node as one that admits.
void Keeper::CheckReady() {
  if (ready_ || !has_members_) {
    return;
  }
  ready_ = std::all_of(members_.begin(), members_.end(), [&](const Member& member) {
    return member.down || member.lost || (member.met && member.acked > first_number_);
  });
  if (!ready_) {
    return;
  }
  for (const Active& active : active_) {
    TellEarlier(active.limit);
  }
}

// What earlier lives of this node spent in the period is part of what this one tells.
void Keeper::TellEarlier(Index limit) {
  const Window window = WindowOf(places_[limit].id);
  const uint32_t period = period_[size_t(window)];
  Book& book = *places_[limit].book;
  if (IsCalendar(window) && book.Earlier(period) > 0) {
    Cell* own = book.Find(node_, period);
    own = own == nullptr ? &book.Add(node_, period, 0) : own;
    Change(limit, *own, own->units);
  }
}

void Keeper::Release() {
  uint64_t least = number_;
  for (const Member& member : members_) {
    least = WaitsFor(member) ? std::min(least, member.acked) : least;
  }
  if (least == least_) {
    return;
  }
  least_ = least;
  std::erase_if(in_flight_, [&](Index limit) {
    Book& book = *places_[limit].book;
    book.Confirmed(least, 0);
    Publish(limit);
    book.in_flight = book.Waiting();
    return !book.in_flight;
  });
}

}  // namespace aurora::quota
