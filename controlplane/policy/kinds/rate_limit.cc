// RateLimit: what all keys of a user path may do together. Keys have the same limits for themselves.
#include "controlplane/policy/kinds/declared.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/loosening.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/kinds/validate.h"
#include "shared/base/status.h"

namespace aurora::kinds {

template <class Limits>
void TakeNoLimit(Limits* limits) {
  const auto plain = [](int64_t value) { return value == -1 ? 0 : value; };
  limits->set_requests_per_minute(plain(limits->requests_per_minute()));
  limits->set_requests_per_day(plain(limits->requests_per_day()));
  limits->set_tokens_per_minute(plain(limits->tokens_per_minute()));
  limits->set_tokens_per_day(plain(limits->tokens_per_day()));
  limits->set_concurrent_requests(plain(limits->concurrent_requests()));
}
template void TakeNoLimit(v1::RateLimits* limits);

absl::Status Validate(const v1::RateLimitSpec& spec) {
  constexpr std::string_view kPrefix = "path:";
  const std::string_view scope = spec.scope();
  if (!scope.starts_with(kPrefix) || scope.size() == kPrefix.size()) {
    return Bad("scope", Quote(scope) +
                            " is not a scope; allowed is path:/user/path. The limits of one key are its own "
                            "rate_limits");
  }
  AURORA_RETURN_IF_ERROR(CheckUserPath("scope", scope.substr(kPrefix.size())));
  AURORA_RETURN_IF_ERROR(CheckDeclared(spec));
  if (spec.requests_per_minute() + spec.requests_per_day() + spec.tokens_per_minute() + spec.tokens_per_day() +
          spec.concurrent_requests() ==
      0) {
    return Bad("requests_per_minute", "is not set, nor is any other limit; at least one is required");
  }
  return absl::OkStatus();
}

absl::Status RateLimitRules::Complete(std::string_view name, int64_t, Spec* spec) {
  TakeNoLimit(spec);
  AURORA_RETURN_IF_ERROR(CheckWildcard(name.empty() ? spec->scope() : name));
  return name.empty() ? absl::OkStatus() : TakeName("scope", name, spec->mutable_scope());
}

bool RateLimitRules::Loosens(const Spec& before, const Spec& after) {
  return before.enabled() && !LoosenedField(before, after).empty();
}

}  // namespace aurora::kinds
