#include "dataplane/limits/remote/share.h"

#include <algorithm>

#include "dataplane/limits/ledger/calendar.h"
#include "dataplane/limits/ledger/keeper_times.h"

namespace aurora::remote {
namespace {

using quota::Window;
using quota::WindowOf;

constexpr Duration kMinute = Duration::Millis(quota::kMinuteMs);
constexpr Duration kSlot = Duration::Millis(quota::kSlotMs);
constexpr Duration kRunningRetry = Duration::Seconds(1);
// A leaf that is promoted beside running hubs has none of them for less than this.
constexpr Duration kRoleChange = Duration::Seconds(5);

// Never quota::kEarlier or quota::kFolded.
quota::NodeId NewOwner(Rng& rng) {
  return rng.Next() | 1;
}

}  // namespace

Share::Share(quota::Keeper& keeper, quota::Words& words, const quota::Rules& rules, uint64_t seed,
             const StoredShare& stored)
    : keeper_(keeper),
      words_(words),
      rules_(rules),
      rng_(seed),
      nodes_(stored.nodes),
      owner_(stored.owner != 0 ? stored.owner : NewOwner(rng_)),
      last_version_(stored.last_version) {
  for (const quota::Total& row : stored.rows) {
    amounts_[row.limit] = {.period = row.period, .units = row.units, .version = row.version, .since = {}};
  }
}

void Share::Advance(const quota::Moment& now) {
  now_ = now;
  if (now.at < sweep_at_) {
    return;
  }
  sweep_at_ = now.at + kMinute;
  std::erase_if(minutes_, [&](const auto& each) {
    return each.second.slots.empty() || each.second.slots.back().first + kMinute <= now.at;
  });
  const size_t ended = std::erase_if(amounts_, [&](const auto& each) {
    return each.second.period + 1 < quota::PeriodAt(quota::ScheduleOf(each.first), now.unix_seconds);
  });
  cleared_ = cleared_ || ended > 0;
}

void Share::SetCensus(const Census& census) {
  if (census.live_nodes > census_.live_nodes && CutOffFor() >= rules_.keep_lost) {
    fewer_nodes_ = Divisor();
    fewer_until_ = now_.at < fewer_until_ ? fewer_until_ : now_.at + kMinute;
  }
  census_ = census;
  census_.live_nodes = std::max<int64_t>(census.live_nodes, 1);  // it is a divisor
}

void Share::SetCutOff(bool cut_off) {
  cut_off_at_ = cut_off ? std::min(cut_off_at_, now_.at) : Instant::Never();
  fewer_until_ = cut_off ? fewer_until_ : Instant();
}

bool Share::usable() const {
  return has_totals() && !fails_closed();
}

int64_t Share::Divisor() const {
  if (CutOffFor() < rules_.keep_lost) {
    return std::max(nodes_, census_.live_nodes);
  }
  return now_.at < fewer_until_ ? std::min(fewer_nodes_, census_.live_nodes) : census_.live_nodes;
}

std::optional<int64_t> Share::MaxOf(const Part& part) const {
  if (const std::optional<quota::Index> named = keeper_.PlaceOfNamed(part.limit); named.has_value()) {
    return words_[*named].max.load();
  }
  return part.max == 0 ? std::nullopt : std::optional(part.max);
}

void Share::Expire(Minute& minute) const {
  for (; !minute.slots.empty() && minute.slots.front().first + kMinute <= now_.at; minute.slots.pop_front()) {
    minute.units -= minute.slots.front().second;
  }
}

Share::Use Share::UseOf(quota::LimitId limit, int64_t max) {
  if (WindowOf(limit) == Window::kRunning) {
    const auto running = running_.find(limit);
    return {max, running == running_.end() ? 0 : running->second};
  }
  if (WindowOf(limit) == Window::kMinute) {
    Minute& minute = minutes_[limit];
    Expire(minute);
    return {max, minute.units};
  }
  quota::PeriodTotal spent = keeper_.SpentByOthers(now_, limit, owner_);
  if (const auto told = exhausted_.find(limit); told != exhausted_.end() && told->second.spent.period == spent.period) {
    spent.units = std::max(spent.units, told->second.spent.units);
  }
  const auto amount = amounts_.find(limit);
  const bool current = amount != amounts_.end() && amount->second.period == spent.period;
  return {std::max<int64_t>(max - spent.units, 0), current ? amount->second.units : 0};
}

int64_t Share::Free(const Part& part) {
  const Use use = UseOf(part.limit, MaxOf(part).value_or(0));
  return use.free - use.own;
}

Grant Share::Admit(std::span<const Part> parts, Hold& hold) {
  Grant grant{.kind = Grant::Kind::kAdmitted};
  for (size_t i = 0; i < parts.size(); ++i) {
    const Part& part = parts[i];
    const Use use = UseOf(part.limit, MaxOf(part).value_or(quota::kUnitsMax));
    const int64_t share = use.free / Divisor();
    const int64_t needed = part.range.least > 0 ? part.range.least : part.units;
    const auto running = estimates_.find(part.limit);
    const bool exhausted = use.own - (running == estimates_.end() ? 0 : running->second) + needed > use.free;
    const bool fits = !exhausted && (use.own == 0 || use.own + needed <= share);
    if (!fits && part.units > 0 && rules_.policy != quota::Policy::kFailOpen && grant.kind == Grant::Kind::kAdmitted) {
      grant.kind = exhausted ? Grant::Kind::kExhausted : Grant::Kind::kSetAside;
      grant.position = i;
      grant.retry_after = RetryAfter(part, std::min(use.own, use.own + part.units - share), exhausted);
    }
    // Clients pace themselves by what is left of a minute. Alerts need what is left of a whole budget.
    grant.left.push_back((quota::IsCalendar(WindowOf(part.limit)) ? use.free : share) - use.own);
  }
  const bool admitted = grant.kind == Grant::Kind::kAdmitted;
  hold = {.at = now_.at, .units = {}};
  for (size_t i = 0; i < parts.size(); ++i) {
    hold.units.push_back(admitted ? parts[i].units : 0);
    Book(parts[i].limit, hold.units[i]);
    hold.estimates.push_back(parts[i].range.least > 0 ? hold.units[i] : 0);
    if (hold.estimates[i] > 0) {
      estimates_[parts[i].limit] += hold.estimates[i];
    }
    grant.left[i] = std::max<int64_t>(grant.left[i] - hold.units[i], 0);
  }
  return grant;
}

// A hub may be back at any moment, so only a spent period is worth a long wait.
Duration Share::RetryAfter(const Part& part, int64_t missing, bool exhausted) {
  const Window window = WindowOf(part.limit);
  if (window == Window::kRunning) {
    return kRunningRetry;
  }
  if (window == Window::kMinute) {
    for (const auto& [end, units] : minutes_[part.limit].slots) {
      if (missing -= units; missing <= 0) {
        return std::min(end + kMinute - now_.at, quota::kAsideRetry);
      }
    }
    return quota::kAsideRetry;
  }
  const quota::Schedule schedule = quota::ScheduleOf(part.limit);
  const int64_t next = quota::PeriodStart(schedule, quota::PeriodAt(schedule, now_.unix_seconds) + 1);
  const Duration rest = Duration::Seconds(next - now_.unix_seconds);
  return exhausted ? rest : std::min(rest, quota::kAsideRetry);
}

Share::Hold Share::Adopt(std::span<const Part> parts) {
  Hold hold{.at = now_.at, .units = {}};
  for (const Part& part : parts) {
    hold.units.push_back(WindowOf(part.limit) == Window::kRunning ? part.units : 0);
    Book(part.limit, hold.units.back());
  }
  return hold;
}

void Share::Settle(std::span<Part> parts, Hold& hold) {
  for (size_t i = 0; i < parts.size(); ++i) {
    Part& part = parts[i];
    if (WindowOf(part.limit) == Window::kRunning) {
      continue;
    }
    Book(part.limit, part.units - part.counted);
    part.counted = std::max(part.counted, part.units);
    if (const int64_t less = std::min(part.counted - part.units, hold.units[i]); less > 0) {
      hold.units[i] -= less;
      part.counted -= Refund(part.limit, less, hold.at);
    }
  }
}

void Share::Release(std::span<const Part> parts, const Hold& hold) {
  for (size_t i = 0; i < parts.size(); ++i) {
    const auto running = running_.find(parts[i].limit);
    if (running != running_.end() && (running->second -= hold.units[i]) <= 0) {
      running_.erase(running);
    }
    if (i < hold.estimates.size() && hold.estimates[i] > 0 && (estimates_[parts[i].limit] -= hold.estimates[i]) <= 0) {
      estimates_.erase(parts[i].limit);
    }
  }
}

// The caller changes the amount.
Share::Amount& Share::AmountOf(quota::LimitId limit) {
  const uint32_t period = keeper_.SpentByOthers(now_, limit, owner_).period;
  Amount& amount = amounts_[limit];
  if (amount.period != period) {
    amount = {.period = period, .since = now_.at};
  }
  amount.version = 0;
  changed_.insert(limit);
  unsaved_ = true;
  return amount;
}

void Share::Book(quota::LimitId limit, int64_t units) {
  if (units <= 0) {
    return;
  }
  if (WindowOf(limit) == Window::kRunning) {
    running_[limit] += units;
  } else if (WindowOf(limit) == Window::kMinute) {
    Minute& minute = minutes_[limit];
    Expire(minute);
    if (minute.slots.empty() || minute.slots.back().first <= now_.at) {
      minute.slots.emplace_back(now_.at + kSlot, 0);
    }
    minute.slots.back().second += units;
    minute.units += units;
  } else {
    Amount& amount = AmountOf(limit);
    amount.units = std::min(amount.units + units, quota::kUnitsMax);
  }
}

// Nothing goes back to a slot or period that has ended, or to an amount that a hub has confirmed. Returns what has
// gone back.
int64_t Share::Refund(quota::LimitId limit, int64_t units, Instant booked_at) {
  if (const auto minute = minutes_.find(limit); minute != minutes_.end()) {
    for (auto& [end, booked] : minute->second.slots) {
      if (end - kSlot <= booked_at && booked_at < end) {
        booked -= units;
        minute->second.units -= units;
        return units;
      }
    }
  } else if (amounts_.contains(limit)) {
    Amount& amount = AmountOf(limit);
    const int64_t refund = amount.since <= booked_at ? std::min(units, amount.units) : 0;
    amount.units -= refund;
    return refund;
  }
  return 0;
}

void Share::OnExhausted(const Part& part, int64_t left) {
  if (const std::optional<int64_t> max = MaxOf(part); max.has_value() && quota::IsCalendar(WindowOf(part.limit))) {
    exhausted_[part.limit] = {{keeper_.SpentByOthers(now_, part.limit, owner_).period, *max - left}, now_.at};
  }
}

void Share::OnTotals(Instant as_of) {
  std::erase_if(exhausted_, [&](const auto& each) { return each.second.at + quota::kSpread < as_of; });
  SetNodes(std::max<int64_t>(census_.live_nodes, 2));  // this leaf and its hub, whatever gossip says
}

void Share::Disable() {
  SetNodes(0);
}

void Share::HandOver() {
  Report();
  if (nodes_ > 0 && (keeper_.counts().heard == 0 || CutOffFor() > kRoleChange)) {
    keeper_.TakeOver(now_, CutOffFor());
  }
  Confirm();
  Disable();
}

void Share::SetNodes(int64_t nodes) {
  unsaved_ = std::exchange(nodes_, nodes) != nodes || unsaved_;
}

// The version is the time of the report, because a hub ignores versions below the floor of its folded cell.
bool Share::Report() {
  const uint64_t version = std::max(last_version_ + 1, static_cast<uint64_t>(now_.unix_seconds) * 1000);
  std::vector<quota::Total> rows;
  bool any = false;
  for (auto& [limit, amount] : amounts_) {
    if (amount.version == 0) {
      amount.version = last_version_ = version;
      changed_.insert(limit);
      any = unsaved_ = true;
    }
    rows.push_back({limit, amount.period, owner_, amount.units, amount.version});
  }
  keeper_.Merge(now_, rows);
  return any;
}

void Share::Confirm() {
  if (!amounts_.empty()) {
    amounts_.clear();
    owner_ = NewOwner(rng_);
    cleared_ = unsaved_ = true;
  }
}

StoredShare Share::TakeStored(bool whole) {
  StoredShare stored{.nodes = nodes_, .owner = owner_, .last_version = last_version_, .whole = whole || cleared_};
  const auto add = [&](quota::LimitId limit, const Amount& amount) {
    stored.rows.push_back({limit, amount.period, owner_, amount.units, amount.version});
  };
  if (stored.whole) {
    for (const auto& [limit, amount] : amounts_) {
      add(limit, amount);
    }
  } else {
    for (const quota::LimitId limit : changed_) {
      add(limit, amounts_.at(limit));
    }
  }
  changed_.clear();
  cleared_ = unsaved_ = false;
  return stored;
}

}  // namespace aurora::remote
