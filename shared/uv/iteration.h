// EachIteration: calls a function once in every iteration of a loop, after its I/O callbacks. Source: libuv's check and
// idle handles. Thread: the loop's. Always: it does not keep Run from returning.
#pragma once

#include "absl/functional/any_invocable.h"
#include "shared/uv/loop.h"

namespace aurora::uv {

class EachIteration {
 public:
  EachIteration(Loop& loop, absl::AnyInvocable<void()> call);
  EachIteration(const EachIteration&) = delete;
  EachIteration& operator=(const EachIteration&) = delete;

  // While true, the loop polls without sleeping.
  void KeepAwake(bool awake);

 private:
  absl::AnyInvocable<void()> call_;
  Handle<uv_check_t> check_;
  Handle<uv_idle_t> idle_;
};

}  // namespace aurora::uv
