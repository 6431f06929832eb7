#include "dataplane/proxy/exchange/stages/stored_objects.h"

#include <memory>
#include <utility>

#include "dataplane/objects/isolation/references.h"
#include "dataplane/proxy/exchange/advance_cost.h"
#include "dataplane/proxy/exchange/state/memory.h"

namespace aurora::exchange {

// The loop's snapshot is used, because an object may have been recorded while this request's body arrived.
Next StoredObjects::Check(Outbox& out) {
  const std::shared_ptr<const objects::Registry>& registry = context_.snapshot->objects;
  if (registry == nullptr) {
    return Next::kAdmitted;
  }

  const bool by_model = client_.request.by_model();
  objects::Call call{.rules = client_.request.rules(),
                     .method = client_.request.method(),
                     .target = by_model ? std::string_view() : client_.request.target(),
                     .path = by_model ? std::string_view() : client_.request.upstream_path(),
                     .headers = client_.request.headers(),
                     .body = client_.request.body(),
                     .form = client_.request.form() || client_.request.is_upload_part(),
                     .key = client_.admission.key(),
                     .person = client_.admission.PersonalPath(client_.record()),
                     .abridged = client_.request.abridged(),
                     .middles = client_.request.middles(),
                     .has_thread = client_.request.has_thread()};
  if (!objects::MayConcernObjects(*registry, client_.catalog(), attempts_.route(), call)) [[likely]] {
    return Next::kAdmitted;
  }

  if (!client_.catalog().tuned_models.empty()) [[unlikely]] {
    call.models = ApprovedModels();
  }

  // Up to these sizes the quick test takes a few milliseconds at worst, and as a rule little more than a job's start.
  constexpr size_t kQuickAbridgedBytesMax = size_t{1} << 20;
  constexpr size_t kQuickBytesMax = size_t{5} << 20;
  if (call.abridged.size() <= kQuickAbridgedBytesMax && call.body.size() <= kQuickBytesMax) {
    call.needs_search = objects::NeedsSearch(*registry, client_.catalog(), attempts_.route(), call);
  }
  const bool takes_long = call.needs_search.value_or(true) && call.body.size() > objects::kInlineCheckBytesMax;
  const auto check = std::make_shared<objects::ObjectCheck>(registry, client_.catalog(), call, attempts_.route());
  if (context_.options.offloads && takes_long) {
    const auto then = [stage = *this, check](Outbox& /*later*/) mutable { return stage.OnChecked(*check); };
    return waiting_.Offload(client_, check, then, out);
  }
  check->Run();
  return OnChecked(*check);
}

// Returns the providers' names of the models that routing has allowed, through an alias or a stored Model.
std::vector<std::string> StoredObjects::ApprovedModels() const {
  std::vector<std::string> names;
  if (const AccountRequest* const account = client_.request.account_request(); account != nullptr) {
    for (const admission::AccountModel& model : account->models) {
      names.push_back(model.there);
    }
  }
  const routing::Route& route = attempts_.route();
  for (uint32_t i = 0; client_.request.by_model() && i < route.count; ++i) {
    const std::string_view name =
        routing::UpstreamName(client_.catalog(), route.candidates[i], client_.request.model());
    if (!context_.snapshot->objects->Find(name.substr(name.rfind('/') + 1)).empty()) {
      names.emplace_back(name);
    }
  }
  return names;
}

Next StoredObjects::OnChecked(objects::ObjectCheck& check) {
  if (check.error.has_value()) {
    llm::ApiError error = *check.error;
    error.message = context_.arena->Copy(error.message);
    return Rejection{error, error.status == 400 ? model::Outcome::kClientError : model::Outcome::kRejected};
  }

  routing_.objects = std::move(check.access);
  if (const AccountRequest* const account = client_.request.account_request(); account != nullptr) {
    routing_.objects->SetContent(account->ModelsOfObject(), account->input);
  }
  attempts_.mutable_route() = check.route;
  if (routing_.objects->starts_batch() || routing_.objects->starts_tuning()) {
    routing_.objects->SetEstimate(EstimateJob(client_, routing_));
  }

  // Ids that name their owner are replaced by those that the provider knows.
  if (check.unsealed.target.has_value()) {
    client_.request.ReplaceTarget(*check.unsealed.target);
  }
  if (!check.unsealed.body.has_value()) {
    return Next::kAdmitted;
  }
  if (routing_.MayHandOver(context_) &&
      !routing_.restart.has_copy()) {  // A request in the form of a cloud is kept already.
    routing_.restart.KeepReceived(*context_.buffers, client_.request.body());
  }
  client_.request.ReplaceBody(*check.unsealed.body);
  return Next::Unless(FitMemory(client_, routing_), Next::kBodyReplaced);
}

}  // namespace aurora::exchange
