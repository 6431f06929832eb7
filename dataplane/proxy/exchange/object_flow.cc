// Requests that name or create objects which are stored at a provider.
#include "dataplane/objects/isolation/object_access.h"
#include "dataplane/proxy/exchange/coordinator.h"

namespace aurora::exchange {

// The loop's snapshot is used, because an object may have been recorded while this request's body arrived.
Rejected Exchange::Coordinator::AdmitObjects() {
  const objects::Registry* const registry = context_.snapshot->objects.get();
  if (registry == nullptr) {
    return std::nullopt;
  }
  const bool by_model = request_.by_model();
  const objects::Call call{.rules = request_.rules(),
                           .method = request_.method(),
                           .target = by_model ? std::string_view() : request_.target(),
                           .path = by_model ? std::string_view() : request_.upstream_path(),
                           .headers = request_.headers(),
                           .body = request_.body(),
                           .form = request_.form(),
                           .key = admission_.key()};
  if (!objects::MayConcernObjects(*registry, admission_.catalog(), attempts_.route(), call)) [[likely]] {
    return std::nullopt;
  }
  objects_ = std::make_unique<objects::ObjectAccess>();
  objects::ObjectAccess::Unsealed unsealed;
  if (const std::optional<llm::ApiError> error = objects_->Check(
          *registry, admission_.catalog(), call, attempts_.mutable_route(), unsealed, *context_.arena)) {
    return Rejection{*error, error->status == 400 ? model::Outcome::kClientError : model::Outcome::kRejected};
  }
  if (unsealed.target.has_value()) {
    request_.ReplaceTarget(*unsealed.target);
  }
  if (!unsealed.body.has_value()) {
    return std::nullopt;
  }
  request_.ReplaceBody(*unsealed.body);
  return Rescan();
}

void Exchange::Coordinator::AddObjectFilters() {
  if (context_.ledger != nullptr) {
    objects_->AddFilters({.ledger = *context_.ledger,
                          .latest = context_.snapshot,
                          .catalog = admission_.catalog(),
                          .key = admission_.key(),
                          .record = record(),
                          .budgets = filters_.features().budget},
                         filters_.policy());
  }
}

}  // namespace aurora::exchange
