#include "dataplane/proxy/exchange/attempts/correcting.h"

#include <algorithm>

#include "dataplane/http/headers/betas.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/proxy/exchange/attempts/fallback.h"
#include "dataplane/proxy/exchange/attempts/target.h"
#include "dataplane/translate/translator/correct.h"
#include "dataplane/translate/translator/target_defaults.h"

namespace aurora::exchange {
namespace {

bool AllowsCorrections(const translation::Task& task) {
  const routes::Action action = task.route->action;
  return (action == routes::Action::kGenerate || action == routes::Action::kCountTokens) &&
         translation::CapabilitiesOfModel(task).adapt_relayed != provider::Capabilities::Relayed::kUnchanged;
}

// These corrections have retries of their own, and are no reason to suspect other parameters.
bool HasOwnRetries(dialect::Correction::Kind kind) {
  return kind == dialect::Correction::Kind::kNulls || kind == dialect::Correction::Kind::kRoom;
}

}  // namespace

uint64_t Correcting::Scope() const {
  const std::string_view model = routing::UpstreamName(client_.catalog(), attempts_.target(), client_.request.model());
  return std::hash<std::string_view>()(
      context_.arena->Join({client_.admission.key().id, "\n", attempts_.provider()->name, "\n", model}));
}

[[gnu::cold]] void Correcting::AddTo(translation::Task& task) const {
  if (!AllowsCorrections(task)) {
    return;
  }
  if (context_.options.corrections != nullptr) {
    task.corrections = context_.options.corrections->Recall(Scope(), context_.now);
  }

  task.rejected = HasRetried();
  if (HasCorrections()) {
    for (const auto& [target, correction] : attempts_.log_->corrections) {
      if (target == attempts_.targets().current()) {
        task.corrections.push_back(correction);
      }
    }
  }
  if (!task.corrections.empty()) {
    task.betas = heads::AnthropicBetas(client_.request.headers());
  }
}

[[gnu::cold]] bool Correcting::MayRetry(const http::Head& head) const {
  const bool can_resend = client_.replayable() && !upstream_.races() && context_.now < attempts_.deadline();
  const bool is_readable = head.body != http::Head::Body::kNone && answer::IsIdentity(head);
  return can_resend && is_readable && client_.request.by_model() &&
         AllowsCorrections(TranslationTaskOf(client_, routing_));
}

bool Correcting::HasRetryLeft(dialect::Correction::Kind kind) const {
  constexpr ptrdiff_t kRoomRetriesMax = 4;  // A server that does not count the whole prompt may need several.
  if (!HasOwnRetries(kind)) {
    return !HasRetried();
  }
  const auto is_same = [&](const auto& made) {
    return made.first == attempts_.targets().current() && made.second.kind == kind;
  };
  const ptrdiff_t made = HasCorrections() ? std::ranges::count_if(attempts_.log_->corrections, is_same) : 0;
  return made < (kind == dialect::Correction::Kind::kRoom ? kRoomRetriesMax : 1);
}

std::vector<dialect::Correction> Correcting::Diagnose(llm::FailureClass in_body, std::string_view error) const {
  std::vector<dialect::Correction> corrections = DiagnoseSent(error);
  std::erase_if(corrections, [&](const dialect::Correction& correction) {
    const bool helps = in_body == llm::FailureClass::kNone || correction.kind == dialect::Correction::Kind::kRoom;
    return !helps || !HasRetryLeft(correction.kind);
  });
  return corrections;
}

std::vector<dialect::Correction> Correcting::DiagnoseSent(std::string_view error) const {
  const translation::Task task = TranslationTaskOf(client_, routing_);
  const provider::Capabilities capabilities = translation::CapabilitiesOfModel(task);
  const std::string betas = heads::AnthropicBetas(client_.request.headers());
  if (const translation::Translation* const sent = upstream_.attempt()->translation.get(); sent != nullptr) {
    return dialect::Diagnose({sent->protocol(), sent->body(), sent->betas().value_or(betas)}, capabilities, error);
  }

  const model::TargetDefaults* const defaults = attempts_.defaults();
  const std::string added =
      defaults == nullptr ? "" : ParameterDefaults(*defaults, *task.route, *task.provider, task.body);
  const std::string with_defaults = added.empty() ? "" : llm::MergeDefaults(task.body, added);
  const std::string_view body = added.empty() ? task.body : with_defaults;
  return dialect::Diagnose({task.route->dialect, body, betas}, capabilities, error);
}

[[gnu::cold]] bool Correcting::PlanRetry(int status, llm::FailureClass in_body, std::string_view error) {
  std::vector<dialect::Correction> corrections = Diagnose(in_body, error);
  if (corrections.empty()) {
    return false;
  }

  Fallback(attempts_).NoteMismatch(status);
  if (!HasOwnRetries(corrections.front().kind)) {
    attempts_.log_->corrected |= attempts_.target_bit();
  }
  for (dialect::Correction& correction : corrections) {
    attempts_.log_->corrections.emplace_back(attempts_.targets().current(), std::move(correction));
  }
  return true;
}

[[gnu::cold]] void Correcting::Remember() const {
  // A counter rejects parameters that the model itself takes.
  CorrectionMemory* const memory = context_.options.corrections.get();
  if (memory == nullptr || client_.request.route().action != routes::Action::kGenerate) {
    return;
  }
  for (const auto& [target, correction] : attempts_.log_->corrections) {
    // The room differs with each prompt.
    if (target == attempts_.targets().current() && correction.kind != dialect::Correction::Kind::kRoom) {
      memory->Remember(attempts_.latest().target_id, Scope(), correction, context_.now);
    }
  }
}

}  // namespace aurora::exchange
