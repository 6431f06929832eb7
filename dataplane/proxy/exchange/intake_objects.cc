// Requests that name or create objects which are stored at a provider.
#include <string>
#include <utility>
#include <vector>

#include "dataplane/objects/isolation/object_check.h"
#include "dataplane/objects/isolation/references.h"
#include "dataplane/proxy/exchange/advance_cost.h"
#include "dataplane/proxy/exchange/stages.h"

namespace aurora::exchange {
namespace {

Ended OnObjectsChecked(State& s, objects::ObjectCheck& check, Outbox& out) {
  if (check.error.has_value()) {
    llm::ApiError error = *check.error;
    error.message = s.context.arena->Copy(error.message);
    return Rejection{error, error.status == 400 ? model::Outcome::kClientError : model::Outcome::kRejected};
  }
  s.objects = std::move(check.access);
  if (const AccountRequest* const account = s.request.account_request(); account != nullptr) {
    s.objects->SetContent(account->ModelsOfObject(), account->input);
  }
  s.attempts.mutable_route() = check.route;
  if (s.objects->starts_batch() || s.objects->starts_tuning()) {
    s.objects->SetEstimate(EstimateJob(s));
  }
  if (check.unsealed.target.has_value()) {
    s.request.ReplaceTarget(*check.unsealed.target);
  }
  if (!check.unsealed.body.has_value()) {
    return Workflow(s).Begin(out);
  }
  if (s.may_hand_over() && s.workflows == nullptr) {  // A request in the form of a cloud is kept already.
    s.KeepRequest(&State::Workflows::received);
  }
  s.request.ReplaceBody(*check.unsealed.body);
  return Intake(s).Rescan(&Workflow::Begin, out);
}

// Returns the providers' names of the models that routing has allowed, through an alias or a stored Model.
std::vector<std::string> ApprovedModels(State& s) {
  std::vector<std::string> names;
  if (const AccountRequest* const account = s.request.account_request(); account != nullptr) {
    for (const admission::AccountModel& model : account->models) {
      names.push_back(model.there);
    }
  }
  const routing::Route& route = s.attempts.route();
  for (uint32_t i = 0; s.request.by_model() && i < route.count; ++i) {
    const std::string_view name = routing::UpstreamName(s.admission.catalog(), route.candidates[i], s.request.model());
    if (!s.context.snapshot->objects->Find(name.substr(name.rfind('/') + 1)).empty()) {
      names.emplace_back(name);
    }
  }
  return names;
}

}  // namespace

// The loop's snapshot is used, because an object may have been recorded while this request's body arrived.
Ended Intake::CheckObjects(Outbox& out) {
  const std::shared_ptr<const objects::Registry>& registry = s_.context.snapshot->objects;
  const bool by_model = s_.request.by_model();
  objects::Call call{.rules = s_.request.rules(),
                     .method = s_.request.method(),
                     .target = by_model ? std::string_view() : s_.request.target(),
                     .path = by_model ? std::string_view() : s_.request.upstream_path(),
                     .headers = s_.request.headers(),
                     .body = s_.request.body(),
                     .form = s_.request.form() || s_.request.is_upload_part(),
                     .key = s_.admission.key(),
                     .person = s_.admission.PersonalPath(s_.record()),
                     .abridged = s_.request.abridged(),
                     .middles = s_.request.middles(),
                     .has_thread = s_.request.has_thread()};
  if (!objects::MayConcernObjects(*registry, s_.admission.catalog(), s_.attempts.route(), call)) [[likely]] {
    return Workflow(s_).Begin(out);
  }

  if (!s_.admission.catalog().tuned_models.empty()) [[unlikely]] {
    call.models = ApprovedModels(s_);
  }

  // Up to these sizes the quick test takes a few milliseconds at worst, and as a rule little more than a job's start.
  constexpr size_t kQuickAbridgedBytesMax = size_t{1} << 20;
  constexpr size_t kQuickBytesMax = size_t{5} << 20;
  if (call.abridged.size() <= kQuickAbridgedBytesMax && call.body.size() <= kQuickBytesMax) {
    call.needs_search = objects::NeedsSearch(*registry, s_.admission.catalog(), s_.attempts.route(), call);
  }
  const bool takes_long = call.needs_search.value_or(true) && call.body.size() > objects::kInlineCheckBytesMax;
  const auto check =
      std::make_shared<objects::ObjectCheck>(registry, s_.admission.catalog(), call, s_.attempts.route());
  if (s_.context.options.offloads && takes_long) {
    return s_.Offload(check, [&s = s_, check](Outbox& later) { return OnObjectsChecked(s, *check, later); }, out);
  }
  check->Run();
  return OnObjectsChecked(s_, *check, out);
}

}  // namespace aurora::exchange
