// RealtimeSession under output guardrails: which of them it can enforce, and what follows from their verdicts.
#include <algorithm>

#include "dataplane/guardrails/engine/policy.h"
#include "dataplane/websocket/sessions/realtime/session.h"

namespace aurora::websocket {
namespace {

template <class Predicate>
const guard::Guardrail* FindGuardrail(const guard::Plan* plan, Predicate matches) {
  if (plan == nullptr) {
    return nullptr;
  }
  const auto found = std::ranges::find_if(plan->guardrails, [&](const auto& one) { return matches(*one); });
  return found == plan->guardrails.end() ? nullptr : found->get();
}

Rejection Unsupported(std::string_view guardrail, std::string_view reason, memory::Arena& arena) {
  return admission::Forbidden("guardrail_unsupported", arena.Join({"Guardrail '", guardrail, "' ", reason}));
}

}  // namespace

// Not by the policy of the handshake: with revoke_running_streams=false, OnPolicyChanged is not called.
const guard::Plan* RealtimeSession::PresentPlan() const {
  const model::Snapshot& snapshot = context().snapshot == nullptr ? *admission().snapshot() : *context().snapshot;
  if (snapshot.catalog->guards == nullptr) {
    return nullptr;
  }
  const model::KeySecret* const secret = snapshot.FindKey(admission().key_hash());
  const model::AuthKey& key = secret == nullptr || secret->key == nullptr ? admission().key() : *secret->key;
  return snapshot.catalog->guards
      ->Find(key.user_path, record().provider.view(), record().model.view(), record().user_path.view())
      .plan;
}

bool RealtimeSession::HasOutputGuardrails() const {
  const guard::Plan* const plan = PresentPlan();
  const auto reads_output = [](const auto& one) { return !one->output.empty() && !one->only_restores; };
  return plan != nullptr && (reads_output(plan) || std::ranges::any_of(plan->monitors, reads_output));
}

Rejected RealtimeSession::CheckGuardrails(bool audio) const {
  using guard::Guardrail;
  const guard::Plan* const plan = PresentPlan();
  memory::Arena& arena = *context().arena;
  if (plan != nullptr && !plan->missing.empty()) {
    return Unsupported(plan->missing, "is in the workflow of this model, but does not exist.", arena);
  }
  if (plan != nullptr && !plan->prompts.empty()) {
    return Unsupported(plan->prompts.front()->name,
                       "sets a system prompt, which the client of a Realtime session could replace.", arena);
  }
  // Each event would number its placeholders anew. Hashed ones are unambiguous, and stay in the responses.
  const auto numbers = [](const auto& one) { return one.restore && one.input && one.type == guard::Type::kPiiRedact; };
  if (const Guardrail* const found = FindGuardrail(plan, numbers)) {
    return Unsupported(found->name, "restores redacted values, which a Realtime session does not support.", arena);
  }
  // Audio cannot be redacted, and its transcript arrives after it has been played.
  if (const Guardrail* const found = FindGuardrail(plan, [audio](const auto& one) { return audio && one.output; })) {
    return Unsupported(found->name,
                       R"(checks responses, and cannot be enforced on audio. Set the session's output_modalities )"
                       R"((in the beta API, modalities) to ["text"].)",
                       arena);
  }
  return std::nullopt;
}

// A response without settings of its own has those of the session.
Rejected RealtimeSession::CheckModalities(std::string_view type, Json event) {
  if (type == "session.update") {
    const Modality modality = ModalityOf(event["session"]);
    modality_ = modality == Modality::kUnspecified ? modality_ : modality;
    return CheckGuardrails(modality == Modality::kAudio);
  }
  if (type != "response.create") {
    return std::nullopt;
  }
  Modality modality = ModalityOf(event["response"]);
  for (const Modality inherited : {modality_, default_modality_}) {
    modality = modality == Modality::kUnspecified ? inherited : modality;
  }
  return CheckGuardrails(modality == Modality::kAudio);
}

Rejected RealtimeSession::ChooseWorkflow(OutputFilters::Workflow& workflow) {
  admission::Admission present(context());
  Rejected rejected = present.Resume(admission());
  if (rejected = rejected ? rejected : CheckGuardrails(false); !rejected && context().steps != nullptr) {
    model::UsageRecord unused;
    present.ApplyWorkflow(FilterInput(present, ""), workflow.filters.policy(), unused);
  }
  workflow.snapshot = present.snapshot();
  return rejected;
}

Rejected RealtimeSession::FilterOutput(std::string_view text, Outbox& out) {
  if (output_ == nullptr) {
    output_ = std::make_unique<OutputFilters>(context(), [this](auto& workflow) { return ChooseWorkflow(workflow); });
  }
  const Json event = ParseEvent(text);
  if (Rejected rejected = HasOutputAudio(event) ? CheckGuardrails(true) : Rejected()) {
    return rejected;
  }
  return OnOutputFiltered(output_->Take(event), out);
}

Rejected RealtimeSession::OnOutputFiltered(const OutputFilters::Result& result, Outbox& out) {
  memory::Arena& arena = *context().arena;
  for (const exchange::Approved event : result.events) {
    Send(event, out);
  }
  const std::string_view id = result.response_id;
  const std::string_view id_member = id.empty() ? "" : arena.Join({R"("response_id":")", id, "\""});
  if (result.blocked) {
    SendError(result.blocked->error, id_member, out);
  }
  if (!id.empty() && result.ended) {  // clients wait for it
    Send(
        Handler::Own(arena.Join({R"({"type":"response.done","event_id":"aurora_guardrail_done","response":{"id":")", id,
                                 R"(","object":"realtime.response","status":"incomplete","status_details":)"
                                 R"({"type":"incomplete","reason":"content_filter"},"output":[]}})"})),
        out);
  } else if (!id.empty() && result.blocked) {
    const std::string_view cancel =
        arena.Join({R"({"type":"response.cancel","event_id":")", OutputFilters::kCancelEventId, "\",", id_member, "}"});
    SendToProvider(Opcode::kText, cancel, out);
  }
  if (output_->waiting()) {
    out.ask = output_->call().Share();
  }
  return result.fatal;
}

}  // namespace aurora::websocket
