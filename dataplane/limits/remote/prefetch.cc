#include "dataplane/limits/remote/prefetch.h"

#include <algorithm>
#include <span>

namespace aurora::remote {
namespace {

uint64_t HashOfLimits(std::span<const Part> parts) {
  uint64_t hash = 0;
  for (const Part& part : parts) {
    hash = hash * 1'000'003 + part.limit;
  }
  return hash;
}

// A concurrency slot is scarce, and the alerts of an instance rely on the `left` of the request's own verdict.
bool NeedsOwnVerdict(const Part& part) {
  return quota::WindowOf(part.limit) == quota::Window::kRunning || part.max != 0;
}

// Never more than the request needs, because the refund of a minute limit is lost when its slot has ended.
bool Suits(const Part& booked, const Part& needed) {
  return booked.limit == needed.limit && booked.units <= needed.units && needed.units - booked.units <= booked.units;
}

bool HasRoom(const Part& part, int64_t left) {
  return part.units <= left / kPrefetchRoom;
}

}  // namespace

Ticket Prefetch::Ask(Instant now, std::vector<Part> parts) {
  if (std::any_of(parts.begin(), parts.end(), NeedsOwnVerdict)) {
    return client_.Ask(now, std::move(parts));
  }
  Demand& demand = demands_[HashOfLimits(parts)];
  const bool steady = now < demand.last_request + kPrefetchLasts;
  demand.credit = steady ? std::min(demand.credit + 1, kPrefetchMax * kRequestsPerPrefetch) : 1;
  demand.last_request = now;
  const std::optional<Ticket> used = Use(now, demand, parts);
  const Ticket ticket = used.has_value() ? *used : client_.Ask(now, parts);
  Refill(now, demand, std::move(parts));
  return ticket;
}

std::optional<Ticket> Prefetch::Use(Instant now, Demand& demand, const std::vector<Part>& parts) {
  const auto usable = std::find_if(demand.admissions.begin(), demand.admissions.end(), [&](const Admission& each) {
    const std::span<const Part> booked = client_.PartsOf(each.ticket);
    return now < each.expires && client_.Admitted(each.ticket) &&
           std::equal(booked.begin(), booked.end(), parts.begin(), parts.end(), Suits);
  });
  if (usable == demand.admissions.end()) {
    return std::nullopt;
  }
  const Ticket ticket = usable->ticket;
  demand.admissions.erase(usable);
  return ticket;  // The rest of the estimate is not booked, because a hub refunds only what it has admitted.
}

// Only when half of them are used, so that one batch brings several.
void Prefetch::Refill(Instant now, Demand& demand, std::vector<Part> parts) {
  const bool has_room = std::ranges::equal(parts, demand.left, HasRoom);
  const size_t wanted = has_room && !client_.cut_off() ? demand.credit / kRequestsPerPrefetch : 0;
  if (wanted == 0 || demand.admissions.size() > wanted / 2) {
    return;
  }
  for (Part& part : parts) {
    part.units -= part.units / 4;  // the next requests may be smaller
  }
  while (demand.admissions.size() < wanted) {
    demand.admissions.push_back({client_.Ask(now, parts), now + kPrefetchLasts});
  }
  expiring_.emplace_back(now + kPrefetchLasts, HashOfLimits(parts));
}

std::optional<Grant> Prefetch::TakeVerdict(Ticket ticket) {
  const uint64_t limits = HashOfLimits(client_.PartsOf(ticket));  // a rejection ends the ticket
  std::optional<Grant> verdict = client_.TakeVerdict(ticket);
  if (const auto demand = demands_.find(limits); demand != demands_.end() && verdict.has_value()) {
    demand->second.left = verdict->kind == Grant::Kind::kAdmitted ? verdict->left : std::vector<int64_t>();
  }
  return verdict;
}

void Prefetch::Clear() {
  for (const auto& [hash, demand] : demands_) {
    for (const Admission& admission : demand.admissions) {
      client_.Update(admission.ticket, {}, true);
    }
  }
  demands_.clear();
  expiring_.clear();
}

void Prefetch::Expire(Instant now) {
  for (; !expiring_.empty() && expiring_.front().first <= now; expiring_.pop_front()) {
    Demand& demand = demands_[expiring_.front().second];
    while (!demand.admissions.empty() && demand.admissions.front().expires <= now) {
      client_.Update(demand.admissions.front().ticket, {}, true);
      demand.admissions.erase(demand.admissions.begin());
      demand.credit -= std::min(demand.credit, kRequestsPerPrefetch);
    }
  }
  if (now >= sweep_at_) {
    sweep_at_ = now + kPrefetchLasts;
    std::erase_if(demands_, [now](const auto& each) {
      return each.second.admissions.empty() && now >= each.second.last_request + kPrefetchLasts;
    });
  }
}

}  // namespace aurora::remote
