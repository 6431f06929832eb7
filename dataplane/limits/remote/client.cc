#include "dataplane/limits/remote/client.h"

#include <algorithm>

namespace aurora::remote {

void Client::SetHubs(std::vector<quota::NodeId> hubs) {
  const bool stays = has_hub() && std::find(hubs.begin(), hubs.end(), hub_) != hubs.end();
  hubs_ = std::move(hubs);
  if (!stays && has_hub()) {
    hub_ = hubs_.front();
    StartOver();
  }
}

Ticket Client::Ask(Instant now, std::vector<Part> parts) {
  const Ticket ticket = ++last_ticket_;
  Request& request = requests_[ticket];
  if (requests_.size() > kRequestsMax) {
    request.verdict = Grant{.ticket = ticket, .kind = Grant::Kind::kNoHub};
    return ticket;
  }
  request.parts = std::move(parts);
  request.asking = true;
  Queue(ticket, request);
  if (fail_open_ && !has_hub()) {
    expiring_.emplace_front(now, ticket);
  } else {
    expiring_.emplace_back(now + kVerdictWithin, ticket);
  }
  return ticket;
}

std::optional<Grant> Client::TakeVerdict(Ticket ticket) {
  const auto found = requests_.find(ticket);
  if (found == requests_.end() || !found->second.verdict.has_value()) {
    return std::nullopt;
  }
  std::optional<Grant> verdict = std::exchange(found->second.verdict, std::nullopt);
  if (verdict->kind != Grant::Kind::kAdmitted) {
    Update(ticket, {}, true);
  }
  return verdict;
}

bool Client::Pending(Ticket ticket) const {
  const auto found = requests_.find(ticket);
  return found != requests_.end() && found->second.asking;
}

bool Client::Admitted(Ticket ticket) const {
  const auto found = requests_.find(ticket);
  if (found == requests_.end()) {
    return false;
  }
  const std::optional<Grant>& verdict = found->second.verdict;
  return verdict.has_value() && verdict->kind == Grant::Kind::kAdmitted;
}

std::span<const Part> Client::PartsOf(Ticket ticket) const {
  const auto found = requests_.find(ticket);
  return found == requests_.end() ? std::span<const Part>() : found->second.parts;
}

Ticket Client::Adopt(std::vector<Part> parts) {
  const Ticket ticket = ++last_ticket_;
  requests_[ticket].parts = std::move(parts);
  return ticket;
}

void Client::Update(Ticket ticket, std::span<const int64_t> units, bool end) {
  const auto found = requests_.find(ticket);
  if (found == requests_.end()) {
    return;
  }
  Request& request = found->second;
  bool news = request.held || request.sent;
  for (size_t i = 0; i < request.parts.size(); ++i) {
    Part& part = request.parts[i];
    part.units = i < units.size() ? units[i] : 0;
    news = news || part.units > part.counted;
  }
  request.ended = end;
  request.asking = false;
  if (news) {
    Queue(ticket, request);
  } else if (end) {
    Erase(found);
  }
}

void Client::Queue(Ticket ticket, Request& request) {
  if (!std::exchange(request.queued, true)) {
    queue_.push_back(ticket);
  }
  for (const Part& part : request.parts) {
    if (request.asking || quota::WindowOf(part.limit) == quota::Window::kRunning) {
      queue_waits_ = Duration();
    } else if (part.units != part.counted) {
      queue_waits_ = std::min(queue_waits_, kCostWaits);
    }
  }
}

Instant Client::QueueDue() const {
  return queued_at_ == Instant::Never() ? paused_until_ : std::max(paused_until_, queued_at_ + queue_waits_);
}

void Client::Erase(Requests::iterator request) {
  held_ -= request->second.held ? 1U : 0U;
  requests_.erase(request);
  if (requests_.empty()) {
    queue_.clear();  // without a hub nothing else empties it
  }
}

// The hub in use knows none of the requests.
void Client::StartOver() {
  sent_.reset();
  held_ = 0;
  queue_.clear();
  for (auto& [ticket, request] : requests_) {
    request.queued = request.sent = request.held = false;
    if (!request.verdict.has_value() || request.verdict->kind == Grant::Kind::kAdmitted) {
      Queue(ticket, request);
    }
  }
}

void Client::ChangeHub() {
  const auto next = std::find(hubs_.begin(), hubs_.end(), hub_) + 1;
  hub_ = next == hubs_.end() ? hubs_.front() : *next;
  StartOver();
}

void Client::Expire(Instant now) {
  for (; !repeating_.empty() && repeating_.front().first <= now; repeating_.pop_front()) {
    const auto found = requests_.find(repeating_.front().second);
    if (found != requests_.end() && found->second.asking) {
      Queue(found->first, found->second);
    }
  }
  for (; !expiring_.empty(); expiring_.pop_front()) {
    const auto found = requests_.find(expiring_.front().second);
    if (found == requests_.end() || !found->second.asking) {
      continue;
    }
    if (expiring_.front().first > now) {
      break;
    }
    Request& request = found->second;
    request.asking = false;
    request.verdict = Grant{.ticket = found->first, .kind = fail_open_ ? Grant::Kind::kAdmitted : Grant::Kind::kNoHub};
    decided_.push_back(found->first);
    for (Part& part : request.parts) {
      part.units = fail_open_ ? part.units : 0;
    }
    Queue(found->first, request);
  }
  if (sent_.has_value() && has_hub() && now >= sent_at_ + kResponseWithin) {
    ChangeHub();
  }
}

std::optional<std::pair<quota::NodeId, Batch>> Client::Next(Instant now) {
  Expire(now);
  while (!queue_.empty() && !requests_.contains(queue_.front())) {
    queue_.pop_front();
  }
  queued_at_ = queue_.empty() ? Instant::Never() : std::min(queued_at_, now);
  const bool due = (!queue_.empty() && now >= QueueDue()) || (held_ > 0 && now >= sent_at_ + kKeepalive);
  if (!due || sent_.has_value() || !has_hub() || now < paused_until_) {
    return std::nullopt;
  }
  Batch batch{.kind = held_ == 0 ? Batch::Kind::kFirstClaims : Batch::Kind::kClaims, .number = ++number_};
  for (size_t parts = 0; !queue_.empty() && parts < kPartsMax; queue_.pop_front()) {
    if (const auto found = requests_.find(queue_.front()); found != requests_.end()) {
      Request& request = found->second;
      const Claim::Kind kind = request.asking  ? Claim::Kind::kAdmit
                               : request.ended ? Claim::Kind::kEnd
                                               : Claim::Kind::kUpdate;
      batch.claims.push_back({found->first, kind, request.parts});
      parts += request.parts.size() + 1;
      request.queued = false;
      request.sent = true;
    }
  }
  if (queue_.empty()) {
    queued_at_ = Instant::Never();
    queue_waits_ = kEndWaits;
  }
  sent_ = batch.claims;
  sent_at_ = now;
  return std::pair(hub_, std::move(batch));
}

void Client::Receive(Instant now, quota::NodeId from, const Batch& batch) {
  if (!sent_.has_value() || !has_hub() || from != hub_ || batch.number != number_) {
    return;
  }
  if (batch.kind == Batch::Kind::kUnknownLeaf) {
    StartOver();
    return;
  }
  if (batch.kind != Batch::Kind::kGrants) {
    paused_until_ = now + kAskAgainAfter;
    ChangeHub();
    return;
  }
  auto grant = batch.grants.begin();
  const std::vector<Claim> claims = *std::exchange(sent_, std::nullopt);
  for (const Claim& claim : claims) {
    const bool granted = grant != batch.grants.end() && grant->ticket == claim.ticket;
    Confirm(now, claim, granted ? &*grant++ : nullptr);
  }
}

void Client::Confirm(Instant now, const Claim& claim, const Grant* grant) {
  const auto found = requests_.find(claim.ticket);
  if (found == requests_.end()) {
    return;
  }
  Request& request = found->second;
  request.sent = false;
  if (claim.kind == Claim::Kind::kEnd) {
    Erase(found);
    return;
  }
  const Grant::Kind kind = grant == nullptr ? Grant::Kind::kUnknownLimit : grant->kind;
  if (claim.kind == Claim::Kind::kUpdate || kind == Grant::Kind::kAdmitted) {
    held_ += std::exchange(request.held, true) ? 0U : 1U;
    for (size_t i = 0; i < claim.parts.size(); ++i) {
      request.parts[i].counted = claim.parts[i].units;
    }
  }
  if (request.asking && kind == Grant::Kind::kUnknownLimit) {
    repeating_.emplace_back(now + kAskAgainAfter, claim.ticket);
  } else if (request.asking && grant != nullptr) {
    request.asking = false;
    request.verdict = *grant;
    decided_.push_back(claim.ticket);
  }
}

Instant Client::NextDeadline() const {
  Instant next = expiring_.empty() ? Instant::Never() : expiring_.front().first;
  next = repeating_.empty() ? next : std::min(next, repeating_.front().first);
  if (!has_hub()) {
    return next;
  }
  if (sent_.has_value()) {
    return std::min(next, sent_at_ + kResponseWithin);
  }
  if (!queue_.empty()) {
    next = std::min(next, QueueDue());
  }
  return held_ > 0 ? std::min(next, std::max(sent_at_ + kKeepalive, paused_until_)) : next;
}

}  // namespace aurora::remote
