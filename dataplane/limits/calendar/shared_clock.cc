#include "dataplane/limits/calendar/shared_clock.h"

#include <algorithm>
#include <cstdlib>

#include "dataplane/limits/ledger/calendar.h"

namespace aurora::calendar {
namespace {

constexpr Duration kVoteLasts = Duration::Seconds(600);
constexpr Duration kJustHeard = Duration::Seconds(5);

bool IsDate(int64_t unix_s) {
  return unix_s > 0 && unix_s < (int64_t{1} << 37);
}

bool ClocksAgree(int64_t one, int64_t other) {
  return std::abs(one - other) <= kToleranceS;
}

}  // namespace

void SharedClock::Hear(quota::NodeId hub, const Reading& reading, Instant at) {
  // A clock that is not set has no vote.
  if (!IsDate(reading.wall_s)) {
    return;
  }

  Vote& vote = votes_[hub];
  vote = {at, OffsetOf({at, reading.wall_s}), std::nullopt};
  if (IsDate(reading.agreed_s)) {
    vote.agreed_offset = OffsetOf({at, reading.agreed_s});
  }
}

bool SharedClock::HasMajority(int64_t offset, int64_t own_offset) const {
  size_t agreeing = ClocksAgree(offset, own_offset) ? 1 : 0;
  for (const auto& [hub, vote] : votes_) {
    agreeing += ClocksAgree(offset, vote.offset) ? 1U : 0U;
  }
  return 2 * agreeing > votes_.size() + 1;
}

std::optional<int64_t> SharedClock::Agree(int64_t own_offset) const {
  if (votes_.empty()) {
    return std::nullopt;
  }
  if (HasMajority(own_offset, own_offset)) {
    return own_offset;
  }

  // Without a majority, time continues from the last agreement. A node that has just started takes that of a hub.
  std::optional<int64_t> last = agreed_offset_;
  for (const auto& [hub, vote] : votes_) {
    if (HasMajority(vote.offset, own_offset)) {
      return vote.offset;
    }
    last = last.has_value() ? last : vote.agreed_offset;
  }
  return last;
}

quota::Moment SharedClock::Correct(const quota::Moment& own) {
  std::erase_if(votes_, [&own](const auto& hub) { return own.at - hub.second.heard > kVoteLasts; });
  agreed_offset_ = Agree(OffsetOf(own));

  const int64_t agreed_s = Read(own).agreed_s;
  const bool own_is_wrong = agreed_s != 0 && !ClocksAgree(agreed_s, own.unix_seconds);
  return {own.at, own_is_wrong ? agreed_s : own.unix_seconds};
}

Reading SharedClock::Read(const quota::Moment& own) const {
  return {own.unix_seconds, agreed_offset_.has_value() ? own.unix_seconds - OffsetOf(own) + *agreed_offset_ : 0};
}

bool SharedClock::HearsOtherPeriod(quota::Schedule schedule, const quota::Moment& now) const {
  return std::ranges::any_of(votes_, [&](const auto& hub) {
    const Vote& vote = hub.second;
    const int64_t its_time_s = now.unix_seconds - OffsetOf(now) + vote.agreed_offset.value_or(vote.offset);
    const bool other_period = quota::PeriodAt(schedule, its_time_s) != quota::PeriodAt(schedule, now.unix_seconds);
    return other_period && now.at - vote.heard <= kJustHeard;
  });
}

}  // namespace aurora::calendar
