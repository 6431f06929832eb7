#include "dataplane/limits/remote/client.h"

#include <algorithm>

namespace aurora::remote {

void Client::Attach(TotalsSync& totals) {
  totals_ = &totals;
  recovery_.emplace(totals, rng_.Next());
  cut_off_ = !has_hub() || SyncsTotals();
}

void Client::SetHubs(std::vector<quota::NodeId> hubs, const std::vector<quota::NodeId>& retiring) {
  const auto connected = [&](quota::NodeId hub) {
    return std::ranges::count(hubs, hub) > 0 || std::ranges::count(retiring, hub) > 0;
  };
  for (auto next = formers_.begin(); next != formers_.end();) {
    if (const quota::NodeId former = (next++)->first; !connected(former)) {
      Abandon(former);
    }
  }
  const bool stays = has_hub() && connected(hub_);
  hubs_ = std::move(hubs);
  if (!stays && has_hub()) {
    hub_ = hubs_.front();
    StartOver();
  }
  if (!has_hub()) {
    CutOff();
  } else if (!stays && !SyncsTotals()) {
    Reconnect();
  }
}

void Client::QueueAsked(Instant now) {
  for (const Ticket ticket : std::exchange(asked_, {})) {
    if (const auto found = requests_.find(ticket); found != requests_.end() && found->second.asking) {
      StartOrQueue(now, ticket, found->second);
    }
  }
}

void Client::StartOrQueue(Instant now, Ticket ticket, Request& request) {
  request.verdict = !cut_off_ && SyncsTotals() ? headroom_.Admit(now, request.parts, *totals_) : std::nullopt;
  if (request.verdict.has_value()) {
    request.verdict->ticket = ticket;
    request.asking = false;
    request.early = request.parts;
    decided_.push_back(ticket);
  }
  Queue(ticket, request);
}

void Client::CutOff() {
  if (!std::exchange(cut_off_, true)) {
    Abandon(hub_);
    StartOver();
  }
}

void Client::Reconnect() {
  cut_off_ = false;
  unanswered_since_ = Instant::Never();
  StartOver();
  if (totals_ != nullptr) {
    totals_->share().SetCutOff(false);
    totals_->Report();
  }
}

// Takes the place of a batch and its response.
void Client::UseShare() {
  for (const Ticket ticket : std::exchange(queue_, {})) {
    const auto found = requests_.find(ticket);
    if (found == requests_.end()) {
      continue;
    }
    Request& request = found->second;
    request.queued = false;
    request.Reserve({.account = nullptr, .unix_s = totals_->now().unix_seconds});
    if (request.asking) {
      AdmitLocally(ticket, request);
    } else {
      SettleLocally(found);
    }
  }
}

void Client::AdmitLocally(Ticket ticket, Request& request) {
  request.asking = false;
  request.verdict = totals_->share().Admit(request.parts, request.local.emplace());
  request.verdict->ticket = ticket;
  decided_.push_back(ticket);
  for (size_t i = 0; i < request.parts.size(); ++i) {
    request.parts[i].counted = request.local->units[i];
  }
  if (request.verdict->kind != Grant::Kind::kAdmitted) {
    request.local.reset();
  }
}

// A request that a hub has admitted is charged only what it costs beyond that, as after a change of hub.
void Client::SettleLocally(Requests::iterator found) {
  Request& request = found->second;
  headroom_.Release(std::exchange(request.early, {}));
  if (!request.local.has_value()) {
    request.local = totals_->share().Adopt(request.parts);
  }
  totals_->share().Settle(request.parts, *request.local);
  if (request.ended) {
    Erase(found);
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
  // The caller does not own the keeper, so a request that needs the totals waits for Next().
  headroom_.HasVerdicts(now, request.parts) ? StartOrQueue(now, ticket, request) : asked_.push_back(ticket);
  if (fail_open_ && !has_hub() && !UsesShare()) {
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
  bool news =
      request.held || request.former.has_value() || request.sent || request.local.has_value() || !request.early.empty();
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
    (request.former.has_value() ? formers_.at(*request.former).queue : queue_).push_back(ticket);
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
  RefundRest(request->second);
  held_ -= request->second.held ? 1U : 0U;
  if (request->second.local.has_value()) {
    totals_->share().Release(request->second.parts, *request->second.local);
  }
  requests_.erase(request);
  if (requests_.empty()) {
    queue_.clear();  // without a hub nothing else empties it
  }
}

// The hub in use knows none of the requests, except those that it holds as a former hub.
void Client::StartOver() {
  if (totals_ != nullptr) {
    totals_->Restart();
  }
  CloseAccount(std::exchange(account_, NewAccount()));
  sent_.reset();
  held_ = 0;
  queue_.clear();
  for (auto& [ticket, request] : requests_) {
    if (request.former.has_value()) {
      continue;
    }
    request.LeaveHub();
    if (!request.verdict.has_value() || request.verdict->kind == Grant::Kind::kAdmitted) {
      Queue(ticket, request);
    }
  }
}

void Client::ChangeHub() {
  Abandon(hub_);
  const auto next = HubRetires() ? hubs_.end() : std::find(hubs_.begin(), hubs_.end(), hub_) + 1;
  hub_ = next == hubs_.end() ? hubs_.front() : *next;
  StartOver();
}

void Client::Expire(Instant now) {
  if (unanswered_since_ != Instant::Never() && now >= unanswered_since_ + kCutOffAfter) {
    unanswered_since_ = Instant::Never();
    CutOff();
  }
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
    if (totals_ != nullptr && totals_->share().usable()) {
      CutOff();  // the hub responds, but its policy lacks the limit
      Queue(found->first, found->second);
      continue;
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

Instant Client::BatchDue() const {
  Instant due = SyncsTotals() ? totals_->due() : Instant::Never();
  if (!queue_.empty() && SendsClaims()) {
    due = std::min(due, QueueDue());
  }
  if (recovery_.has_value() && SendsClaims()) {
    due = std::min(due, recovery_->inquiry_due());
  }
  return std::max(held_ > 0 ? std::min(due, sent_at_ + kKeepalive) : due, paused_until_);
}

void Client::AddClaims(std::deque<Ticket>& queue, Batch& batch) {
  for (size_t parts = 0; !queue.empty() && parts < kPartsMax; queue.pop_front()) {
    if (const auto found = requests_.find(queue.front()); found != requests_.end()) {
      Request& request = found->second;
      // Also a request that has ended needs its verdict, which shows when a limit gets near its end.
      const bool judged = !request.asking && request.early.empty();
      const Claim::Kind kind = !judged ? Claim::Kind::kAdmit : request.ended ? Claim::Kind::kEnd : Claim::Kind::kUpdate;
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
}

std::optional<std::pair<quota::NodeId, Batch>> Client::Next(Instant now) {
  QueueAsked(now);
  Expire(now);
  ExpireFormers(now);
  if (HubRetires() && !sent_.has_value()) {
    HandOver();
  }
  if (totals_ != nullptr) {
    totals_->share().SetCutOff(cut_off_);
  }
  if (UsesShare()) {
    UseShare();
  }
  if (recovery_.has_value()) {
    recovery_->Step();
  }
  while (!queue_.empty() && !requests_.contains(queue_.front())) {
    queue_.pop_front();
  }
  queued_at_ = queue_.empty() ? Instant::Never() : std::min(queued_at_, now);
  if (sent_.has_value() || !has_hub() || now < BatchDue()) {
    return NextForFormer(now);
  }
  sent_number_ = ++number_;
  const bool first = held_ == 0 && !formers_.contains(hub_);
  Batch batch{.kind = first ? Batch::Kind::kFirstClaims : Batch::Kind::kClaims, .number = sent_number_};
  sent_totals_ = SyncsTotals() && now >= totals_->due();
  if (sent_totals_) {
    batch.totals = totals_->NextPage();
  }
  // After an absence the hub first gets the totals, because it may have lost its own.
  if (SendsClaims()) {
    AddClaims(queue_, batch);
  }
  if (recovery_.has_value() && SendsClaims()) {
    batch.receipts = recovery_->TakeInquiries();
  }
  Record(*account_, batch);
  sent_ = batch.claims;
  sent_at_ = now;
  unanswered_since_ = cut_off_ ? Instant::Never() : std::min(unanswered_since_, now);
  return std::pair(hub_, std::move(batch));
}

void Client::Receive(Instant now, quota::NodeId from, const Batch& batch) {
  if (ReceiveFromFormer(now, from, batch) || !sent_.has_value() || !has_hub() || from != hub_ ||
      batch.number != sent_number_) {
    return;
  }
  if (batch.kind != Batch::Kind::kGrants) {
    account_->journal.Discard();
  }
  if (batch.kind == Batch::Kind::kUnknownLeaf) {
    Abandon(hub_);
    StartOver();
    return;
  }
  if (batch.kind != Batch::Kind::kGrants) {
    paused_until_ = now + (SendsClaims() ? kAskAgainAfter : kReconnectAfter);
    ChangeHub();
    return;
  }

  hub_s_ = batch.stamp.hub_s;
  account_->journal.Confirm(now, batch);
  if (recovery_.has_value()) {
    recovery_->Receive(batch);
  }

  auto grant = batch.grants.begin();
  const std::vector<Claim> claims = *std::exchange(sent_, std::nullopt);
  for (const Claim& claim : claims) {
    const bool granted = grant != batch.grants.end() && grant->ticket == claim.ticket;
    Confirm(now, claim, granted ? &*grant++ : nullptr);
  }
  unanswered_since_ = Instant::Never();
  if (sent_totals_) {
    totals_->Receive(batch.totals, cut_off_);
  }
  if (cut_off_ && !SyncsTotals()) {
    cut_off_ = false;
  } else if (cut_off_ && totals_->delivered()) {
    Reconnect();
  }
}

void Client::Learn(Instant now, const Claim& claim, const Grant& grant) {
  headroom_.OnVerdict(now, claim.parts, grant);
  if (grant.kind == Grant::Kind::kExhausted && grant.position < std::min(claim.parts.size(), grant.left.size())) {
    totals_->share().OnExhausted(claim.parts[grant.position], std::max<int64_t>(grant.left[grant.position], 0));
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
    request.Reserve({.account = account_, .unix_s = hub_s_, .refundable = claim.kind == Claim::Kind::kAdmit});
    request.SetCounted(claim);
  }
  if (grant != nullptr && totals_ != nullptr) {
    Learn(now, claim, *grant);
  }
  if (!request.early.empty()) {
    // If the hub has rejected it, the request goes on, and is charged when it ends.
    headroom_.Release(std::exchange(request.early, {}));
    if (request.ended) {
      Queue(claim.ticket, request);
    }
  } else if (request.asking && kind == Grant::Kind::kUnknownLimit) {
    repeating_.emplace_back(now + kAskAgainAfter, claim.ticket);
  } else if (request.asking && grant != nullptr) {
    request.asking = false;
    request.verdict = *grant;
    decided_.push_back(claim.ticket);
  }
}

bool Client::HasDelivered(Ticket last) const {
  if (cut_off_ || (SyncsTotals() && !totals_->delivered())) {
    return false;
  }
  if (recovery_.has_value() && recovery_->pending()) {
    return false;
  }
  return std::none_of(requests_.begin(), requests_.upper_bound(last),
                      [](const auto& each) { return each.second.queued || each.second.sent; });
}

Instant Client::NextDeadline() const {
  Instant next = expiring_.empty() ? Instant::Never() : expiring_.front().first;
  next = repeating_.empty() ? next : std::min(next, repeating_.front().first);
  for (const auto& [hub, former] : formers_) {
    next = std::min(next, former.Deadline());
  }
  if (recovery_.has_value()) {
    next = std::min(next, recovery_->step_due());
  }
  if (!asked_.empty() || (UsesShare() && !queue_.empty()) || (HubRetires() && !sent_.has_value())) {
    return {};
  }
  if (!has_hub()) {
    return next;
  }
  next = unanswered_since_ == Instant::Never() ? next : std::min(next, unanswered_since_ + kCutOffAfter);
  if (sent_.has_value()) {
    return std::min(next, sent_at_ + kResponseWithin);
  }
  return std::min(next, BatchDue());
}

}  // namespace aurora::remote
