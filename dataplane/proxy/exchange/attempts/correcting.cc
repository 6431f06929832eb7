#include "dataplane/proxy/exchange/attempts/correcting.h"

#include "dataplane/http/headers/betas.h"
#include "dataplane/http/payload/json_members.h"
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
  if (task.rejected) {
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
  return can_resend && !HasRetried() && client_.request.by_model() && ResponsePreview::MayShowFailure(head) &&
         AllowsCorrections(TranslationTaskOf(client_, routing_));
}

std::vector<dialect::Correction> Correcting::Diagnose(std::string_view error) const {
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

[[gnu::cold]] bool Correcting::PlanRetry(int status, std::string_view error) {
  std::vector<dialect::Correction> corrections = Diagnose(error);
  if (corrections.empty()) {
    return false;
  }

  // The provider has worked, so the target resumes at once and keeps its retries.
  attempts_.latest().connection = Attempts::Connection::kResponding;
  attempts_.latest().status = static_cast<uint16_t>(status);
  attempts_.latest().resumes = true;
  attempts_.ReportHealth(AttemptFailure::kNone);
  attempts_.LogAttempt(AttemptFailure::kNone);
  attempts_.log_->resume_at = context_.now;
  ++attempts_.log_->uncharged;

  attempts_.log_->corrected |= attempts_.target_bit();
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
    if (target == attempts_.targets().current()) {
      memory->Remember(attempts_.latest().target_id, Scope(), correction, context_.now);
    }
  }
}

}  // namespace aurora::exchange
