#include "shared/uv/iteration.h"

#include <utility>

#include "shared/base/check.h"

namespace aurora::uv {

EachIteration::EachIteration(Loop& loop, absl::AnyInvocable<void()> call)
    : call_(std::move(call)), check_(new uv_check_t), idle_(new uv_idle_t) {
  AURORA_CHECK(uv_check_init(loop.raw(), check_.get()) == 0 && uv_idle_init(loop.raw(), idle_.get()) == 0);
  check_->data = this;
  uv_unref(reinterpret_cast<uv_handle_t*>(check_.get()));
  uv_unref(reinterpret_cast<uv_handle_t*>(idle_.get()));
  uv_check_start(check_.get(), [](uv_check_t* handle) {
    if (auto* self = static_cast<EachIteration*>(handle->data); self != nullptr) {
      self->call_();
    }
  });
}

void EachIteration::KeepAwake(bool awake) {
  if (awake) {
    uv_idle_start(idle_.get(), [](uv_idle_t*) {});
  } else {
    uv_idle_stop(idle_.get());
  }
}

}  // namespace aurora::uv
