#include "dataplane/guardrails/remote/attempts.h"

#include <algorithm>
#include <utility>

#include "dataplane/routing/health/health.h"

namespace aurora::remote_guard {

bool IsTransient(int status) {
  return status == 0 || status == 408 || status == 429 || (status >= 500 && status != 501);
}

Attempts::Attempts(Request request, const Rules& rules) : rules_(rules) {
  targets_.push_back({std::move(request)});
  if (rules.first_target > 0) {
    AddFallbacks();
    current_ = std::min(rules.first_target, targets_.size() - 1);
  }
}

void Attempts::AddFallbacks() {
  while (targets_.back().request.fallbacks > 0) {
    Request next = targets_.back().request.write_fallback();
    if (next.server == nullptr) {
      return;
    }
    targets_.push_back({std::move(next)});
  }
}

steps::Call Attempts::Current() {
  return {.server = request().server,
          .request = request().bytes,
          .answer_bytes_max = rules_.response_bytes_max,
          .timeout = rules_.timeout - targets_[current_].spent,
          .signer = request().signer,
          .retries = this,
          .billed_model = request().billed_model};
}

std::optional<Duration> Attempts::OnReply(const http::Head* head, Duration elapsed) {
  const int status = head == nullptr ? 0 : head->status;
  if (status == 200) {
    return std::nullopt;
  }
  unavailable_ = unavailable_ || IsTransient(status);

  Target& failed = targets_[current_];
  Duration pause = Duration::Millis(int64_t{100} << failed.failures);
  pause = pause + pause * (elapsed.micros() % 51) / 100;  // Jitter keeps parallel calls from retrying in step.
  if (head != nullptr) {
    // This module has no clock, so a date counts as one that has passed.
    const Duration advised =
        health::ParsePause(head->Value("retry-after-ms"), head->Value("retry-after"), INT64_MAX, {});
    pause = std::max(pause, advised);
  }
  failed.spent = failed.spent + elapsed + pause;
  const bool repeats = ++failed.failures <= rules_.retries && IsTransient(status) && failed.spent < rules_.timeout;
  failed.pause = repeats ? std::optional(pause) : std::nullopt;

  // A target that has not been tried needs no pause, and so comes first.
  AddFallbacks();
  const auto next =
      std::ranges::min_element(targets_, {}, [](const Target& one) { return one.pause.value_or(Duration::Max()); });
  if (next->pause.has_value()) {
    current_ = static_cast<size_t>(next - targets_.begin());
  }
  return next->pause;
}

}  // namespace aurora::remote_guard
