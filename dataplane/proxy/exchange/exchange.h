// Exchange: one request and its response, from the parsed head until usage is recorded. It is a pure state machine over
// both sides and a timer.
// Source: docs/internals/adr/0001-sans-io-cores.md. Thread: pure; owned by one loop. Time: `Context::now`, never a
// clock. Memory: bounded by Options.
// Borrowing: spans given to a call must live until the Outbox of that call is drained. The Exchange copies what it
// needs longer into a pooled buffer.
// The driver parses with http::Decoder, calls one or more of the methods below with the same Outbox, drains it, and
// sets its timer to NextDeadline(). After `finished` it may call Reset() and reuse the object.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/http/response_writer/answer_writer.h"
#include "dataplane/proxy/exchange/context.h"
#include "dataplane/proxy/exchange/outbox.h"
#include "shared/base/time.h"
#include "shared/http/message.h"

namespace aurora::routing {
struct Route;  // dataplane/routing/router/route.h
}

namespace aurora::exchange {

struct Pipeline;  // dataplane/proxy/exchange/exchange.cc

enum class UpstreamFailure : uint8_t { kResolve, kConnect, kTls, kProxy, kReset, kTimeout, kBadResponse, kShutdown };

class Exchange {
 public:
  explicit Exchange(Context& context);
  ~Exchange();
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  // Client side, as the request's decoder reports it.
  void RequestHead(const http::Head& head, Outbox& out);
  void RequestBody(std::string_view bytes, Outbox& out);
  void RequestEnd(Outbox& out);
  // Memory into which the next at most `left` bytes of the body may be read, so that RequestBody need not copy them.
  // Empty if that would save little. Valid until the next call.
  std::span<char> BodyRoom(uint64_t left);
  void RequestError(int status, std::string_view code, std::string_view message, Outbox& out);  // framing error
  void ClientClosed(Outbox& out);

  // Upstream side. UpstreamReady: the dialled connection can be written to; `reused`: it came from the pool.
  void UpstreamReady(bool reused, Outbox& out);
  // The driver did not write the output of UpstreamReady: the loop had stalled, and the gate was closed by then.
  void WriteRefused(Outbox& out);
  // Before RequestHead: the driver has saved the headers, so it can act on Outbox::detour.
  void AllowDetour();
  // After AllowDetour: the request may also leave because the policy of this node is outdated.
  void AllowOffload();
  // Before RequestHead: the node that the client has called could not use the provider.
  void NoteDetoured();
  // Context::detours has a new table.
  void DetoursChanged(Outbox& out);
  // After Outbox::hand_over: the body before any filter, whether it was decompressed, the hash of the caller's key, and
  // the dialect for errors.
  std::string_view held_body() const;
  bool inflated() const;
  const model::SecretHash& key_hash() const;
  model::Dialect dialect() const;
  // What the request holds of Context::bodies. The driver may take it over for a job that is still running.
  memory::BodyLease& lease();
  // The request is admitted, and RequestEnd or Tick will start the work on its body.
  bool awaits_body() const;
  // A long body is arriving, or the rest of a rejected one.
  bool reads_in_bulk() const;
  memory::Owner owner() const;
  // A guardrail has called a model and got this response. Returns the record of that call.
  model::UsageRecord ChargeCall(const steps::Call& call, std::string_view response);
  void UpstreamFailed(UpstreamFailure failure, std::string_view detail, Outbox& out);
  void ResponseHead(const http::Head& head, Outbox& out);
  void ResponseBody(std::string_view bytes, Outbox& out);
  void ResponseEnd(bool reusable, Outbox& out);

  // With Outbox::dial: which server of the provider's pool; "": any.
  std::string_view server_address() const;
  // Likewise: the host of another service of the provider's cloud; "": the provider's own.
  std::string service_host() const;
  // Of a connection that is parked (Outbox::parking). The driver drains the outbox after each. ParkedEnd: in any way.
  void ParkedHead(const http::Head& head, Outbox& out);
  void ParkedBody(std::string_view bytes, Outbox& out);
  void ParkedEnd(Outbox& out);

  // The complete reply to an Outbox::ask that has not been cancelled. Status 0: there is none.
  void Replied(int status, std::string_view body, Outbox& out);

  // Backpressure: the bytes that the driver still holds for that side rose above the high watermark, or fell below the
  // low one.
  void ClientBlocked(Outbox& out) { SetClientBlocked(true, out); }
  void ClientDrained(Outbox& out) { SetClientBlocked(false, out); }
  // Only a large batch file is written while it arrives. Other requests have no source to pause.
  void UpstreamBlocked(Outbox& out) { SetUpstreamBlocked(true, out); }
  void UpstreamDrained(Outbox& out) { SetUpstreamBlocked(false, out); }

  void Tick(Outbox& out);  // at or after NextDeadline(); an early call does nothing
  Instant NextDeadline() const;

  // The policy changed while the exchange runs. Ends the exchange if its key no longer works
  // (docs/reference/rotation.md#client-keys).
  void PolicyChanged(const std::shared_ptr<const model::Snapshot>& latest, Outbox& out);

  // The node is draining: the answer will say Connection: close.
  void CloseAfterResponse();
  // The process ends: a running request gets an error answer, a running stream an error event.
  void ShutDown(Outbox& out);

  bool finished() const;
  // The state of a running request, for display to operators. It contains nothing of the request's content.
  struct Running {
    std::string_view phase;  // what it waits for; a constant
    answer::Framing framing = answer::Framing::kNotBegun;
    Duration age;
    uint32_t attempts = 0;
  };
  Running running() const;
  const model::UsageRecord& record() const;  // final once finished() is true
  // The targets that admission has left, in their order; none before the request is routed. Valid until Reset.
  const routing::Route& route() const;
  void Reset();
  // What the guardrails have found in the request so far. record() has it only at the end.
  model::Findings Findings() const;

 private:
  void SetClientBlocked(bool blocked, Outbox& out);
  void SetUpstreamBlocked(bool blocked, Outbox& out);

  std::unique_ptr<Pipeline> pipeline_;
};

}  // namespace aurora::exchange
