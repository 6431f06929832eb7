// Requests that name or create objects which are stored at a provider.
#include <utility>

#include "dataplane/objects/isolation/object_access.h"
#include "dataplane/proxy/exchange/coordinator.h"

namespace aurora::exchange {
namespace {

// A larger body is checked on another thread. This one takes about a millisecond at worst.
constexpr size_t kObjectCheckBytesMax = size_t{128} << 10;

// Borrows from its exchange, like the other jobs on a body.
class ObjectCheck final : public steps::Job {
 public:
  ObjectCheck(objects::ObjectAccess& access, std::shared_ptr<const objects::Registry> registry,
              const model::Catalog& catalog, const objects::Call& call, const routing::Route& targets)
      : route(targets), access_(access), registry_(std::move(registry)), catalog_(catalog), call_(call) {}

  void Run() override { error = access_.Check(*registry_, catalog_, call_, route, unsealed, arena_); }
  // The tree of the body's values, and a copy of it.
  uint64_t work_bytes() const override { return 4 * uint64_t{call_.body.size()}; }

  routing::Route route;
  objects::ObjectAccess::Unsealed unsealed;
  std::optional<llm::ApiError> error;

 private:
  objects::ObjectAccess& access_;
  const std::shared_ptr<const objects::Registry> registry_;
  const model::Catalog& catalog_;
  const objects::Call call_;
  memory::Arena arena_{256};  // for the error's message
};

}  // namespace

// False: the request concerns no stored object. The loop's snapshot is used, because an object may have been recorded
// while this request's body arrived.
bool Exchange::Coordinator::CheckObjects(Outbox& out) {
  const std::shared_ptr<const objects::Registry>& registry = context_.snapshot->objects;
  if (registry == nullptr) {
    return false;
  }
  const bool by_model = request_.by_model();
  const objects::Call call{.rules = request_.rules(),
                           .method = request_.method(),
                           .target = by_model ? std::string_view() : request_.target(),
                           .path = by_model ? std::string_view() : request_.upstream_path(),
                           .headers = request_.headers(),
                           .body = request_.body(),
                           .form = request_.form(),
                           .key = admission_.key(),
                           .abridged = request_.abridged()};
  if (!objects::MayConcernObjects(*registry, admission_.catalog(), attempts_.route(), call)) [[likely]] {
    return false;
  }
  objects_ = std::make_unique<objects::ObjectAccess>();
  auto check = std::make_shared<ObjectCheck>(*objects_, registry, admission_.catalog(), call, attempts_.route());
  if (context_.options.offloads && call.body.size() > kObjectCheckBytesMax) {
    RunOffloaded(std::move(check), &Coordinator::OnObjectsChecked, out);
  } else {
    check->Run();
    OnObjectsChecked(*check, out);
  }
  return true;
}

void Exchange::Coordinator::OnObjectsChecked(steps::Job& job, Outbox& out) {
  const auto& check = static_cast<const ObjectCheck&>(job);
  if (check.error.has_value()) {
    llm::ApiError error = *check.error;
    error.message = context_.arena->Copy(error.message);
    Reject({error, error.status == 400 ? model::Outcome::kClientError : model::Outcome::kRejected}, out);
    return;
  }
  attempts_.mutable_route() = check.route;
  if (check.unsealed.target.has_value()) {
    request_.ReplaceTarget(*check.unsealed.target);
  }
  if (!check.unsealed.body.has_value()) {
    BeginFilters(out);
    return;
  }
  request_.ReplaceBody(*check.unsealed.body);
  if (!OffloadScan(&Coordinator::OnUnsealedScanned, out)) {
    OnUnsealed(out);
  }
}

void Exchange::Coordinator::OnUnsealedScanned(steps::Job& job, Outbox& out) {
  TakeScan(job);
  OnUnsealed(out);
}

void Exchange::Coordinator::OnUnsealed(Outbox& out) {
  if (const Rejected rejected = Rescan()) {
    Reject(*rejected, out);
  } else {
    BeginFilters(out);
  }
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
