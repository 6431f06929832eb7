#include "dataplane/proxy/exchange/attempts/correcting.h"

#include "dataplane/http/headers/betas.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/proxy/exchange/stages.h"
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
  const std::string_view model =
      routing::UpstreamName(s_.admission.catalog(), s_.attempts.target(), s_.request.model());
  return std::hash<std::string_view>()(
      s_.context.arena->Join({s_.admission.key().id, "\n", s_.attempts.provider()->name, "\n", model}));
}

[[gnu::cold]] void Correcting::AddTo(translation::Task& task) const {
  if (!AllowsCorrections(task)) {
    return;
  }
  if (s_.context.options.corrections != nullptr) {
    task.corrections = s_.context.options.corrections->Recall(Scope(), s_.context.now);
  }

  task.rejected = HasRetried();
  if (task.rejected) {
    for (const auto& [target, correction] : s_.attempts.log_->corrections) {
      if (target == s_.attempts.targets().current()) {
        task.corrections.push_back(correction);
      }
    }
  }
  if (!task.corrections.empty()) {
    task.betas = heads::AnthropicBetas(s_.request.headers());
  }
}

[[gnu::cold]] bool Correcting::MayRetry(const http::Head& head) const {
  const bool can_resend = s_.replayable() && !s_.races() && s_.context.now < s_.attempts.deadline();
  return can_resend && !HasRetried() && s_.request.by_model() && ResponsePreview::MayShowFailure(head) &&
         AllowsCorrections(Dispatch(s_).Task());
}

std::vector<dialect::Correction> Correcting::Diagnose(std::string_view error) const {
  const translation::Task task = Dispatch(s_).Task();
  const provider::Capabilities capabilities = translation::CapabilitiesOfModel(task);
  const std::string betas = heads::AnthropicBetas(s_.request.headers());
  if (const translation::Translation* const sent = s_.lane->attempt->translation.get(); sent != nullptr) {
    return dialect::Diagnose({sent->protocol(), sent->body(), sent->betas().value_or(betas)}, capabilities, error);
  }

  const model::TargetDefaults* const defaults = s_.attempts.defaults();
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
  Attempts& attempts = s_.attempts;
  attempts.latest().connection = Attempts::Connection::kResponding;
  attempts.latest().status = static_cast<uint16_t>(status);
  attempts.latest().resumes = true;
  attempts.ReportHealth(AttemptFailure::kNone);
  attempts.LogAttempt(AttemptFailure::kNone);
  attempts.log_->resume_at = s_.context.now;
  ++attempts.log_->uncharged;

  attempts.log_->corrected |= attempts.target_bit();
  for (dialect::Correction& correction : corrections) {
    attempts.log_->corrections.emplace_back(attempts.targets().current(), std::move(correction));
  }
  return true;
}

[[gnu::cold]] void Correcting::Remember() const {
  // A counter rejects parameters that the model itself takes.
  CorrectionMemory* const memory = s_.context.options.corrections.get();
  if (memory == nullptr || s_.request.route().action != routes::Action::kGenerate) {
    return;
  }
  for (const auto& [target, correction] : s_.attempts.log_->corrections) {
    if (target == s_.attempts.targets().current()) {
      memory->Remember(s_.attempts.latest().target_id, Scope(), correction, s_.context.now);
    }
  }
}

}  // namespace aurora::exchange
