// What the client and the request log are told about failed attempts.
#include "dataplane/base/types/network_hint.h"
#include "dataplane/http/payload/secret_mask.h"
#include "dataplane/proxy/exchange/attempts/attempts.h"

namespace aurora::exchange {
namespace {

// Whether a provider's error says that a later attempt may succeed, or whether there should be one.
bool AdvisesOnRetry(const http::Head& head) {
  return head.status == 503 || head.status == 529 || head.Find(http::HeaderId::kRetryAfter) != nullptr ||
         head.Find("retry-after-ms") != nullptr || head.Find("x-should-retry") != nullptr;
}

}  // namespace

admission::Rejection Attempts::ErrorOf(AttemptFailure failure, std::string_view detail) const {
  const std::string_view name = latest_->provider == nullptr ? std::string_view("?") : latest_->provider->name;
  const auto message = [&](std::string_view what, std::string_view why) {
    return context_.arena->Join({"Provider '", name, "' ", what, why.empty() ? "" : ": ", why, "."});
  };
  if (failure == AttemptFailure::kConnectTimeout) {
    const std::string_view hint = context_.options.in_kubernetes ? model::kNetworkPolicyHint : "";
    return {{504, "provider_timeout", message("did not accept a connection in time", hint), ""},
            model::Outcome::kTimeout};
  }
  if (failure == AttemptFailure::kFirstByteTimeout) {
    return {{504, "provider_timeout", message("did not respond in time", ""), ""}, model::Outcome::kTimeout};
  }
  if (failure == AttemptFailure::kConnect) {
    return {{502, "provider_unreachable", message("cannot be reached", detail), ""}, model::Outcome::kConnectError};
  }
  // Before the first byte of a response, the cause may as well be a firewall or this node's network.
  const bool is_unanswered = failure == AttemptFailure::kReset && latest_->status == 0 && !latest_->has_head;
  const std::string_view what = is_unanswered ? "had not responded when the connection broke" : "aborted its response";
  return {{502, "provider_error", message(what, detail), ""}, model::Outcome::kServerError};
}

admission::Rejection Attempts::RedirectError(const http::Head& head) const {
  const std::string_view location =
      llm::SecretMask(*latest_->provider, credential()).Mask(head.Value(http::HeaderId::kLocation), *context_.arena);
  const std::string_view message =
      context_.arena->Join({"Provider '", latest_->provider->name, "' redirects to ", location.substr(0, 256),
                            "; set its base_url to the address that it redirects to."});
  return {{502, "provider_redirects", message, ""}, model::Outcome::kServerError};
}

bool Attempts::ForbidsClientRetry(AttemptFailure failure) const {
  const bool resends = latest_->provider == nullptr || latest_->provider->resilience.resend_unanswered;
  return RuleOf(failure).cause == FailureRule::kTransport &&  // else the provider has stated the error, or this node
         (count_ > 1 || (MayHaveRun(failure, context_.now - latest_->written) && !resends));
}

bool Attempts::ForbidsClientRetry(const http::Head& head) const {
  // A circuit breaker or the retry budget may have ended the attempts before the client's would have.
  const int retries = std::clamp(latest_->provider->resilience.max_retries, 1, kSdkRetries);
  return head.status >= 500 && count_ > retries && !AdvisesOnRetry(head);
}

// The format is that of shared/schema/usage_attempts.h.
void Attempts::LogAttempt(AttemptFailure failure) {
  if (log_ == nullptr) {
    log_ = std::make_unique<Log>(Log{"", first_start_});
    log_->first_failure = context_.now;
  }
  std::string line = "\t";
  if (log_->target != targets_.current()) {
    // Only a name that the client has sent, and that no list has, stays empty. The row has that one.
    line = latest_->provider->name + "\t";
    line += route().count == 0 ? "" : routing::ModelName(targets_.catalog(), target(), /*asked=*/"");
  }
  line += "\t" + std::to_string(latest_->status) + "\t" + std::to_string(static_cast<int>(failure)) + "\t" +
          std::to_string((context_.now - log_->ended).millis());
  log_->ended = context_.now;
  const size_t room = decltype(model::UsageRecord::earlier_attempts)::kBytesMax - log_->lines.size();
  if (const std::string_view id = credential_id(); !id.empty() && line.size() + 1 + id.size() < room) {
    line.append("\t").append(id);
  }
  if (line.size() < room) {
    log_->lines += line + "\n";
    log_->target = targets_.current();
  }
}

uint32_t Attempts::Summarize(model::UsageRecord& record) const {
  if (log_ != nullptr) [[unlikely]] {
    record.earlier_attempts = log_->lines;
  }
  record.attempts = count_;
  if (count_ > 0) {
    record.upstream_us = (context_.now - first_start_).micros();
  } else {
    record.credential_id = "";
  }
  uint32_t tried = count_ > 0 ? target_bit() : 0U;
  if (failures_ == 0 && !route().avoids_failing) [[likely]] {
    return tried;
  }

  if (count_ > 0 && record.rescue == model::Rescue::kNone) {
    const bool is_preferred = targets_.current() == 0 && !route().avoids_failing;
    record.rescue = is_preferred ? model::Rescue::kRetry : model::Rescue::kFallback;
  }

  // A row of the request log names only the last target, so nothing else would show that a fallback was needed.
  const std::string_view error = record.error.view();
  std::string earlier;
  for (uint32_t i = 0; i < route().count; ++i) {
    const uint32_t failure = failures_ >> (i * kFailureBits) & kFailureMask;
    tried |= failure == 0 ? 0U : 1U << i;
    if (failure == 0 || (i == targets_.current() && !error.empty())) {
      continue;
    }
    const uint32_t model = route().candidates[i].model;
    earlier += earlier.empty() ? "Failed before: " : ", ";
    earlier += targets_.ProviderAt(i).name;
    earlier += model == routing::kNoModel ? "" : "/" + targets_.catalog().models[model].id;
    earlier.append(" (").append(RuleOf(static_cast<AttemptFailure>(failure)).words).append(")");
  }
  if (!earlier.empty()) {
    record.error = context_.arena->Join({error, error.empty() ? "" : " ", earlier});
  }
  return tried;
}

}  // namespace aurora::exchange
