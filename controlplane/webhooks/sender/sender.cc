#include "controlplane/webhooks/sender/sender.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "controlplane/webhooks/sender/codec.h"
#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/crypto/sha256.h"
#include "shared/log/log.h"
#include "shared/schema/event_text.h"
#include "shared/schema/kinds.h"

namespace aurora::webhooks {
namespace {

constexpr std::string_view kMetaQueue = "webhook_queue";  // an aurora.v1.WebhookQueue in base64
constexpr size_t kWebhooksMax = 1000;
constexpr size_t kEventsPerTick = 200;
constexpr size_t kRequestThreads = 4;
constexpr size_t kTestsWaitingMax = 16;
// A node that does not send leaves a due delivery to the one that does for this long.
constexpr int64_t kOverdueMs = 3'000;
constexpr int64_t kFindHubsMs = 15'000;
// After this time, a reply that a full mailbox has dropped is no longer waited for.
constexpr int64_t kReplyWithinMs = 30'000;

std::string EventIdOf(const std::string& seed) {
  const crypto::Digest hash = crypto::Sha256Of(seed);
  return "evt_" + crypto::HexLower({reinterpret_cast<const char*>(hash.data()), 12});
}

bool Receives(const v1::WebhookSpec& webhook, const store::Event& event) {
  const int64_t created_ms = webhook.created_at().seconds() * 1000 + webhook.created_at().nanos() / 1'000'000;
  return event.at_ms >= created_ms &&
         (webhook.events().empty() || std::ranges::count(webhook.events(), event.type) > 0);
}

}  // namespace

struct Sender::Stored {
  Webhooks webhooks;
  v1::WebhookQueue queue;  // of the first read only
  std::vector<store::Event> events;

  absl::Status Read(store::Reader& reader, std::optional<int64_t> event_seq) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<store::Entry> rows, reader.List(schema::kWebhook, "", kWebhooksMax));
    for (const store::Entry& row : rows) {
      if (v1::WebhookSpec spec; spec.ParseFromString(*row.resolved) && spec.enabled()) {
        webhooks.emplace(row.id, std::move(spec));
      }
    }
    if (!event_seq.has_value() &&
        !queue.ParseFromString(crypto::Base64Decode(reader.Meta(kMetaQueue).value_or("")).value_or(""))) {
      queue.Clear();
    }
    AURORA_ASSIGN_OR_RETURN(events, reader.Events(event_seq.value_or(queue.event_seq()), kEventsPerTick));
    return absl::OkStatus();
  }
};

Sender::Sender(uv::Mailbox& mailbox, admin::Deps deps)
    : mailbox_(mailbox), deps_(std::move(deps)), alone_after_ms_(deps_.unix_ms() + kFindHubsMs) {}

void Sender::Stop() {
  stopping_ = true;
  requests_.reset();
}

void Sender::Tick() {
  if (deps_.unix_ms() < *reading_until_ms_) {
    return;
  }
  *reading_until_ms_ = deps_.unix_ms() + kReplyWithinMs;

  const auto stored = std::make_shared<Stored>();
  const bool has_work = !queue_.deliveries().empty() || unshared_ || unsaved_;
  const bool is_idle = event_seq_.has_value() && webhooks_.empty() && !has_work;
  auto on_read = [this, stored, is_idle, reading = reading_until_ms_](absl::Status status) {
    // Without webhooks and events, the result is not worth waking the loop.
    if (is_idle && stored->webhooks.empty() && stored->events.empty()) {
      *reading = 0;
      return;
    }
    (void)mailbox_.Post([this, stored, status = std::move(status)] {
      *reading_until_ms_ = 0;
      status.ok() ? OnRead(*stored) : Advance();
    });
  };
  deps_.store->Read([stored, seq = event_seq_](store::Reader& reader) { return stored->Read(reader, seq); },
                    std::move(on_read));
}

void Sender::OnRead(Stored& stored) {
  webhooks_ = std::move(stored.webhooks);
  if (!event_seq_.has_value()) {
    event_seq_ = stored.queue.event_seq();
    queue_.Merge(Decode(stored.queue));
    unshared_ = !queue_.deliveries().empty();
  }
  for (const store::Event& event : stored.events) {
    QueueEvent(event);
  }
  Trim();
  Advance();
  Save();
}

