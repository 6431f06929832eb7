// Quotas: keeps attempts within the quotas of their providers, and tells the pacer what their responses show.
// Source: docs/reference/capacity.md. Thread: one loop. Pure. Lifetime: one call; it is a view of the request.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"

namespace aurora::exchange {

struct Attempt;  // dataplane/proxy/exchange/state/upstream.h

class Quotas {
 public:
  Quotas(ClientSide& client, Routing& routing)
      : context_(client.context()), client_(client), routing_(routing), attempts_(routing.attempts) {}

  // Under the strategy `latency`, puts the target first at which the cluster has placed the conversation.
  void Place();
  // Returns true if the attempt that has just begun may be sent. It takes no lock.
  bool TakeRoom(std::unique_ptr<capacity::Permit>& permit);
  // Returns true if another target has room now. The next attempt then goes there.
  bool ReserveElsewhere();

  // Creates Routing::queued for these choices.
  void OpenQueue(std::span<const Choice> choices);
  // Asks for room at the first `choices`. `may_be_last_resort`: no other attempt of the request can still run.
  void TakeTicket(size_t choices, Duration patience, bool may_be_last_resort);
  // Ends the wait for a ticket, and returns true if it was granted.
  bool Redeem();
  void LeaveQueue();
  capacity::Waiter::Option OptionOf(Choice choice) const;
  Duration QueueTime(Choice choice) const { return attempts_.targets().QueueTimeAt(choice.target); }

  // `in_body` is the failure that the start of `body` shows. Returns it, or a more precise one.
  llm::FailureClass OnResponse(capacity::Permit* permit, const http::Head& head, llm::FailureClass in_body,
                               std::string_view body);
  // More of a paced response has arrived, which may have reported its input.
  void OnProgress(Attempt& attempt, bool is_previewed);

 private:
  bool Apply() const;
  capacity::QuotaSpec SpecOf(Choice choice, uint64_t target_id) const;
  llm::FailureClass OnObjection(capacity::Permit* permit, const http::Head& head, std::string_view body);

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
};

}  // namespace aurora::exchange
