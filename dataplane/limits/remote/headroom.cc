#include "dataplane/limits/remote/headroom.h"

#include <algorithm>

namespace aurora::remote {
namespace {

// A concurrency slot is scarce, and the alerts of an instance rely on the `left` of the request's own verdict.
bool NeedsOwnVerdict(const Part& part) {
  return quota::WindowOf(part.limit) == quota::Window::kRunning || part.max != 0;
}

// What a request that starts before its verdict may take of a limit.
int64_t UnitsAtRisk(const Part& part) {
  return part.range.guessed ? std::max(part.units, part.range.most) : part.units;
}

}  // namespace

bool Headroom::HasVerdicts(Instant now, std::span<const Part> parts) const {
  return std::ranges::all_of(parts, [&](const Part& part) {
    const auto verdict = verdicts_.find(part.limit);
    return verdict != verdicts_.end() && now - verdict->second.at <= kVerdictLasts;
  });
}

std::optional<int64_t> Headroom::Left(Instant now, const Part& part, const TotalsSync& totals) const {
  const auto verdict = verdicts_.find(part.limit);
  if (HasVerdicts(now, {&part, 1})) {
    return verdict->second.left;
  }
  const bool current = totals.as_of() != Instant::Never() && now - totals.as_of() <= kTotalsEveryMax + kVerdictLasts;
  if (!current || !quota::IsCalendar(quota::WindowOf(part.limit))) {
    return std::nullopt;
  }
  return std::min(totals.share().Free(part), verdict == verdicts_.end() ? quota::kUnitsMax : verdict->second.left);
}

std::optional<Grant> Headroom::Admit(Instant now, std::span<const Part> parts, const TotalsSync& totals) {
  if (totals.share().fails_closed() || std::ranges::any_of(parts, NeedsOwnVerdict)) {
    return std::nullopt;
  }
  Grant grant{.kind = Grant::Kind::kAdmitted};
  for (const Part& part : parts) {
    const std::optional<int64_t> left = Left(now, part, totals);
    const auto earlier = unconfirmed_.find(part.limit);
    const int64_t taken = UnitsAtRisk(part) + (earlier == unconfirmed_.end() ? 0 : earlier->second);
    if (!left.has_value() || std::max<int64_t>(part.units, 1) > *left / kRoomForRequests ||
        quota::IsCloseToEnd(part.range, *left) || taken > *left / totals.share().Divisor()) {
      return std::nullopt;
    }
    grant.left.push_back(*left - taken + UnitsAtRisk(part) - part.units);
  }
  for (const Part& part : parts) {
    unconfirmed_[part.limit] += UnitsAtRisk(part);
  }
  return grant;
}

void Headroom::Release(std::span<const Part> parts) {
  for (const Part& part : parts) {
    if ((unconfirmed_[part.limit] -= UnitsAtRisk(part)) == 0) {
      unconfirmed_.erase(part.limit);
    }
  }
}

void Headroom::OnVerdict(Instant now, std::span<const Part> parts, const Grant& grant) {
  for (size_t i = 0; i < parts.size(); ++i) {
    const bool fitted = i < grant.left.size() && (grant.kind == Grant::Kind::kAdmitted || i != grant.position);
    if (!NeedsOwnVerdict(parts[i])) {
      verdicts_[parts[i].limit] = {fitted ? grant.left[i] : 0, now};
    }
  }
  if (now >= sweep_at_) {
    sweep_at_ = now + kVerdictMemory / 10;
    std::erase_if(verdicts_, [now](const auto& each) { return each.second.at + kVerdictMemory <= now; });
  }
}

}  // namespace aurora::remote
