#include "dataplane/limits/remote/server.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace aurora::remote {
namespace {

constexpr quota::Index kNoPlace = UINT32_MAX;

bool IsRunning(quota::LimitId limit) {
  return quota::WindowOf(limit) == quota::Window::kRunning;
}

Grant::Kind KindOf(quota::Verdict::Kind kind) {
  switch (kind) {
    case quota::Verdict::Kind::kAdmitted:
      return Grant::Kind::kAdmitted;
    case quota::Verdict::Kind::kLimit:
      return Grant::Kind::kExhausted;
    case quota::Verdict::Kind::kUnconfirmed:
      return Grant::Kind::kUnconfirmed;
    case quota::Verdict::Kind::kAside:
      return Grant::Kind::kSetAside;
    case quota::Verdict::Kind::kHeld:
      return Grant::Kind::kHeld;
  }
  return Grant::Kind::kExhausted;
}

// A leaf with a new disk has nothing to give, and must not take this hub's lack of totals for unspent limits.
bool HelpsToRestore(const Batch& batch) {
  return batch.claims.empty() && batch.totals.has_value() && (batch.totals->complete || !batch.totals->rows.empty());
}

}  // namespace

Batch Server::Receive(const quota::Moment& now, quota::NodeId leaf_id, const Batch& batch) {
  if (!keeper_.ready() || (restoration_.waiting() && !HelpsToRestore(batch))) {
    return {.kind = Batch::Kind::kNotReady, .number = batch.number};
  }
  // A receipt of this run would hide which batches of the journal an earlier run has lost.
  const bool restarted = batch.stamp.hub_life != 0 && batch.stamp.hub_life != life_;
  if (restarted || (batch.kind != Batch::Kind::kFirstClaims && !leaves_.contains(leaf_id))) {
    return {.kind = Batch::Kind::kUnknownLeaf, .number = batch.number};
  }
  Leaf& leaf = leaves_[leaf_id];
  leaf.heard = now.at;
  if (batch.kind == Batch::Kind::kFirstClaims) {
    Forget(leaf);
  }

  Batch response{.kind = Batch::Kind::kGrants, .number = batch.number};
  response.stamp = {.hub_life = life_, .hub_s = now.unix_seconds};
  if (batch.totals.has_value()) {
    response.totals = Exchange(now, *batch.totals);
  }
  for (const auto& [journal, unknown] : batch.receipts) {
    response.receipts[journal] = keeper_.BalanceOf(now, journal).counted;
  }

  Counted counted = Counted::kAll;
  for (const Claim& claim : batch.claims) {
    if (claim.kind == Claim::Kind::kAdmit) {
      const Grant& grant = response.grants.emplace_back(Admit(now, claim, leaf));
      counted = grant.kind == Grant::Kind::kAdmitted ? counted : Counted::kSome;
    } else {
      counted = std::min(counted, Settle(claim, leaf));
    }
  }
  if (batch.stamp.sequence != 0 && WriteReceipt(now, batch.stamp, counted)) {
    response.stamp.sequence = batch.stamp.sequence;
  }
  return response;
}

// The receipt is what this hub has spent of a limit that no policy names. Returns false if there is no room for it.
bool Server::WriteReceipt(const quota::Moment& now, const Stamp& stamp, Counted counted) {
  const std::optional<quota::Index> place = keeper_.Pin({stamp.journal, quota::kUnitsMax});
  if (!place.has_value()) {
    return false;
  }
  quota::Booking booking{.limit = *place, .units = keeper_.BalanceOf(now, stamp.journal).counted};
  (void)admission_.Settle(booking, ReceiptFor(stamp.sequence, counted));
  keeper_.Unpin(*place);
  return true;
}

// A leaf that has not heard this life yet has sent its earlier pages elsewhere. It starts again when it sees the life.
TotalsPage Server::Exchange(const quota::Moment& now, const TotalsPage& page) {
  const bool known = page.life == life_;
  keeper_.Merge(now, page.rows);
  if (known && page.complete && restoration_.waiting()) {
    keeper_.TakeOver(now, page.cut_off_for);
    restoration_.End();
  }
  TotalsPage response{.life = life_};
  if (restoration_.waiting()) {
    if (known) {
      restoration_.OnRows();
    }
    return response;
  }
  response.cursor = keeper_.ReadTotals(known ? page.cursor : quota::TotalsCursor(), kRowsMax, response.rows,
                                       quota::Keeper::OwnCells::kLastFrame);
  response.complete = response.cursor.round == 0;
  return response;
}

// A named limit is pinned too, and keeps its maximum. If it is deleted, its requests must still be settled, because its
// cells count again when it is created again.
quota::Index Server::PlaceOf(const Part& part, Held& held) {
  if (part.max == 0 && !keeper_.PlaceOfNamed(part.limit).has_value()) {
    return kNoPlace;
  }
  const std::optional<quota::Index> place = keeper_.Pin({part.limit, part.max});
  if (place.has_value()) {
    held.pinned.push_back(*place);
  }
  return place.value_or(kNoPlace);
}

