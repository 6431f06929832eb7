// Sender: queues this node's events for the webhooks, merges its queue with those of the hubs, and delivers it if no
// hub with a lower id can. Source: docs/reference/webhooks.md.
// Thread: Tick and Stop on the control loop, which owns all state; Respond and Test on any. Requests run on threads of
// its own. Lifetime: `deps` is copied; what it points to, and the mailbox, outlive Stop.
// Always: a node of a cluster merges with the hubs right before it begins an attempt, and right after.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/peers/dispatcher.h"
#include "controlplane/webhooks/queue/queue.h"
#include "controlplane/webhooks/sender/endpoint.h"
#include "shared/uv/mailbox.h"

namespace aurora::webhooks {

class Sender {
 public:
  Sender(uv::Mailbox& mailbox, admin::Deps deps);

  // Call it about once a second.
  void Tick();
  void HandleCalls(peers::Dispatcher& calls);
  // For admin::Deps::test_webhook.
  void Test(const std::string& name, admin::Reply<v1::TestWebhookResponse> reply);
  // Cancels the running requests and waits for them.
  void Stop();

 private:
  using Webhooks = std::map<std::string, v1::WebhookSpec>;
  struct Stored;

  void OnRead(Stored& stored);
  void QueueEvent(const store::Event& event);
  void Advance();
  void OnMerged(const admin::PeerAnswers& responses);
  void Deliver();
  void OnAttempt(const Delivery& attempt, const Outcome& outcome);
  // `done` runs on the control loop.
  void Request(const v1::WebhookSpec& webhook, const Event& event, std::function<void(const Outcome&)> done);
  void Trim();
  void Save();
  bool CanSend() const;
  bool HasDue(int64_t at_ms) const;
  const std::string& node_id() const { return deps_.config->cluster.node_id; }

  uv::Mailbox& mailbox_;
  const admin::Deps deps_;
  Webhooks webhooks_;  // the enabled ones
  Queue queue_;
  std::optional<int64_t> event_seq_;  // of the last event that was read; absent: the stored queue is not loaded yet
  int64_t alone_after_ms_ = 0;        // until then, a node that has just started sends only after a hub has responded
  int64_t merging_until_ms_ = 0;      // a merge is under way
  bool unshared_ = false;             // the hubs lack a change of the queue
  bool unsaved_ = false;
  bool sends_ = false;             // by the last merge
  std::set<std::string> busy_;     // the webhooks with a running attempt
  std::set<std::string> failing_;  // those whose last attempt has failed
  // A read of the store is under way. The store's thread may clear it after this object is gone.
  const std::shared_ptr<std::atomic<int64_t>> reading_until_ms_ = std::make_shared<std::atomic<int64_t>>(0);
  std::atomic<bool> stopping_{false};
  std::unique_ptr<traffic::Worker> requests_;  // null until the first one
};

}  // namespace aurora::webhooks