void Sender::QueueEvent(const store::Event& event) {
  event_seq_ = event.seq;
  unsaved_ = unsaved_ || !webhooks_.empty();
  const size_t before = queue_.deliveries().size();
  const std::string id = EventIdOf(node_id() + "/" + std::to_string(event.seq) + "/" + std::to_string(event.at_ms));
  const schema::EventText text = schema::SplitEventText(event.type, event.message);
  for (const auto& [name, webhook] : webhooks_) {
    if (Receives(webhook, event)) {
      queue_.Add(name, {id, event.at_ms, event.type, event.severity, std::string(text.message), node_id(),
                        std::string(text.details)});
    }
  }
  unshared_ = unshared_ || queue_.deliveries().size() != before;
}

void Sender::Trim() {
  const std::vector<Delivery> dropped = queue_.Trim(deps_.unix_ms());
  if (sends_ && !dropped.empty() && webhooks_.contains(dropped.front().webhook)) {
    log::Warn("events were dropped before a webhook accepted them",
              {{"webhook", dropped.front().webhook}, {"events", dropped.size()}});
  }
}

void Sender::Save() {
  if (std::exchange(unsaved_, false) && event_seq_.has_value()) {
    v1::WebhookQueue stored = Encode(queue_.deliveries());
    stored.set_event_seq(*event_seq_);
    deps_.store->SetMeta(std::string(kMetaQueue), crypto::Base64Encode(stored.SerializeAsString()));
  }
}

bool Sender::CanSend() const {
  const auto readable = [this](const auto& webhook) { return CanDecrypt(*deps_.config, webhook.second); };
  return !stopping_ && (deps_.cluster == nullptr || !deps_.cluster->IsLeaf()) &&
         std::ranges::any_of(webhooks_, readable);
}

bool Sender::HasDue(int64_t at_ms) const {
  return std::ranges::any_of(webhooks_, [&](const auto& webhook) {
    return !busy_.contains(webhook.first) && queue_.HasDue(webhook.first, at_ms);
  });
}

void Sender::Advance() {
  const int64_t now_ms = deps_.unix_ms();
  if (deps_.cluster == nullptr) {
    sends_ = true;
    Deliver();
    return;
  }
  if (now_ms < merging_until_ms_ || (!unshared_ && !HasDue(sends_ ? now_ms : now_ms - kOverdueMs))) {
    return;
  }
  merging_until_ms_ = now_ms + kReplyWithinMs;
  unshared_ = false;
  deps_.cluster->CallGroup(peers::Group::kHubs, peers::kSyncWebhooks, Encode(queue_.deliveries()),
                           [this](admin::PeerAnswers responses) {
                             (void)mailbox_.Post([this, responses = std::move(responses)] { OnMerged(responses); });
                           });
}

void Sender::OnMerged(const admin::PeerAnswers& responses) {
  merging_until_ms_ = 0;
  const bool leaf = deps_.cluster->IsLeaf();
  bool heard = false;
  bool outranked = false;
  for (const auto& [peer, response] : responses) {
    if (v1::WebhookQueue theirs; response.ok() && theirs.ParseFromString(*response)) {
      heard = true;
      outranked = outranked || (theirs.can_send() && peer < node_id());
      unsaved_ = (!leaf && queue_.Merge(Decode(theirs))) || unsaved_;
    }
  }
  if (leaf && heard && !unshared_) {  // the hubs have it all
    queue_ = Queue();
    unsaved_ = true;
  }
  if (heard) {
    alone_after_ms_ = 0;
  }
  Trim();
  // What this node had queued before its start may have been delivered since.
  sends_ = !outranked && deps_.unix_ms() >= alone_after_ms_ && CanSend();
  if (sends_) {
    Deliver();
  }
  if (!heard) {
    unshared_ = unshared_ || !responses.empty();  // the next tick tries again
  } else if (unshared_) {
    Advance();
  }
}

