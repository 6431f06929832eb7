// Keeper: changes of the members, who of them is waited for, and what is kept for those that are cut off.
#include <algorithm>
#include <utility>

#include "dataplane/limits/ledger/aside.h"
#include "dataplane/limits/ledger/calendar.h"
#include "dataplane/limits/ledger/keeper.h"
#include "dataplane/limits/ledger/keeper_times.h"
#include "shared/base/status.h"

namespace aurora::quota {
namespace {

// How often an unconfirmed unit counts.
int64_t WeightOf(const Rules& rules, int64_t nodes) {
  const int64_t burst = std::max<int64_t>(rules.burst, 1);
  return rules.one_admits ? 1 : (nodes + burst - 1) / burst;
}

}  // namespace

absl::Status Keeper::SetMembers(const Moment& now, std::span<const NodeId> others, Outbox& out) {
  if (others.size() >= kMembersMax) {
    return ResourceExhausted("too many members to share a limit");
  }
  Advance(now);
  std::vector<Member> members;
  for (const NodeId node : others) {
    const Member* known = members_.Find(node);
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
  members_.Replace(std::move(members));
  has_members_ = true;
  for (Member& member : members_) {
    // Those that are cut off go on with the number of nodes that they knew.
    if (!member.lost) {
      const int64_t with_it = members_.sharing() + (member.shares ? 0 : 1);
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
    books_.ForgetRunning(member.life, UINT64_MAX);
  }
  members_.Replace({});
  has_members_ = false;
  members_.SetReady(false);
  SetAside();
  Release();
}

void Keeper::TakeOver(const Moment& now, Duration absence) {
  Advance(now);
  for (Member& member : members_) {
    member.counts_us = true;
    if (member.lost && member.contact == Instant()) {
      member.lost_at = std::min(member.lost_at, time_.at - absence);
      ended_.push_back(members_.EntryFor(member));
    }
  }
  time_.era += 2;  // the lost members knew the totals that have just arrived, so their shares are parts of the rest
  SetAside();
  for (const Index limit : books_.active()) {
    books_.Publish(limit);
  }
}

// A member is removed. The others are told, as they may have adopted it.
void Keeper::Forget(const Member& member) {
  books_.ForgetRunning(member.life, UINT64_MAX);
  Share(member);
  ended_.push_back(
      {.limit = kMemberEntry, .slot = kMemberRemoved, .owner = member.node, .version = kMemberEntryVersion});
}

void Keeper::Connected(const Moment& now, NodeId node, Outbox& out) {
  Advance(now);
  if (Member* member = members_.Find(node)) {
    member->linked = false;
    member->tabled = false;
    member->silence = {};
    SendTable(*member, out);
  }
}

void Keeper::Disconnected(NodeId node) {
  if (Member* member = members_.Find(node)) {
    member->linked = member->probed = false;
    member->tabled = false;
  }
}

void Keeper::Failed(const Moment& now, NodeId node, Outbox& out) {
  Advance(now);
  Member* member = members_.Find(node);
  if (member != nullptr && !member->lost) {
    member->lost = true;
    const bool was_down = std::exchange(member->down, false);
    member->linked = false;
    // Gossip takes up to a minute to give up on a node if few others are left to confirm the suspicion.
    const Instant noticed = member->contact == Instant() || was_down ? time_.at : member->contact + kNoticed;
    member->lost_at = std::min({member->lost_at, time_.at, noticed});
    ended_.push_back(members_.EntryFor(*member));
    GoOnWithout(*member);
  }
  TellIfDue(out);
}

void Keeper::Down(const Moment& now, NodeId node, Outbox& out) {
  Advance(now);
  Member* member = members_.Find(node);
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
  books_.ForgetRunning(member.life, UINT64_MAX);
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
  for (const Index limit : books_.active()) {
    const Place& place = books_[limit];
    const Window window = WindowOf(place.id);
    const uint64_t owner = IsCalendar(window) ? member.node : member.life;
    for (Cell& cell : place.book->cells()) {
      if (cell.owner == owner && window != Window::kRunning) {
        books_.MarkChanged(limit, cell);
      }
    }
  }
  schedule_.PlanNow();
}

// What each window sets aside for members that are cut off `since`.
std::array<uint32_t, kWindows> Keeper::PartsAside(const Loss& loss, Instant since) const {
  std::array<uint32_t, kWindows> ppm{};
  for (size_t w = 0; w < kWindows && loss.ppm > 0; ++w) {
    const auto window = Window(w);
    const int64_t age =
        window == Window::kMinute ? kMinuteMs / 1000 : time_.unix_s - PeriodStart(window, time_.utc_periods[w].number);
    const bool began_before =
        window == Window::kRunning || time_.at - Duration::Seconds(age) < std::max(since, minority_at_) + kNoticed;
    ppm[w] = PartAside(rules_, loss, began_before);
  }
  return ppm;
}

Loss Keeper::PresentLoss() const {
  return {.ppm = members_.LostPpm(), .members = members_.size(), .sharing = members_.sharing()};
}

// Frees the shares of members that have been lost for keep_lost.
void Keeper::Expire() {
  aside_until_ = Instant::Never();
  if (SharesAreKeptFor(rules_, PresentLoss()) == Duration::Max()) {
    return;
  }
  for (Member& member : members_) {
    if (member.lost && member.HasShare()) {
      const Instant until = member.lost_at + rules_.keep_lost;
      member.expired = time_.at >= until;
      aside_until_ = member.expired ? aside_until_ : std::min(aside_until_, until);
    }
  }
}

// Call it after every change of a member.
void Keeper::SetAside() {
  Expire();
  books_.SetWeight(WeightOf(rules_, members_.nodes()));
  const Loss loss = PresentLoss();
  Instant since = time_.at;  // the last contact with the member that was cut off first
  Instant known = time_.at;  // what was spent until then, all of them know
  for (const Member& member : members_) {
    if (loss.ppm > 0 && member.HasShare() && (member.lost || member.down)) {
      since = std::min(since, member.contact);
      known = std::min(known, member.knew_at - kSpread);
    }
  }
  minority_at_ = loss.LeavesLargerSide() ? minority_at_ : time_.at;
  const std::array<uint32_t, kWindows> ppm = PartsAside(loss, since);
  const int64_t known_tick = (known - time_.start).millis() / kTickMs;  // may lie before this life
  if (ppm == books_.aside_ppm() && (known_tick == books_.aside_known() || loss.ppm == 0)) {
    return;
  }
  books_.SetPartsAside(ppm, known_tick);
}

// While a member is silent, the last era before its silence stays the last one.
void Keeper::BeginEra() {
  const bool all_heard = std::all_of(members_.begin(), members_.end(), [&](const Member& member) {
    return member.down || member.Ignored() || (!member.lost && time_.at - member.contact < kSilent);
  });
  if (all_heard && time_.at - era_at_ >= kEra) {
    ++time_.era;
    era_at_ = time_.at;
  }
}

// A node admits when it has the table of every member that it reaches, and each of them has confirmed a frame of it: by
// then it counts this node as one that admits.
void Keeper::CheckReady() {
  if (members_.ready() || !has_members_) {
    return;
  }
  const bool ready = std::all_of(members_.begin(), members_.end(), [&](const Member& member) {
    return member.down || member.lost || (member.met && member.acked > first_number_);
  });
  if (!ready) {
    return;
  }
  members_.SetReady(true);
  was_ready_ = true;
  for (const Index limit : books_.active()) {
    books_.TellEarlier(limit);
  }
}

void Keeper::Release() {
  uint64_t least = number_;
  for (const Member& member : members_) {
    least = members_.WaitsFor(member) ? std::min(least, member.acked) : least;
  }
  if (least == least_) {
    return;
  }
  least_ = least;
  std::erase_if(in_flight_, [&](Index limit) {
    Book& book = *books_[limit].book;
    book.Confirmed(least, 0);
    books_.Publish(limit);
    book.in_flight = book.Waiting();
    return !book.in_flight;
  });
}

}  // namespace aurora::quota
