// State: what an exchange holds for one request, and Attempt: what it holds for one attempt. The stages
// (dataplane/proxy/exchange/stages.h) work on them.
// Thread: one loop. Bounds: Exchange asserts its size, so that an idle stream needs no more than 4 KiB in total.
// Always: a member's destructor uses only those above it. Another attempt or another workflow begins by destroying the
// object of the previous one, so nothing is reset by hand.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/objects/isolation/object_access.h"
#include "dataplane/proxy/exchange/attempts/attempts.h"
#include "dataplane/proxy/exchange/ending.h"
#include "dataplane/proxy/exchange/phase.h"
#include "dataplane/proxy/exchange/response/preview.h"
#include "dataplane/proxy/exchange/response/response_relay.h"
#include "dataplane/routing/capacity/permit.h"

namespace aurora::exchange {

struct Attempt {
  Attempt(const Context& context, ClientRequest& request, ClientResponse& client, Tracer& tracer)
      : relay(context, request, client, tracer) {}

  std::unique_ptr<translation::Translation> translation;  // null: the request is relayed
  std::unique_ptr<capacity::Permit> permit;               // null: its quota is not paced
  ResponsePreview preview;
  ResponseRelay relay;
};

// The attempts of a request follow each other in one lane. A hedge is an attempt in a second one.
struct Lane {
  Phase phase = Phase::kIdle;
  Instant deadline = Instant::Never();
  Attempts::Latest latest;
  std::optional<Attempt> attempt;
};

// From when a request finds its target full until an attempt begins.
struct Queued {
  std::vector<Choice> choices;
  std::vector<capacity::Waiter::Option> options;  // of each choice
  std::optional<capacity::Ticket> ticket;
  Instant since;
  std::optional<Choice> granted;
  std::unique_ptr<capacity::Permit> permit;
};

// From when a slow attempt may get a second one until their race ends. Neither begins its relay before that.
struct Hedge {
  bool running() const { return due == Instant::Never(); }

  Instant due;
  std::string model;  // of the first attempt
};

struct State {
  // Kept if the targets of a request have different workflows, or if another node may have to start again.
  struct Workflows {
    size_t bytes() const { return body.size() + received.size(); }
    std::string_view original() const { return (received.empty() ? body : received).view(); }

    memory::BodyBuffer body;        // as the first workflow got it
    memory::BodyBuffer received;    // as the client sent it, if that differs: with the ids that name their owner
    const void* applied = nullptr;  // the workflow whose filters have run
    bool budget = false;            // at least one of them has budgets on
    bool switched = false;          // the first one has been replaced
    bool differ = false;
  };
  // What follows a reply. Status 0: none came in time.
  using Then = std::function<Ended(int status, std::string_view body, Outbox& out)>;
  struct Wait {
    steps::PendingCall call;
    Then then;
  };

  // A request exists as it was received, as a filter or a translation has changed it, and in the socket's write queue.
  static constexpr uint64_t kRequestCopies = 3;

  explicit State(Context& of_loop) : context(of_loop) {}

  Ended Await(Phase next, Duration timeout) {
    lane->phase = next;
    lane->deadline = context.now + timeout;
    return {};
  }
  Ended Await(Phase next, steps::Question question, Then then, Outbox& out);
  // Runs a job on another thread. It may read the request.
  Ended Offload(std::shared_ptr<steps::Job> job, std::function<Ended(Outbox& out)> then, Outbox& out);
  // Counts the request, its filters and `bytes` against the budget for bodies in flight.
  Rejected FitMemory(uint64_t bytes);
  // The request and the copies that filters and translations hold. The write queue is charged to its connection.
  uint64_t KeptBytes() const;
  // Gives back the room for copies once the request is sent, because a provider may stay silent for minutes.
  void ShrinkMemory() {
    if (lease.bytes() > 0) {
      (void)lease.Resize(std::min(lease.bytes(), KeptBytes()));
    }
  }
  // Takes that room again for another attempt. Absent: it may start. Otherwise the request waits in kBackoff, or ends.
  std::optional<Ended> RegainMemory();
  // Copies the request into a member of `workflows`.
  void KeepRequest(memory::BodyBuffer Workflows::* copy);
  // The client of a stream gets comments while it waits.
  void KeepAlive() {
    if (request.stream() && client.keepalive_at() == Instant::Never() && !client.old_client()) {
      client.EnableKeepAlive(request.takes_comments());
    }
  }

  Instant total_deadline() const {
    return lane->attempt.has_value() && (lane->attempt->relay.streaming() || attempts.latest().opened)
               ? Instant::Never()
               : attempts.deadline();
  }
  bool replayable() const { return request.held() && !client.committed(); }
  bool may_hand_over() const { return context.gate != nullptr || may_detour; }
  bool switches_workflows() const { return workflows != nullptr && workflows->differ; }
  bool races() const { return hedge != nullptr && hedge->running(); }
  bool budgets() const { return switches_workflows() ? workflows->budget : filters.features().budget; }
  model::UsageRecord& record() { return settlement.record(); }

  Context& context;
  Lane* lane = &first_lane;  // The stages work on this one.
  admission::Admission admission{context};
  settlement::Settlement settlement{context};
  ClientRequest request{context};
  [[no_unique_address]] Attempts attempts{context, first_lane.latest};  // The next three fit into its padding.
  bool may_detour : 1 = false;
  bool may_offload : 1 = false;                    // to a current peer, if the policy of this node is outdated
  uint8_t without_responses = 0;                   // bit mask: the targets that have responded to /responses with 404
  uint16_t discard_left = 0;                       // bytes, in kDiscard
  std::unique_ptr<objects::ObjectAccess> objects;  // null: no stored object is concerned
  routing::Expansion expanded;                     // The route of `attempts` points into it.
  std::unique_ptr<Workflows> workflows;            // null: all targets have the same one
  RequestFilters filters;
  CacheLookup cache;
  Tracer tracer;
  ClientResponse client{context, record()};
  memory::BodyLease lease;
  Lane first_lane;
  std::unique_ptr<Lane> second_lane;
  std::unique_ptr<Queued> queued;
  std::unique_ptr<Hedge> hedge;
  std::unique_ptr<Wait> wait;
};

}  // namespace aurora::exchange
