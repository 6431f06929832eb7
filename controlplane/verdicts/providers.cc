#include "controlplane/verdicts/providers.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "controlplane/verdicts/verdict.h"

namespace aurora::verdicts {
namespace {

struct ProviderState {
  std::string_view code;
  Severity severity;
  std::string_view title;
  std::string_view advice = {};
};

constexpr std::string_view kAddFallback = "Check the provider's status, and give its aliases a fallback.";

// The values of `health`, and then those of `cause`.
constexpr std::array kProviderStates = {
    ProviderState{"healthy", Severity::kOk, "Working"},
    ProviderState{"idle", Severity::kIdle, "Idle"},
    ProviderState{"disabled", Severity::kIdle, "Disabled"},
    ProviderState{"degraded", Severity::kWarning, "Degraded", kAddFallback},
    ProviderState{"failing", Severity::kCritical, "Failing", kAddFallback},
    ProviderState{"connect_error", Severity::kCritical, "Cannot be reached", "Check its base URL, and the network."},
    ProviderState{"timeout", Severity::kCritical, "Timing out", kAddFallback},
    ProviderState{"connection_lost", Severity::kCritical, "Losing connections", kAddFallback},
    ProviderState{"invalid_response", Severity::kCritical, "Invalid responses", "Check its type and its base URL."},
    ProviderState{"server_error", Severity::kCritical, "Server errors", kAddFallback},
    ProviderState{"model_failed", Severity::kCritical, "Model failing", kAddFallback},
    ProviderState{"rate_limited", Severity::kWarning, "Rate limited", "Add a key, or have its quota raised."},
    ProviderState{"credential_rejected", Severity::kCritical, "Key rejected", "Replace its API key."},
    ProviderState{"no_credit", Severity::kCritical, "No credit", "Add credit to the account at the provider."},
};

// From the best to the worst.
constexpr std::array kServerStates = {
    ProviderState{"healthy", Severity::kOk, "Working"},
    ProviderState{"busy", Severity::kInfo, "Busy"},
    ProviderState{"slow", Severity::kWarning, "Slow", "Check its GPU and what else runs on it."},
    ProviderState{"failing", Severity::kCritical, "Failing", "Read the server's log."},
    ProviderState{"unreachable", Severity::kCritical, "Cannot be reached", "Check the server and the network."},
    ProviderState{"hung", Severity::kCritical, "Hung", "Restart the server."},
};

v1::Verdict VerdictOfState(std::string_view code, const v1::Verdict& otherwise) {
  const auto* const state = std::ranges::find(kProviderStates, code, &ProviderState::code);
  return state == kProviderStates.end() ? otherwise
                                        : MakeVerdict(code, state->severity, state->title, "", state->advice);
}

v1::Verdict StateOfProvider(const v1::ProviderStatus& provider) {
  if (!provider.enabled()) {
    return JudgeHealth("disabled");
  }

  // A key that was rejected a moment ago has not yet lowered the health, so the cause comes first.
  v1::Verdict by_health = JudgeHealth(provider.health());
  if (!provider.cause().empty()) {
    v1::Verdict by_cause = VerdictOfState(provider.cause(), JudgeHealth("failing"));
    if (SeverityOf(by_health) == Severity::kCritical) {
      by_cause.set_severity(by_health.severity());
    }
    return by_cause;
  }
  if (provider.health() == "degraded" && std::ranges::any_of(provider.servers(), IsAvoided)) {
    by_health.set_advice("Repair or replace the servers that are avoided.");
  }
  if (!provider.discovery_error().empty() && SeverityOf(by_health) < Severity::kWarning) {
    return MakeVerdict("no_model_list", Severity::kWarning, "No list of models", "",
                       "Test the provider, or list its models in its settings.");
  }
  return by_health;
}

}  // namespace

v1::Verdict JudgeProvider(const v1::ProviderStatus& provider) {
  v1::Verdict verdict = StateOfProvider(provider);
  if (provider.failed_attempts() > 0) {
    verdict.set_reason(absl::StrCat(provider.failed_attempts(), " of ", provider.attempts(),
                                    " attempts failed in the last 15 minutes."));
  }
  return verdict;
}

int RankOfServer(const v1::PoolServer& server) {
  const auto* const state = std::ranges::find(kServerStates, std::string_view(server.state()), &ProviderState::code);
  return static_cast<int>(state - kServerStates.begin());
}

v1::Verdict JudgeServer(const v1::PoolServer& server) {
  const auto rank = static_cast<size_t>(RankOfServer(server));
  if (rank == kServerStates.size()) {
    return MakeVerdict("unknown", Severity::kUnknown, "Unknown");  // A newer node has reported it.
  }
  const ProviderState& state = kServerStates[rank];
  return MakeVerdict(state.code, state.severity, state.title, "", state.advice);
}

bool IsAvoided(const v1::PoolServer& server) {
  return server.state() != "healthy" && server.state() != "busy";
}

v1::Verdict JudgeHealth(std::string_view health) {
  return VerdictOfState(health, MakeVerdict("unknown", Severity::kUnknown, "Unknown"));
}

}  // namespace aurora::verdicts
