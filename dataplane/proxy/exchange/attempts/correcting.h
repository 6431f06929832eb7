// Correcting: the retry after a provider has rejected a parameter. It is a view of the request.
// Source: docs/reference/capabilities.md#rejected-parameters. Thread: one loop. Pure. Lifetime: one call.
// Always: at each target a request has one such retry, one more for its nulls, and a few for a token limit that exceeds
// the context. They do not count against max_retries. Only a success makes corrections apply to later requests.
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
    return HasCorrections() || (memory != nullptr && memory->MayKnow(attempts_.latest().target_id, context_.now));
  }
  void AddTo(translation::Task& task) const;

  // Whether OnResponse needs the body of this response.
  bool Reads(const http::Head& head) const { return (head.status == 400 || head.status == 422) && MayRetry(head); }
  // Whether OnResponse will retry after this error.
  bool CanCorrect(const http::Head& head, llm::FailureClass in_body, std::string_view body) const {
    return MayCorrect(head, in_body) && !Diagnose(in_body, body).empty();
  }
  // Call this before Attempts::OnResponse. True: it has taken that call's place, and another attempt follows.
  bool OnResponse(const http::Head& head, llm::FailureClass in_body, std::string_view body) {
    if (HasCorrections() && head.status == 200 && in_body == llm::FailureClass::kNone) [[unlikely]] {
      Remember();
    }
    return MayCorrect(head, in_body) && PlanRetry(head.status, in_body, body);
  }

 private:
  // Whether this request has been corrected at any target.
  bool HasCorrections() const { return attempts_.log_ != nullptr && !attempts_.log_->corrections.empty(); }
  // Some servers report a full context in the first event of a stream.
  bool MayCorrect(const http::Head& head, llm::FailureClass in_body) const {
    return in_body == llm::FailureClass::kContextWindow ? MayRetry(head)
                                                        : in_body == llm::FailureClass::kNone && Reads(head);
  }
  // Whether the current target has had its retry for a rejected parameter.
  bool HasRetried() const {
    return attempts_.log_ != nullptr && (attempts_.log_->corrected & attempts_.target_bit()) != 0;
  }
  bool MayRetry(const http::Head& head) const;
  bool HasRetryLeft(dialect::Correction::Kind kind) const;
  std::vector<dialect::Correction> Diagnose(llm::FailureClass in_body, std::string_view error) const;
  std::vector<dialect::Correction> DiagnoseSent(std::string_view error) const;
  bool PlanRetry(int status, llm::FailureClass in_body, std::string_view error);
  void Remember() const;
  uint64_t Scope() const;

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  const Upstream& upstream_;
};

}  // namespace aurora::exchange
