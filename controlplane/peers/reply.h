// Reply: the callback that takes the result of an admin call. Copies share one function, so the callbacks for success
// and for failure can both capture it. Thread: any. Requires: of all copies, exactly one is called, once.
//
// The API has about a hundred types of responses. An absl::AnyInvocable and a shared_ptr for each of them would be
// thousands of template instances, so only the call itself depends on the type.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"

namespace aurora::admin {

class ReplyTarget {
 public:
  virtual ~ReplyTarget() = default;
  virtual void Take(void* result) = 0;
};

// Takes ownership of `target`. The static analyzer does not follow the count of a shared_ptr that a lambda captures,
// and would report a leak wherever one Reply wraps another. So it sees only the declaration.
#ifdef __clang_analyzer__
std::shared_ptr<ReplyTarget> ShareReplyTarget(ReplyTarget* target);
#else
inline std::shared_ptr<ReplyTarget> ShareReplyTarget(ReplyTarget* target) {
  return std::shared_ptr<ReplyTarget>(target);
}
#endif

template <class Response>
class Reply {
 public:
  using Result = absl::StatusOr<Response>;

  Reply() = default;
  Reply(std::nullptr_t) {}  // NOLINT(google-explicit-constructor): like std::function
  template <class Function, class = decltype(std::declval<Function&>()(std::declval<Result>()))>
  Reply(Function function)  // NOLINT(google-explicit-constructor): like std::function
      : target_(ShareReplyTarget(new Target<Function>(std::move(function)))) {}

  explicit operator bool() const { return target_ != nullptr; }
  void operator()(Result result) const { target_->Take(&result); }

 private:
  template <class Function>
  class Target final : public ReplyTarget {
   public:
    explicit Target(Function&& function) : function_(std::move(function)) {}
    void Take(void* result) override { function_(std::move(*static_cast<Result*>(result))); }

   private:
    Function function_;
  };

  std::shared_ptr<ReplyTarget> target_;
};

}  // namespace aurora::admin
