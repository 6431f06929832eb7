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
    return ResourceExhausted("too many members to share a limit");
  }
  Advance(now);
  std::vector<Member> members;
  for (const NodeId node : others) {
    const Member* known = Find(node);
    members.push_back(known != nullptr ? *known : Member{.node = node, .counts_us = counted_, .shares = !has_members_});
    members.back().adopted = false;
  }
  for (const Member& member : members_) {
    if (std::find(others.begin(), others.end(), member.node) != others.end()) {
      continue;
    }
    if (member.adopted) {
      members.push_back(member);
    } else {
      Forget(member);
    }
  }
  members_ = std::move(members);
  has_members_ = true;
  for (Member& member : members_) {
    // Those that are cut off go on with the number of nodes that they knew.
    if (!member.lost) {
      const int64_t with_it = sharing() + (member.shares ? 0 : 1);
      member.nodes = member.contact == Instant() && !member.confirmed_share ? with_it : std::min(member.nodes, with_it);
    }
  }
  SetAside();
  Release();
  CheckReady();
  TellIfDue(out);
  return absl::OkStatus();
}

void Keeper::Resign(const Moment& now) {
  Advance(now);
  for (const Member& member : members_) {
    ForgetRunning(member, UINT64_MAX);
  }
  members_.clear();
  has_members_ = false;
  ready_ = false;
  SetAside();
  Release();
}

// A member is removed. The others are told, as they may have adopted it.
void Keeper::Forget(const Member& member) {
  if (member.met && !member.folds) {
    fold_from_ = at_ + kFoldAge;  // version 0.2 does not renew its cells, and it may be back after its upgrade
  }
  ForgetRunning(member, UINT64_MAX);
  Share(member);
  ended_.push_back(
      {.limit = kMemberEntry, .slot = kMemberRemoved, .owner = member.node, .version = kMemberEntryVersion});
}

int64_t Keeper::nodes() const {
  return 1 + std::count_if(members_.begin(), members_.end(), [](const Member& m) { return !m.Ignored(); });
}

int64_t Keeper::sharing() const {
  return 1 + std::count_if(members_.begin(), members_.end(), [](const Member& m) { return m.HasShare(); });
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
    member->lost_at = std::min(member->lost_at, at_);
    ended_.push_back(EntryOf(*member));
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
    member->lost_at = Instant::Never();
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
        MarkChanged(active.limit, cell);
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
    member->lost_at = Instant::Never();
    member->nodes = CommonNodes();
  }
}

// While a newcomer is not known everywhere, those who do not know it take larger parts if they are cut off.
int64_t Keeper::CommonNodes() const {
  int64_t common = sharing();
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

// The shares of the lost members together; more than all if one of them keeps nothing for this node.
uint64_t Keeper::LostPpm() const {
  const bool parted =
      std::any_of(members_.begin(), members_.end(), [](const Member& m) { return m.lost && m.HasShare(); });
  uint64_t ppm = 0;
  for (const Member& member : members_) {
    // In a partition both sides could claim the part of a member that is down.
    if (member.HasShare() && (member.lost || (parted && member.down))) {
      ppm += member.counts_us ? kAllPpm / static_cast<uint64_t>(member.nodes) : kAllPpm;
    }
  }
  return ppm;
}

// Frees the shares of members that have been lost for keep_lost. A dead node cannot be told from one that is cut off,
// so under fail_closed only the larger side does.
void Keeper::Expire(bool larger) {
  aside_until_ = Instant::Never();
  if (rules_.keep_lost == Duration::Max() || (rules_.policy == Policy::kFailClosed && !larger)) {
    return;
  }
  for (Member& member : members_) {
    if (member.lost && member.HasShare()) {
      const Instant until = member.lost_at + rules_.keep_lost;
      member.expired = at_ >= until;
      aside_until_ = member.expired ? aside_until_ : std::min(aside_until_, until);
    }
  }
}

// Call it after every change of a member.
void Keeper::SetAside() {
  const auto is_larger = [this](uint64_t ppm) { return 2 * ppm + members_.size() < kAllPpm; };  // parts round down
  Expire(is_larger(LostPpm()));
  Reweigh();
  const uint64_t lost_ppm = LostPpm();
  Instant since = at_;  // the last contact with the member that was cut off first
  Instant known = at_;  // what was spent until then, all of them know
  for (const Member& member : members_) {
    if (lost_ppm > 0 && member.HasShare() && (member.lost || member.down)) {
      since = std::min(since, member.contact);
      known = std::min(known, member.knew_at - kSpread);
    }
  }
  const auto lost = static_cast<uint32_t>(std::min<uint64_t>(lost_ppm, kAllPpm));
  const bool larger = is_larger(lost_ppm);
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
      word.Show(Idle(max, ppm[w]), max - Idle(max, ppm[w]));
    }
  }
  aside_ppm_ = ppm;
  aside_known_ = known_tick;
  PublishAll();
}

// While a member is silent, the last era before its silence stays the last one.
void Keeper::BeginEra() {
  const bool all_heard = std::all_of(members_.begin(), members_.end(), [&](const Member& member) {
    return member.down || member.Ignored() || (!member.lost && at_ - member.contact < kSilent);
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
  was_ready_ = true;
  ready_at_ = at_;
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
