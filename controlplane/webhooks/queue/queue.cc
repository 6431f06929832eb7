#include "controlplane/webhooks/queue/queue.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "shared/base/utf8.h"
#include "shared/schema/webhook_events.h"

namespace aurora::webhooks {
namespace {

using State = Delivery::State;

// After the first failed attempt, the second one, and so on. The last one repeats.
constexpr std::array<int64_t, 8> kRetryMs = {1'000, 5'000, 15'000, 60'000, 300'000, 900'000, 1'800'000, 3'600'000};
// How much later than one node another one reports something that does not last.
constexpr int64_t kSameIncidentMs = 600'000;

auto OrderOf(const Delivery& delivery) {
  return std::tie(delivery.event.at_ms, delivery.event.id, delivery.webhook);
}

// "budget NAME: 80 % of its 5 USD is spent (details)". The limit is part of the subject, so that the alert of a raised
// budget is no duplicate of the one before. The details are not, and may contain any text.
std::string SubjectOf(const schema::WebhookEvent& kind, std::string_view message) {
  std::string_view limit;
  if (kind.topic == "budget") {
    message = message.substr(0, message.find(" USD is spent"));
    limit = message.substr(std::min(message.rfind(' '), message.size()));
  }
  const size_t end = kind.after_subject.empty() ? message.size() : message.rfind(kind.after_subject);
  return std::string(kind.topic) + " " + std::string(message.substr(0, end)) + std::string(limit);
}

void Finish(Delivery& delivery, State state) {
  delivery.state = state;
  delivery.event.message = std::string();
  delivery.event.details = std::string();
}

}  // namespace

void Queue::Add(const std::string& webhook, Event event) {
  const schema::WebhookEvent* const kind = schema::FindWebhookEvent(event.type);
  if (kind == nullptr) {
    return;
  }
  event.message = ValidUtf8(event.message);
  event.message.resize(Utf8PrefixSize(std::string_view(event.message).substr(0, kMessageBytesMax)));
  Delivery delivery{.webhook = webhook, .event = std::move(event), .subject = {}};
  delivery.subject = SubjectOf(*kind, delivery.event.message);
  delivery.next_ms = delivery.event.at_ms;
  Merge({&delivery, 1});
}

bool Queue::Merge(std::span<const Delivery> others) {
  bool changed = false;
  for (const Delivery& other : others) {
    const auto at = std::lower_bound(deliveries_.begin(), deliveries_.end(), other,
                                     [](const Delivery& a, const Delivery& b) { return OrderOf(a) < OrderOf(b); });
    if (at == deliveries_.end() || OrderOf(*at) != OrderOf(other)) {
      deliveries_.insert(at, other);
      changed = true;
    } else if (std::tie(other.state, other.step, other.next_ms) > std::tie(at->state, at->step, at->next_ms)) {
      *at = other;
      changed = true;
    }
  }
  return changed;
}

std::vector<Delivery> Queue::Trim(int64_t now_ms) {
  std::vector<Delivery> dropped;
  const auto drop = [&](std::vector<Delivery>::iterator at) {
    if (at->state == State::kPending) {
      dropped.push_back(std::move(*at));
    }
    deliveries_.erase(at);
  };
  while (!deliveries_.empty() && now_ms - deliveries_.front().event.at_ms > kKeptMs) {
    drop(deliveries_.begin());
  }
  // Finished deliveries keep some room, or a node that has yet to hear of the latest ones would bring them back.
  constexpr size_t kFinishedMin = kDeliveriesMax / 4;
  while (deliveries_.size() > kDeliveriesMax) {
    std::map<std::string_view, size_t> pending;
    size_t finished = 0;
    for (const Delivery& delivery : deliveries_) {
      ++(delivery.state == State::kPending ? pending[delivery.webhook] : finished);
    }
    // One endpoint that is down must not push out the events of the others.
    const auto fullest =
        std::ranges::max_element(pending, [](const auto& a, const auto& b) { return a.second < b.second; });
    drop(std::find_if(deliveries_.begin(), deliveries_.end(), [&](const Delivery& delivery) {
      return finished > kFinishedMin ? delivery.state != State::kPending
                                     : delivery.state == State::kPending && delivery.webhook == fullest->first;
    }));
  }
  return dropped;
}

std::optional<size_t> Queue::NextDue(std::string_view webhook, int64_t now_ms) const {
  std::set<std::string_view> waiting;
  for (size_t i = 0; i < deliveries_.size(); ++i) {
    const Delivery& delivery = deliveries_[i];
    if (delivery.state == State::kPending && delivery.webhook == webhook && waiting.insert(delivery.subject).second &&
        delivery.next_ms <= now_ms) {
      return i;
    }
  }
  return std::nullopt;
}

bool Queue::HasDue(std::string_view webhook, int64_t now_ms) const {
  return NextDue(webhook, now_ms).has_value();
}

// A report is a duplicate if the nearest delivered one says the same, and its node has not said so in between: a node
// reports an incident once.
bool Queue::IsDuplicate(size_t position) const {
  const Delivery& report = deliveries_[position];
  const schema::WebhookEvent* const kind = schema::FindWebhookEvent(report.event.type);
  const int64_t window_ms = kind != nullptr && kind->lasts ? kKeptMs : kSameIncidentMs;
  const auto is_repeated_in = [&](auto first, const auto& last) {
    for (; first != last && std::abs(first->event.at_ms - report.event.at_ms) <= window_ms; ++first) {
      if (first->webhook != report.webhook || first->subject != report.subject) {
        continue;
      }
      const bool same_type = first->event.type == report.event.type;
      const bool same_node = first->event.node_id == report.event.node_id;
      if (first->state == State::kDelivered || (same_type && same_node)) {
        return same_type && !same_node;
      }
    }
    return false;
  };
  const auto at = deliveries_.begin() + static_cast<std::ptrdiff_t>(position);
  return is_repeated_in(std::make_reverse_iterator(at), deliveries_.rend()) ||
         is_repeated_in(at + 1, deliveries_.end());
}

std::optional<Delivery> Queue::Begin(std::string_view webhook, int64_t now_ms) {
  while (const std::optional<size_t> position = NextDue(webhook, now_ms)) {
    Delivery& delivery = deliveries_[*position];
    if (IsDuplicate(*position)) {
      Finish(delivery, State::kDuplicate);
      continue;
    }
    delivery.step = delivery.attempts() * 2 + 1;
    delivery.next_ms = now_ms + kAttemptMs;
    return delivery;
  }
  return std::nullopt;
}

void Queue::End(const Delivery& attempt, bool delivered, int64_t retry_after_ms, int64_t now_ms) {
  Delivery ended = attempt;
  ++ended.step;
  const int64_t backoff_ms = kRetryMs[std::min<size_t>(ended.attempts(), kRetryMs.size()) - 1];
  ended.next_ms = now_ms + std::clamp(retry_after_ms, backoff_ms, kRetryMs.back());
  if (delivered) {
    Finish(ended, State::kDelivered);
  }
  Merge({&ended, 1});
}

}  // namespace aurora::webhooks
