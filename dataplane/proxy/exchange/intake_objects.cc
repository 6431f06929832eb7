// Requests that name or create objects which are stored at a provider.
#include <utility>

#include "dataplane/objects/isolation/object_access.h"
#include "dataplane/proxy/exchange/stages.h"

namespace aurora::exchange {
namespace {

// A larger body is checked on another thread. This one takes about a millisecond at worst.
constexpr size_t kObjectCheckBytesMax = size_t{128} << 10;

class ObjectCheck final : public steps::Job {
 public:
  ObjectCheck(std::shared_ptr<const objects::Registry> registry, const model::Catalog& catalog,
              const objects::Call& call, const routing::Route& targets)
      : route(targets), registry_(std::move(registry)), catalog_(catalog), call_(call) {}

  void Run() override { error = access->Check(*registry_, catalog_, call_, route, unsealed, arena_); }
  // The tree of the body's values, and a copy of it.
  uint64_t work_bytes() const override { return 4 * uint64_t{call_.body.size()}; }

  std::unique_ptr<objects::ObjectAccess> access = std::make_unique<objects::ObjectAccess>();
  routing::Route route;
  objects::ObjectAccess::Unsealed unsealed;
  std::optional<llm::ApiError> error;

 private:
  const std::shared_ptr<const objects::Registry> registry_;
  const model::Catalog& catalog_;
  const objects::Call call_;
  memory::Arena arena_{256};  // for the error's message
};

Ended OnObjectsChecked(State& s, ObjectCheck& check, Outbox& out) {
  if (check.error.has_value()) {
    llm::ApiError error = *check.error;
    error.message = s.context.arena->Copy(error.message);
    return Rejection{error, error.status == 400 ? model::Outcome::kClientError : model::Outcome::kRejected};
  }
  s.objects = std::move(check.access);
  s.attempts.mutable_route() = check.route;
  if (check.unsealed.target.has_value()) {
    s.request.ReplaceTarget(*check.unsealed.target);
  }
  if (!check.unsealed.body.has_value()) {
    return Workflow(s).Begin(out);
  }
  s.request.ReplaceBody(*check.unsealed.body);
  return Intake(s).Rescan(&Workflow::Begin, out);
}

}  // namespace

// The loop's snapshot is used, because an object may have been recorded while this request's body arrived.
Ended Intake::CheckObjects(Outbox& out) {
  const std::shared_ptr<const objects::Registry>& registry = s_.context.snapshot->objects;
  const bool by_model = s_.request.by_model();
  const objects::Call call{.rules = s_.request.rules(),
                           .method = s_.request.method(),
                           .target = by_model ? std::string_view() : s_.request.target(),
                           .path = by_model ? std::string_view() : s_.request.upstream_path(),
                           .headers = s_.request.headers(),
                           .body = s_.request.body(),
                           .form = s_.request.form(),
                           .key = s_.admission.key(),
                           .abridged = s_.request.abridged()};
  if (!objects::MayConcernObjects(*registry, s_.admission.catalog(), s_.attempts.route(), call)) [[likely]] {
    return Workflow(s_).Begin(out);
  }
  const auto check = std::make_shared<ObjectCheck>(registry, s_.admission.catalog(), call, s_.attempts.route());
  if (s_.context.options.offloads && call.body.size() > kObjectCheckBytesMax) {
    return s_.Offload(
        check, [&s = s_, check](Outbox& later) { return OnObjectsChecked(s, *check, later); }, out);
  }
  check->Run();
  return OnObjectsChecked(s_, *check, out);
}

}  // namespace aurora::exchange
