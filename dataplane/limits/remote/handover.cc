// Client: a change of hub while the former one still works. It repeats no claim, and loses no refund.
#include <algorithm>

#include "dataplane/limits/remote/client.h"

namespace aurora::remote {

Instant Client::Former::Deadline() const {
  if (sent.has_value()) {
    return sent_at + kResponseWithin;
  }
  return sent_at + (queue.empty() ? kKeepalive : Duration());
}

bool Client::HubRetires() const {
  return has_hub() && std::ranges::count(hubs_, hub_) == 0;
}

// Requires that no batch is on its way, so that this leaf knows what the hub has counted.
void Client::HandOver() {
  queue_.clear();
  for (auto& [ticket, request] : requests_) {
    if (request.former.has_value()) {
      continue;
    }
    if (std::exchange(request.held, false)) {
      request.former = hub_;
      ++formers_[hub_].held;
    }
    if (std::exchange(request.queued, false)) {
      Queue(ticket, request);
    }
  }
  held_ = 0;
  hub_ = hubs_.front();
  if (totals_ != nullptr) {
    totals_->Restart();
  }
}

// Its requests go on as after the failure of the hub in use.
void Client::Abandon(quota::NodeId former) {
  if (formers_.erase(former) == 0) {
    return;
  }
  for (auto& [ticket, request] : requests_) {
    if (request.former == former) {
      request.former.reset();
      request.queued = request.sent = false;
      Queue(ticket, request);
    }
  }
}

void Client::ExpireFormers(Instant now) {
  for (auto next = formers_.begin(); next != formers_.end();) {
    if (const auto& [hub, former] = *next++; former.sent.has_value() && now >= former.Deadline()) {
      Abandon(hub);
    }
  }
}

std::optional<std::pair<quota::NodeId, Batch>> Client::NextForFormer(Instant now) {
  for (auto& [hub, former] : formers_) {
    if (!former.sent.has_value() && now >= former.Deadline()) {
      Batch batch{.number = ++number_};
      AddClaims(former.queue, batch);
      former.sent = batch;
      former.sent_at = now;
      return std::pair(hub, std::move(batch));
    }
  }
  return std::nullopt;
}

bool Client::ReceiveFromFormer(quota::NodeId from, const Batch& response) {
  const auto found = formers_.find(from);
  if (found == formers_.end()) {
    return false;
  }
  Former& former = found->second;
  if (!former.sent.has_value() || former.sent->number != response.number) {
    return false;
  }
  if (response.kind != Batch::Kind::kGrants) {
    Abandon(from);
    return true;
  }
  for (const Claim& claim : former.sent->claims) {
    const auto request = requests_.find(claim.ticket);
    request->second.sent = false;
    for (size_t i = 0; i < claim.parts.size(); ++i) {
      request->second.parts[i].counted = claim.parts[i].units;
    }
    if (claim.kind == Claim::Kind::kEnd) {
      Erase(request);
      --former.held;
    }
  }
  former.sent.reset();
  if (former.held == 0) {
    formers_.erase(found);
  }
  return true;
}

}  // namespace aurora::remote
