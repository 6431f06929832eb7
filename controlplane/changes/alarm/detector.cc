#include "controlplane/changes/alarm/detector.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <set>
#include <utility>

#include "controlplane/changes/alarm/affected.h"
#include "controlplane/changes/alarm/explanation.h"
#include "controlplane/changes/undo/summary.h"
#include "shared/schema/kinds.h"

namespace aurora::changes {
namespace {

constexpr int64_t kMinute = 60;
constexpr int64_t kSuspectSeconds = 15 * kMinute;
constexpr int64_t kMentionedSeconds = kMinute * 60 * 24;  // as the last change of an entity that fails
constexpr int64_t kRemindAfterSeconds = kMinute * 60 * 8;
constexpr double kJumpFactor = 3;

// After a change.
constexpr double kFewFailures = 10;
constexpr double kLowRatio = 0.05;
constexpr size_t kSeveralClients = 3;
// Without one.
constexpr double kManyFailures = 20;
constexpr double kHighRatio = 0.2;
constexpr int64_t kLastingSeconds = 8;

std::string EntityOf(const v1::FailureCause& cause) {
  return cause.kind().empty() ? "Error " + (cause.code().empty() ? std::to_string(cause.status()) : cause.code())
                              : cause.kind() + " " + cause.name();
}

// Keys that fail in the same way are one event.
std::string GroupOf(const v1::FailureCause& cause) {
  return (cause.kind() == "AuthKey" ? cause.code() : EntityOf(cause)) + (cause.outage() ? " fails" : " rejects");
}

// A change cannot break a key that has never worked, as when somebody tries out a new limit.
bool MayHaveBroken(const v1::ChangeRecord& change, Series& series) {
  const bool worked = series.first_success_ms < change.at_ms() || series.cause.auth_key_id().empty();
  return (worked || series.cause.outage() || change.watched_until_ms() > 0) && series.Suspects(change);
}

// Changes that are made within moments of each other cannot be told apart by time, so the closer link decides.
bool HasCloserRival(const v1::ChangeRecord& change, Series& series, std::span<const RecordPtr> changes) {
  const auto is_direct = [&series](const v1::ChangeRecord& one) {
    return series.Suspects(one) && IsDirectSuspect(one.rows(series.SuspectIn(one).row), series.cause);
  };
  const auto is_rival = [&](const RecordPtr& other) {
    return std::abs(other->at_ms() - change.at_ms()) <= kAtOnceMs && is_direct(*other);
  };
  return !is_direct(change) && std::ranges::any_of(changes, is_rival);
}

// Returns the number of clients that a provider's outage fails completely, if that has lasted.
size_t ClientsWithoutProvider(const std::vector<Series*>& group, int64_t since_s) {
  constexpr int64_t kOutageLastsSeconds = 12;  // longer than it takes to name a change that has cut them off
  std::vector<Series*> cut_off;
  for (Series* const series : group) {
    const bool has_worked = series->last_model_success_ms > 0;
    if (has_worked && series->cause.kind() == schema::kProvider && series->cause.outage()) {
      cut_off.push_back(series);
    }
  }

  // A success is known only from a later failure.
  std::erase_if(cut_off, [](const Series* series) {
    return series->seconds.empty() ||
           series->seconds.rbegin()->second.latest_ms - series->last_model_success_ms < kOutageLastsSeconds * 1000;
  });
  const Tally tally = TallyOf(cut_off, {.from_s = since_s});
  return tally.failures >= kFewFailures && tally.last_s - tally.first_s >= kOutageLastsSeconds ? tally.clients : 0;
}

// A server that has worked with the change has an outage of its own. Only a timeout may fail some requests much later.
bool HasWorkedSince(const v1::ChangeRecord& change, Series& series) {
  const v1::ChangedRow& row = change.rows(series.SuspectIn(change).row);
  const auto& risks = row.risks().fields();
  const bool may_time_out = std::any_of(risks.begin(), risks.end(), [](const std::string& field) {
    return IsOneOf(field, {"timeouts", "targets", "rules", "config", "features.fallback"});
  });
  const bool is_judged = row.action() != "changed" || row.has_risks();
  return series.cause.outage() && is_judged && !may_time_out &&
         series.last_route_success_ms > change.at_ms() + kSpreadMs;
}

// The failures of an alarm that has ended must neither raise another one nor count as usual.
void Discard(const std::vector<Series*>& group) {
  for (Series* const series : group) {
    series->seconds.clear();
  }
}

}  // namespace

const std::vector<Alarm>& Detector::Evaluate(int64_t now_ms, std::span<const RecordPtr> changes) {
  now_s_ = now_ms / 1000;
  Forget(changes);
  window_.Expire(now_s_);
  Group rest;
  for (auto& [cause, series] : window_.series()) {
    rest.push_back(&series);
  }
  for (const RecordPtr& change : changes) {
    ClearEarlierFailures(*change, rest);
  }

  std::vector<Alarm> alarms;
  const auto add = [&alarms](std::optional<Alarm> alarm) {
    if (alarm.has_value() && alarms.size() < kAlarmsMax) {
      alarms.push_back(*std::move(alarm));
    }
  };
  for (const RecordPtr& change : changes) {
    add(OfChange(change, changes, rest));
  }
  for (const RecordPtr& change : changes) {
    if (std::ranges::count(alarms, change->id(), &Alarm::id) == 0) {
      add(OfCutOff(change, changes, rest));
    }
  }
  std::map<std::string, Group> groups;
  for (Series* const series : rest) {
    if (!IsOrdinary(series->cause)) {
      groups[GroupOf(series->cause)].push_back(series);
    }
  }
  for (const auto& [entity, group] : groups) {
    add(OfEntity(entity, group, changes));
  }
  FindSpentBudgets(rest);
  alarms_ = std::move(alarms);
  return alarms_;
}

void Detector::ClearEarlierFailures(const v1::ChangeRecord& change, const Group& all) {
  if (now_s_ - change.at_ms() / 1000 <= Window::kFailureSeconds - kMinute) {
    for (const Series* const series : all) {
      earlier_[change.id()].Note(change, *series);
    }
  }

  const auto earlier = earlier_.find(change.id());
  if (earlier == earlier_.end() || now_s_ - change.at_ms() / 1000 > kMentionedSeconds) {
    return;
  }
  for (Series* const series : all) {
    Series::Suspect& suspect = series->SuspectIn(change);
    suspect.failed_before = suspect.suspicion != Suspicion::kNone && earlier->second.Include(change, *series);
  }
}

// In a large company some person's own budget is always spent, so those are left out.
void Detector::FindSpentBudgets(const Group& rest) {
  constexpr int64_t kRejectsStillSeconds = 15;
  constexpr double kRejectionsMin = 5;
  std::map<std::string, Group> budgets;
  for (Series* const series : rest) {
    const v1::FailureCause& cause = series->cause;
    if (IsSpent(cause) && cause.kind() != schema::kSessionCap && cause.name().find("/*") == std::string::npos) {
      budgets[EntityOf(cause)].push_back(series);
    }
  }

  spent_budgets_.clear();
  for (const auto& [entity, group] : budgets) {
    const Tally tally = TallyOf(group, {.from_s = now_s_ - kMinute});
    if (tally.failures >= kRejectionsMin && now_s_ - tally.last_s <= kRejectsStillSeconds) {
      spent_budgets_.push_back({entity, std::llround(tally.failures)});
    }
  }
  std::ranges::stable_sort(spent_budgets_, std::greater(), &SpentBudget::rejections);
  spent_budgets_.resize(std::min(spent_budgets_.size(), kAlarmsMax));
}

void Detector::Forget(std::span<const RecordPtr> changes) {
  std::set<std::string_view> ids;
  for (const RecordPtr& change : changes) {
    ids.insert(change->id());
  }
  const auto is_gone = [&ids](const auto& entry) { return !ids.contains(entry.first); };
  std::erase_if(baselines_, is_gone);
  std::erase_if(blamed_s_, is_gone);
  std::erase_if(earlier_, is_gone);
  for (auto& [cause, series] : window_.series()) {
    for (const Alarm& alarm : alarms_) {
      if (alarm.caused && !ids.contains(alarm.id) && MayHaveBroken(*alarm.change, series)) {
        series.seconds.clear();
      }
    }
    std::erase_if(series.suspects, is_gone);
  }
}

const Alarm* Detector::Find(const std::string& id) const {
  const auto found = std::ranges::find(alarms_, id, &Alarm::id);
  return found == alarms_.end() ? nullptr : &*found;
}

bool Detector::IsRecent(const v1::ChangeRecord& change) const {
  return now_s_ <= std::max(change.watched_until_ms() / 1000, change.at_ms() / 1000 + kSuspectSeconds);
}

std::optional<Alarm> Detector::OfChange(const RecordPtr& change, std::span<const RecordPtr> changes, Group& rest) {
  const Alarm* const earlier = Find(change->id());
  const bool is_up = earlier != nullptr && earlier->cut_off == 0;
  const bool watched = now_s_ <= change->watched_until_ms() / 1000;
  const bool recent = IsRecent(*change);
  if (!is_up && !recent) {
    return std::nullopt;
  }
  const auto own = std::partition(rest.begin(), rest.end(), [&](Series* series) {
    const bool is_old = series->seconds.lower_bound(now_s_ - Window::kFailureSeconds) == series->seconds.end();
    return is_old || !MayHaveBroken(*change, *series) || FailsAsBefore(*change, series) ||
           HasCloserRival(*change, *series, changes);
  });
  const Group group(own, rest.end());
  const double baseline = BaselineOf(*change, group);
  const Tally tally = TallyOf(group, {.from_s = now_s_ - kMinute, .begun_from_ms = change->at_ms()});
  const double ratio = window_.RatioOf(tally.failures, {.from_s = tally.first_s});
  if (is_up) {
    // Somebody has had the time to see it, so a few rejections are what they want.
    if (HasStopped(tally) || ratio <= baseline * 1.5 || (!recent && ratio < kHighRatio)) {
      Discard(group);
      return std::nullopt;
    }
  } else if (tally.failures < kFewFailures || ratio <= baseline * kJumpFactor || HasStopped(tally) ||
             (ratio < kLowRatio && tally.clients < kSeveralClients && !watched) || !Convicts(*change, group, tally)) {
    return std::nullopt;
  }
  rest.erase(own, rest.end());
  return Blame(change, group, tally);
}

std::optional<Alarm> Detector::OfCutOff(const RecordPtr& change, std::span<const RecordPtr> changes, Group& rest) {
  const Alarm* const earlier = Find(change->id());
  const Inquiry inquiry{*change, changes, now_s_, IsRecent(*change), earlier != nullptr && earlier->cut_off > 0};
  // A forgotten job that fails every hour must not raise an alarm every hour.
  const auto blamed = blamed_s_.find(change->id());
  const bool is_known = blamed != blamed_s_.end() && now_s_ - blamed->second < kRemindAfterSeconds;
  if (is_known && !inquiry.is_up && !inquiry.recent) {
    return std::nullopt;
  }

  Group group = FindCutOff(inquiry, rest);
  if (group.empty()) {
    return std::nullopt;
  }

  const Tally tally = TallyOf(group, {.begun_from_ms = change->at_ms()});
  Alarm alarm = Blame(change, group, tally);
  alarm.cut_off = tally.clients;
  // Somebody has had the time to see it, so the rejections are what they want.
  const bool was_seen = inquiry.is_up && !inquiry.recent && now_s_ - alarm.since_ms / 1000 > kSuspectSeconds;
  if (was_seen && IsByRule(alarm.cause) && alarm.ratio < kHighRatio) {
    return std::nullopt;
  }

  std::ranges::sort(group);
  std::erase_if(rest, [&group](Series* series) { return std::ranges::binary_search(group, series); });
  return alarm;
}

Alarm Detector::Blame(const RecordPtr& change, const Group& group, const Tally& tally) {
  const bool is_up = Find(change->id()) != nullptr;
  blamed_s_[change->id()] = now_s_;
  Alarm alarm = AlarmOf(change->id(), group, tally);
  alarm.change = change;
  alarm.row = tally.top->SuspectIn(*change).row;
  alarm.caused = true;
  // A deleted entity decides the requests that still name it, and only the record has the name of a key.
  const v1::ChangedRow& row = change->rows(alarm.row);
  if (!is_up && (row.id() == alarm.cause.name() || alarm.cause.kind().empty())) {
    alarm.entity = NameOf(row);
  }
  return alarm;
}

// A client that retries in a loop can send most of all requests. In the baseline, its failures would hide any jump.
bool Detector::FailsAsBefore(const v1::ChangeRecord& change, Series* series) const {
  const std::span<Series* const> alone(&series, 1);
  double& before = series->SuspectIn(change).earlier_ratio;
  if (TallyOf(alone, {now_s_ - Window::kFailureSeconds, change.at_ms() / 1000 - 1}).failures >= kFewFailures) {
    before = RatioBefore(change, alone).value_or(before);
  }
  if (before < kLowRatio) {
    return false;
  }
  const Tally since = TallyOf(alone, {.from_s = now_s_ - kMinute, .begun_from_ms = change.at_ms()});
  return window_.RatioOf(since.failures, {.from_s = since.first_s}) <= before * kJumpFactor;
}

double Detector::BaselineOf(const v1::ChangeRecord& change, const Group& group) {
  double& baseline = baselines_[change.id()];
  baseline = RatioBefore(change, group).value_or(baseline);
  return baseline;
}

// The last seconds count on their own, so that a harmless change just after a bad one does not take the blame.
std::optional<double> Detector::RatioBefore(const v1::ChangeRecord& change, std::span<Series* const> group) const {
  const int64_t at_s = change.at_ms() / 1000;
  if (now_s_ - at_s > Window::kFailureSeconds - kMinute) {
    return std::nullopt;
  }
  const auto ratio_in = [&](int64_t seconds) {
    const Interval before{at_s - seconds, at_s - 1};
    return window_.RatioOf(TallyOf(group, before).failures, before);
  };
  return std::max(ratio_in(kMinute), ratio_in(2));
}

// For a provider's errors, a quick onset needs several clients, and the lack of a success needs a failure at least
// four seconds after the change. A price is blamed for an exhausted budget only if the cost of a token has tripled, or
// no request has fitted since.
bool Detector::Convicts(const v1::ChangeRecord& change, const Group& group, const Tally& tally) const {
  const int64_t settled_ms = change.at_ms() + kAtOnceMs;
  const Tally at_once = TallyOf(
      group, {.from_s = now_s_ - Window::kFailureSeconds, .begun_from_ms = change.at_ms(), .begun_to_ms = settled_ms});
  const bool widespread = at_once.failures - at_once.of_top_client > 2;
  // A success is known only from a later failure, so the failures must have gone on for a while.
  const auto none_after = [&](int64_t unix_ms, int64_t Series::* success_ms) {
    return !tally.top->cause.auth_key_id().empty() && tally.last_s * 1000 >= unix_ms + kAtOnceMs &&
           std::ranges::all_of(group, [&](const Series* series) { return series->*success_ms <= unix_ms; });
  };
  const int64_t spread_ms = change.at_ms() + kSpreadMs;
  switch (tally.top->SuspectIn(change).suspicion) {
    case Suspicion::kIfCostsJump:  // the estimate of a single request may exceed the budget, and then nothing is spent
      return CostsJumpAt(change.at_ms() / 1000) || none_after(spread_ms, &Series::last_success_ms);
    case Suspicion::kIfProviderFails:
      return widespread || none_after(spread_ms, &Series::last_success_ms);
    case Suspicion::kIfRouteFails:
      return widespread || none_after(spread_ms, &Series::last_route_success_ms);
    case Suspicion::kIfAtOnce:
      return at_once.failures > 2 || none_after(settled_ms, &Series::last_success_ms);
    case Suspicion::kCertain:
      return true;
    case Suspicion::kNone:
      break;
  }
  return false;
}

bool Detector::CostsJumpAt(int64_t unix_s) const {
  const Window::Totals before = window_.TotalsOf({unix_s - kSuspectSeconds, unix_s - 1});
  const Window::Totals after = window_.TotalsOf({.from_s = unix_s});
  return after.cost * before.tokens > kJumpFactor * before.cost * after.tokens;
}

// Whether so many requests have passed since the last failure that several of them would have failed.
bool Detector::HasStopped(const Tally& tally) const {
  constexpr int64_t kQuietSeconds = 7;  // the counts of another hub's leaves arrive two rounds late
  if (tally.failures == 0) {
    return true;
  }
  const double ratio = window_.RatioOf(tally.failures, {tally.first_s, tally.last_s});
  return now_s_ - tally.last_s >= kQuietSeconds &&
         window_.TotalsOf({.from_s = tally.last_s + 1}).requests * ratio >= kFewFailures;
}

std::optional<Alarm> Detector::OfEntity(const std::string& entity, const Group& group,
                                        std::span<const RecordPtr> changes) {
  const bool is_up = Find(entity) != nullptr;
  const bool outage = group.front()->cause.outage();
  const auto is_high = [&](int64_t seconds) {
    const Interval interval{.from_s = now_s_ - seconds};
    const Tally tally = TallyOf(group, interval);
    const double failures = tally.failures - (outage ? 0 : tally.of_top_client);  // one client's errors are its own
    const double ratio = window_.RatioOf(failures, interval);
    return is_up ? ratio >= kLowRatio
                 : ratio >= kHighRatio && failures >= kManyFailures && tally.last_s - tally.first_s >= kLastingSeconds;
  };
  const Tally tally = TallyOf(group, {.from_s = now_s_ - kMinute});
  const bool is_widespread = is_high(kLastingSeconds + 2) || is_high(kMinute);
  const size_t cut_off = ClientsWithoutProvider(group, now_s_ - kMinute);
  if (HasStopped(tally) || (!is_widespread && cut_off == 0)) {
    if (is_up) {
      Discard(group);
    }
    return std::nullopt;
  }
  Alarm alarm = AlarmOf(entity, group, tally);
  alarm.cut_off = cut_off;
  const auto last = std::ranges::find_if(changes, [&](const RecordPtr& change) {
    return now_s_ - change->at_ms() / 1000 <= kMentionedSeconds && tally.top->Suspects(*change) &&
           !HasWorkedSince(*change, *tally.top);
  });
  if (last != changes.end()) {
    alarm.change = *last;
    alarm.row = tally.top->SuspectIn(**last).row;
  }
  return alarm;
}

Alarm Detector::AlarmOf(const std::string& id, const Group& group, const Tally& tally) const {
  const Alarm* const earlier = Find(id);
  // Only a part of the first second has failures.
  const Interval latest{std::min(tally.first_s + 1, tally.last_s), tally.last_s};
  Alarm alarm;
  alarm.id = id;
  alarm.entity = earlier == nullptr ? EntityOf(tally.top->cause) : earlier->entity;
  alarm.since_ms = earlier == nullptr ? tally.first_s * 1000 : earlier->since_ms;
  alarm.ratio = window_.RatioOf(TallyOf(group, latest).failures, latest);
  alarm.cause = tally.top->cause;
  alarm.error = tally.top->error;
  return alarm;
}

}  // namespace aurora::changes