void Sender::Deliver() {
  for (const auto& [name, webhook] : webhooks_) {
    if (busy_.size() == kRequestThreads || busy_.contains(name) || !queue_.HasDue(name, deps_.unix_ms())) {
      continue;
    }
    unshared_ = unsaved_ = true;
    if (std::optional<Delivery> attempt = queue_.Begin(name, deps_.unix_ms())) {
      busy_.insert(name);
      Request(webhook, attempt->event, std::bind_front(&Sender::OnAttempt, this, *attempt));
    }
  }
}

void Sender::OnAttempt(const Delivery& attempt, const Outcome& outcome) {
  const bool delivered = outcome.error.empty();
  busy_.erase(attempt.webhook);
  queue_.End(attempt, delivered, outcome.retry_after_ms, deps_.unix_ms());
  if (delivered ? failing_.erase(attempt.webhook) > 0 : failing_.insert(attempt.webhook).second) {
    const std::string type = delivered ? "webhook_working" : "webhook_failing";
    const std::string text = "webhook " + attempt.webhook + (delivered ? " works again" : " fails: " + outcome.error);
    delivered ? log::Info(text, {{"event", type}}) : log::Warn(text, {{"event", type}});
    deps_.store->AppendEvent(delivered ? "info" : "warning", type, text);
  }
  unshared_ = unsaved_ = true;
  Advance();
  Save();
}

void Sender::Request(const v1::WebhookSpec& webhook, const Event& event, std::function<void(const Outcome&)> done) {
  if (requests_ == nullptr) {
    requests_ = std::make_unique<traffic::Worker>(kTestsWaitingMax, kRequestThreads + 1);
  }
  traffic::Worker::Task task = [this, webhook, event, done = std::move(done)](bool run) {
    const Outcome outcome = run ? Post(*deps_.config, webhook, event, deps_.unix_ms() / 1000, stopping_)
                                : Outcome{.error = "too many requests to webhooks are waiting"};
    while (!stopping_ && !mailbox_.Post([done, outcome] { done(outcome); }) && run) {
      std::this_thread::yield();  // without its outcome, the webhook would stay busy
    }
  };
  if (!requests_->Post(task)) {
    task(false);
  }
}

void Sender::HandleCalls(peers::Dispatcher& calls) {
  calls.Handle(peers::kSyncWebhooks,
               [this](const v1::WebhookQueue& theirs, const admin::Reply<v1::WebhookQueue>& reply) {
                 const bool posted = mailbox_.Post([this, reply, deliveries = Decode(theirs)] {
                   unsaved_ = queue_.Merge(deliveries) || unsaved_;
                   Trim();
                   v1::WebhookQueue ours = Encode(queue_.deliveries());
                   ours.set_can_send(CanSend());
                   reply(std::move(ours));
                 });
                 if (!posted) {
                   reply(Unavailable("it is stopping or overloaded"));
                 }
               });
}

void Sender::Test(const std::string& name, admin::Reply<v1::TestWebhookResponse> reply) {
  const auto webhook = std::make_shared<v1::WebhookSpec>();
  const auto read = [name, webhook](store::Reader& reader) {
    const absl::StatusOr<store::Entry> row = reader.Get(schema::kWebhook, name);
    return row.ok() && row->resolved.has_value() && webhook->ParseFromString(*row->resolved)
               ? absl::OkStatus()
               : NotFound("no Webhook \"" + name.substr(0, 200) + "\"");
  };
  const auto send = [this, reply, webhook] {
    const int64_t began_ms = deps_.unix_ms();
    const Event event{EventIdOf(crypto::UuidV4()), began_ms, "test", "info", "This is a test event.", node_id()};
    Request(*webhook, event, [this, reply, began_ms](const Outcome& outcome) {
      v1::TestWebhookResponse response;
      response.set_delivered(outcome.error.empty());
      response.set_status(outcome.status);
      response.set_error(outcome.error);
      response.set_took_ms(deps_.unix_ms() - began_ms);
      reply(std::move(response));
    });
  };
  deps_.store->Read(read, [this, reply, send](const absl::Status& status) {
    if (!status.ok() || !mailbox_.Post(send)) {
      reply(status.ok() ? Unavailable("this node is stopping or overloaded") : status);
    }
  });
}

}  // namespace aurora::webhooks
