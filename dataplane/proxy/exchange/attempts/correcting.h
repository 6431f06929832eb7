// Correcting: the retry after a provider has rejected a parameter. It is a view of the request.
// Source: docs/reference/capabilities.md#rejected-parameters. Thread: one loop. Pure. Lifetime: one call.
// Always: a request has one such retry at each target, which does not count against max_retries. Only a success makes
// its corrections apply to later requests.
#pragma once

#include <string_view>

#include "dataplane/proxy/exchange/attempts/correction_memory.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"

namespace aurora::exchange {

class Correcting {
 public:
  Correcting(ClientSide& client, Routing& routing, const Upstream& upstream)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        upstream_(upstream) {}

  // False: the current target gets the request without corrections.
  bool MayApply() const {
    const CorrectionMemory* const memory = context_.options.corrections.get();
    return HasRetried() || (memory != nullptr && memory->MayKnow(attempts_.latest().target_id, context_.now));
  }
  void AddTo(translation::Task& task) const;

  // Whether OnResponse needs the body of this response.
  bool Reads(const http::Head& head) const { return (head.status == 400 || head.status == 422) && MayRetry(head); }
  // Whether OnResponse will retry after this error.
  bool CanCorrect(const http::Head& head, llm::FailureClass in_body, std::string_view body) const {
    return Reads(head) && in_body == llm::FailureClass::kNone && !Diagnose(body).empty();
  }
  // Call this before Attempts::OnResponse. True: it has taken that call's place, and another attempt follows.
  bool OnResponse(const http::Head& head, llm::FailureClass in_body, std::string_view body) {
    if (HasRetried() && head.status == 200 && in_body == llm::FailureClass::kNone) [[unlikely]] {
      Remember();
    }
    return Reads(head) && in_body == llm::FailureClass::kNone && PlanRetry(head.status, body);
  }

 private:
  bool HasRetried() const {
    return attempts_.log_ != nullptr && (attempts_.log_->corrected & attempts_.target_bit()) != 0;
  }
  bool MayRetry(const http::Head& head) const;
  std::vector<dialect::Correction> Diagnose(std::string_view error) const;
  bool PlanRetry(int status, std::string_view error);
  void Remember() const;
  uint64_t Scope() const;

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  const Upstream& upstream_;
};

}  // namespace aurora::exchange