Grant Server::Admit(const quota::Moment& now, const Claim& claim, Leaf& leaf) {
  Grant grant{.ticket = claim.ticket};
  Held held;
  held.taken = now.at;
  for (const Part& part : claim.parts) {
    const quota::Index place = PlaceOf(part, held);
    if (place == kNoPlace || leaf.requests.contains(claim.ticket)) {
      Unpin(held);
      return grant;
    }
    held.bookings.push_back({.limit = place, .running = IsRunning(part.limit), .units = part.units});
    if (!quota::IsFarFromEnd(part.range, words_[place].LeftNow())) {
      held.holds.resize(claim.parts.size());
      held.holds[held.bookings.size() - 1] = {.budget = part.limit, .range = part.range};
    }
  }

  const quota::Verdict verdict = quota::AdmitWithHolds(keeper_, now, admission_, held.bookings, held.holds);
  grant.kind = KindOf(verdict.kind);
  grant.position = verdict.booking;
  if (grant.kind == Grant::Kind::kExhausted || grant.kind == Grant::Kind::kSetAside) {
    const quota::Booking& booking = held.bookings[verdict.booking];
    const int64_t least = claim.parts[verdict.booking].range.least;
    grant.retry_after = keeper_.RetryAfter(now, booking.limit, least > 0 ? least : booking.units);
  } else if (grant.kind == Grant::Kind::kUnconfirmed) {
    grant.retry_after = confirmation_time_;
  }
  for (size_t i = 0; i < held.bookings.size(); ++i) {
    const int64_t left = words_[held.bookings[i].limit].LeftNow();
    const bool may_be_over = (grant.kind == Grant::Kind::kAdmitted || grant.kind == Grant::Kind::kExhausted) &&
                             claim.parts[i].range.least > 0;
    grant.left.push_back(may_be_over ? left : std::max<int64_t>(0, left));
  }
  if (grant.kind == Grant::Kind::kAdmitted) {
    leaf.requests.emplace(claim.ticket, std::move(held));
  } else {
    Unpin(held);
  }
  return grant;
}

// A request that another hub has admitted is charged only what it costs beyond that, and its leaf makes the refund.
Counted Server::Settle(const Claim& claim, Leaf& leaf) {
  const auto [request, adopted] = leaf.requests.try_emplace(claim.ticket);
  Held& held = request->second;
  held.taken = adopted ? leaf.heard : held.taken;
  Counted counted = Counted::kAll;
  for (size_t i = 0; i < claim.parts.size(); ++i) {
    const Part& part = claim.parts[i];
    const bool running = IsRunning(part.limit);
    if (adopted) {
      held.bookings.push_back({.limit = PlaceOf(part, held), .running = running, .units = running ? 0 : part.counted});
    }
    const bool counts = i < held.bookings.size() && held.bookings[i].limit != kNoPlace;
    counted = counts ? counted : Counted::kSome;
    if (counts && (!running || (adopted && claim.kind == Claim::Kind::kUpdate))) {
      (void)admission_.Settle(held.bookings[i], part.units);
    }
  }
  if (claim.kind == Claim::Kind::kEnd) {
    Release(held);
    leaf.requests.erase(request);
  }
  return counted;
}

void Server::Release(Held& held) {
  quota::ReleaseHolds(keeper_, held.holds);
  for (quota::Booking& booking : held.bookings) {
    if (booking.running && booking.limit != kNoPlace) {
      admission_.Release(booking);
    }
  }
  Unpin(held);
}

void Server::Unpin(Held& held) {
  for (const quota::Index place : std::exchange(held.pinned, {})) {
    keeper_.Unpin(place);
  }
}

void Server::Forget(Leaf& leaf) {
  for (auto& [ticket, held] : leaf.requests) {
    Release(held);
  }
  leaf.requests.clear();
}

bool Server::HoldsRequests(Instant taken_before) const {
  // A session books only itself, as one request. Nothing of that is refunded, and it may last for an hour.
  const auto is_estimate = [](const quota::Booking& booking) { return booking.units > 1; };
  const auto is_awaited = [&](const auto& request) {
    return request.second.taken < taken_before && std::ranges::any_of(request.second.bookings, is_estimate);
  };
  return std::ranges::any_of(leaves_,
                             [&](const auto& leaf) { return std::ranges::any_of(leaf.second.requests, is_awaited); });
}

void Server::Expire(Instant now) {
  for (auto at = leaves_.begin(); at != leaves_.end();) {
    const bool silent = now - at->second.heard >= kLeafSilence;
    if (silent) {
      Forget(at->second);
    }
    at = silent ? leaves_.erase(at) : std::next(at);
  }
}

}  // namespace aurora::remote
