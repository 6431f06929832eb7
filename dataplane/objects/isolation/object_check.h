// ObjectCheck: ObjectAccess::Check as a job, so that a large body can be checked on another thread.
// Thread: made and read on the loop; Run on any thread. Lifetime: the request lies in steps::Job::input.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "dataplane/filter/step.h"
#include "dataplane/objects/isolation/object_access.h"

namespace aurora::objects {

class ObjectCheck final : public steps::Job {
 public:
  ObjectCheck(std::shared_ptr<const Registry> registry, const model::Catalog& catalog, const Call& call,
              const routing::Route& targets)
      : route(targets), registry_(std::move(registry)), catalog_(catalog), call_(call) {
    person_ = call.person;
    call_.person = person_.view();
  }

  void Run() override { error = access->Check(*registry_, catalog_, call_, route, unsealed, arena_); }
  // The tree of the body's values, and a copy of it.
  uint64_t work_bytes() const override { return 4 * uint64_t{call_.body.size()}; }

  std::unique_ptr<ObjectAccess> access = std::make_unique<ObjectAccess>();
  routing::Route route;
  ObjectAccess::Unsealed unsealed;
  std::optional<llm::ApiError> error;

 private:
  const std::shared_ptr<const Registry> registry_;
  const model::Catalog& catalog_;
  Call call_;
  decltype(model::UsageRecord::user_path) person_;  // a copy, because the request may end while this runs
  memory::Arena arena_{256};                        // for the error's message
};

}  // namespace aurora::objects
