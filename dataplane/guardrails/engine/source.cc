#include "dataplane/guardrails/engine/source.h"

#include "dataplane/guardrails/engine/guard_step.h"
#include "dataplane/guardrails/engine/monitor_step.h"
#include "dataplane/guardrails/engine/policy.h"
#include "dataplane/guardrails/engine/recorder.h"
#include "dataplane/guardrails/remote/api.h"
#include "dataplane/guardrails/remote/request.h"
#include "dataplane/guardrails/remote/service.h"

namespace aurora::guard {
namespace {

// An uploaded file reaches no model before another request names it.
bool IsUpload(const steps::Request& request) {
  return request.rules().endpoint == model::Endpoint::kFiles && request.read_target.empty();
}

Choice ChoiceForModel(const Policy& policy, const steps::Request& request, std::string_view model) {
  return policy.Find(request.key->user_path, request.provider, model, request.person_path());
}

// Null: the request's model decides, or makes no difference.
const Choice* ChoiceForAnyModel(const Policy& policy, const steps::Request& request) {
  return request.any_model ? policy.FindForAnyModel(request.key->user_path, request.provider, request.person_path())
                           : nullptr;
}

// `chosen` is the plan of the request's target, which may be null.
const Plan* EnforcedPlan(const Policy& policy, const steps::Request& request, const Plan* chosen) {
  const Choice* const any = ChoiceForAnyModel(policy, request);
  if (any == nullptr) {
    return chosen;
  }
  return IsUpload(request) ? ChoiceForModel(policy, request, "").plan : any->plan;
}

steps::StepSource::Callee CalleeOf(const Guardrail& guardrail, const model::Catalog& catalog) {
  if (guardrail.server != nullptr) {
    return {.server = guardrail.server->name};
  }
  if (guardrail.model.empty()) {
    return {.server = guardrail.provider};
  }
  if (const model::Provider* const provider = remote_guard::FirstTargetOf(catalog, guardrail.model).provider) {
    return {.server = provider->name};
  }
  return {.server = "", .model = guardrail.model};
}

// Visits the enforced guardrails of one plan and the monitors of the other. Each plan may be null.
template <class Visit>
void ForEachRunning(const Plan* enforced, const Plan* monitored, const Visit& visit) {
  if (enforced != nullptr) {
    for (const GuardrailPtr& guardrail : enforced->guardrails) {
      visit(*guardrail);
    }
  }
  if (monitored != nullptr) {
    for (const std::shared_ptr<const Plan>& monitor : monitored->monitors) {
      visit(*monitor->guardrails.front());
    }
  }
}

// A local monitor reads the request as the client sent it. A server gets it redacted, and no monitor reads restored
// values, so the others stand on the provider's side of the enforced guardrails.
void AddMonitors(const Plan* plan, bool client_side, const Setting& setting, routes::ResponseText response_text,
                 steps::StepList& steps) {
  if (plan == nullptr) {
    return;
  }
  for (const std::shared_ptr<const Plan>& monitor : plan->monitors) {
    const Guardrail& guardrail = *monitor->guardrails.front();
    if (client_side == (guardrail.input && !guardrail.CallsServer())) {
      steps.Add<MonitorStep>(setting.With(*monitor), response_text);
    }
  }
}

// A tool needs the values that the model could not see, unless a workflow puts the guardrail on its server.
bool GetsOriginals(const steps::Request& request, const Workflow* workflow) {
  return request.rules().handling == routes::Handling::kMcp &&
         (workflow == nullptr || workflow->provider.empty() || workflow->refs.empty());
}

}  // namespace

steps::StepSource::Workflow Source::WorkflowOf(const steps::Request& request, const model::Snapshot& snapshot) const {
  const Policy* policy = snapshot.catalog->guards.get();
  if (policy == nullptr) {
    return {};
  }
  const guard::Workflow* const workflow = ChoiceForModel(*policy, request, request.model_there).workflow;
  const void* const joined = ChoiceForAnyModel(*policy, request);
  return {.id = joined != nullptr ? joined : workflow,
          .budget = workflow == nullptr || workflow->budget,
          .fallback = workflow == nullptr || workflow->fallback};
}

std::vector<std::string_view> Source::ModelsWithOtherGuardrails(const steps::Request& request,
                                                                const model::Snapshot& snapshot) const {
  const Policy* policy = snapshot.catalog->guards.get();
  return policy == nullptr
             ? std::vector<std::string_view>()
             : policy->ModelsWithOtherGuardrails(request.key->user_path, request.provider,
                                                 request.any_model ? "" : request.model_there, request.person_path());
}

std::vector<steps::StepSource::Callee> Source::CalleesOf(const steps::Request& request,
                                                         const model::Snapshot& snapshot) const {
  const Policy* policy = snapshot.catalog->guards.get();
  if (policy == nullptr) {
    return {};
  }
  const Choice choice = ChoiceForModel(*policy, request, request.model_there);
  const Plan* const plan = EnforcedPlan(*policy, request, choice.plan);
  if (plan == nullptr) {
    return {};
  }

  std::vector<Callee> callees;
  for (const GuardrailPtr& guardrail : plan->guardrails) {
    if (guardrail->CallsServer()) {
      callees.push_back(CalleeOf(*guardrail, *snapshot.catalog));
    }
  }
  return callees;
}

std::vector<steps::StepSource::BilledModel> Source::BilledModelsOf(const steps::Request& request,
                                                                   const model::Snapshot& snapshot) const {
  const Policy* policy = snapshot.catalog->guards.get();
  if (policy == nullptr) {
    return {};
  }

  const Plan* const chosen = ChoiceForModel(*policy, request, request.model_there).plan;
  std::vector<BilledModel> models;
  ForEachRunning(EnforcedPlan(*policy, request, chosen), chosen, [&](const Guardrail& guardrail) {
    const bool is_billed_service = guardrail.service != nullptr && guardrail.service->api->traits().billed;
    if (guardrail.type != Type::kLlmJudge && !is_billed_service) {
      return;
    }
    if (const auto first = remote_guard::FirstTargetOf(*snapshot.catalog, guardrail.model); first.provider != nullptr) {
      models.push_back({first.provider->name, first.model});
    }
  });
  return models;
}

bool Source::MayDisableBudgets(std::string_view user_path, const model::Snapshot& snapshot) const {
  return snapshot.catalog->guards != nullptr && snapshot.catalog->guards->MayDisableBudgets(user_path);
}

void Source::StepsFor(const steps::Request& request, const model::Snapshot& snapshot, steps::StepList& steps) {
  const Policy* policy = snapshot.catalog->guards.get();
  if (policy == nullptr) {
    return;
  }
  Choice choice = ChoiceForModel(*policy, request, request.model_there);
  const Plan* const monitored = choice.plan;
  choice.plan = EnforcedPlan(*policy, request, choice.plan);
  if (choice.workflow != nullptr) {
    steps.features.usage = choice.workflow->usage;
    steps.features.fallback = choice.workflow->fallback;
    steps.features.cache = choice.workflow->cache;
    steps.features.budget = choice.workflow->budget;
  }
  steps.features.rules = choice.plan;
  ForEachRunning(choice.plan, monitored,
                 [&steps](const Guardrail& guardrail) { steps.features.calls_model |= !guardrail.model.empty(); });
  const routes::ResponseText response_text = request.rules().response_text;
  Recorder* recorder = nullptr;
  if (keeper_.keep != nullptr && choice.workflow != nullptr && choice.workflow->audit) {
    recorder = &steps.Add<Recorder>(keeper_, response_text == routes::ResponseText::kRead, request.offloads, work_);
    recorder->SetCatalog(snapshot.catalog);
  }
  if (choice.plan != nullptr) {
    Setting setting{snapshot.catalog, *choice.plan, request.key->user_path, work_, request.offloads};
    setting.for_tool = GetsOriginals(request, choice.workflow);
    setting.memory = memory_.memory == nullptr ? nullptr : &memory_;
    setting.found = recorder == nullptr ? nullptr : recorder->found();
    const bool may_create_batch = request.rules().endpoint == model::Endpoint::kBatches ||
                                  request.route->handling == routes::Handling::kPassthrough;
    if (may_create_batch && was_checked_ != nullptr) {
      setting.files = {was_checked_, snapshot.objects.get(), request.provider};
    }
    AddMonitors(monitored, true, setting, response_text, steps);
    const GuardStep& guard = steps.Add<GuardStep>(setting, response_text);
    AddMonitors(monitored, false, setting, response_text, steps);
    if (recorder != nullptr) {
      recorder->SetGuard(&guard, monitored);
    }
  }
  if (recorder != nullptr) {
    steps.Add<RequestRecorder>(*recorder);
  }
}

}  // namespace aurora::guard
