#include "controlplane/admin/usage/provider_problems.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace aurora::traffic {
namespace {

struct CauseWords {
  std::string_view cause;
  const char* of_attempt;
  const char* of_key = "has failed";
};

constexpr auto kCauseWords = std::to_array<CauseWords>({
    {"connect_error", "no connection could be made"},
    {"timeout", "no response came in time"},
    {"connection_lost", "the connection was lost"},
    {"invalid_response", "the response was invalid"},
    {"server_error", "the provider reported a server error"},
    {"model_failed", "the provider does not know the model, or the model failed"},
    {"rate_limited", "the provider's rate limit was reached", "is rate limited"},
    {"credential_rejected", "the key was rejected", "was rejected"},
    {"no_credit", "the account had no credit", "has no credit, or has reached its spending cap"},
    {"forbidden", "access was denied", "was denied access"},
});

CauseWords WordsOfCause(const v1::ProviderFailure& failure) {
  const auto* const found = std::ranges::find(kCauseWords, std::string_view(failure.cause()), &CauseWords::cause);
  return found == kCauseWords.end() ? CauseWords{"", "an attempt failed"} : *found;
}

std::string ShortSpan(int64_t ms) {
  const int64_t seconds = ms / 1000 + 1;
  return seconds < 120 ? absl::StrCat(seconds, " s") : absl::StrCat(seconds / 60, " min");
}

// An error inside a response has the status 200, which would only confuse.
std::string StatusNote(const v1::ProviderFailure& failure) {
  return failure.status() < 400 ? "" : absl::StrCat(" (HTTP ", failure.status(), ")");
}

std::string FirstNames(const google::protobuf::RepeatedPtrField<std::string>& names) {
  const int shown = std::min(names.size(), 5);
  const std::string more = names.size() > shown ? absl::StrCat(" and ", names.size() - shown, " more") : "";
  return absl::StrJoin(names.begin(), names.begin() + shown, ", ") + more;
}

std::string KeyProblem(const v1::ProviderKeyStatus& key) {
  const std::string subject = key.id() == "environment" ? "The key in the settings" : "Key " + key.id();
  const std::string cooldown = "is in cooldown for " + ShortSpan(key.rests_ms());
  if (!key.has_failure()) {
    return absl::StrCat(subject, " ", cooldown, ".");
  }
  return absl::StrCat(subject, " ", WordsOfCause(key.failure()).of_key, StatusNote(key.failure()),
                      key.rests_ms() > 0 ? ", and " + cooldown : "", ".");
}

std::string LastFailureProblem(const v1::ProviderFailure& failure) {
  const bool names_model = !failure.model().empty() && failure.cause() != "connect_error";
  const std::string what = absl::StrCat(WordsOfCause(failure).of_attempt, StatusNote(failure), ".");
  return absl::StrCat("Last failure, ", ShortSpan(failure.age_ms()), " ago",
                      names_model ? " with " + failure.model() : "", ": ",
                      failure.detail().empty() ? what : failure.detail());
}

std::string ReachProblem(bool everywhere, const v1::ProviderStatus& provider) {
  const std::string& error = provider.probe().error();
  return absl::StrCat("It cannot be reached", everywhere ? "" : " from " + FirstNames(provider.unreachable_from()),
                      error.empty() ? "" : " (" + error + ")", ".");
}

void AddServerProblems(v1::ProviderStatus& provider) {
  constexpr int kServersNamedMax = 5;
  int count = 0;
  for (const v1::PoolServer& server : provider.servers()) {
    if (server.state() != "healthy" && ++count <= kServersNamedMax) {
      provider.add_problems(
          absl::StrCat("Server ", server.address(), " is ", server.state(), ": ", server.reason(), "."));
    }
  }
  if (count > kServersNamedMax) {
    provider.add_problems(absl::StrCat(count - kServersNamedMax, " more of its servers are not healthy."));
  }
}

std::string CauseOfOutage(const v1::ProviderStatus& provider) {
  // A 403 often concerns only one model or request.
  const auto is_unusable = [](const v1::ProviderKeyStatus& key) {
    return key.has_failure() && key.failure().cause() != "forbidden";
  };
  if (!provider.keys().empty() && std::all_of(provider.keys().begin(), provider.keys().end(), is_unusable)) {
    return provider.keys(0).failure().cause();
  }

  // The key of such a failure has been replaced, or another one works.
  const std::string& last = provider.last_failure().cause();
  const bool outdated = !provider.keys().empty() && (last == "credential_rejected" || last == "no_credit");
  return provider.health() == "failing" && !outdated ? last : "";
}

bool IsLaterFailure(const v1::ProviderFailure& one, const v1::ProviderFailure& other) {
  return !one.cause().empty() && (other.cause().empty() || one.age_ms() < other.age_ms());
}

const char* LinkStateOf(const v1::ProviderStatus& seen) {
  if (IsUnreachable(seen)) {
    return "unreachable";
  }
  const bool has_responded = seen.answers_after_ms() > 0 || seen.last_failure().status() != 0;
  const bool has_listed = seen.discovered_models() > 0 && seen.discovery_error().empty();
  return seen.has_probe() || has_responded || has_listed ? "reached" : "untested";
}

}  // namespace

bool IsUnreachable(const v1::ProviderStatus& seen) {
  if (seen.circuit() == "open" || !seen.probe().error().empty()) {
    return true;
  }
  // Without traffic an open circuit becomes half-open, although nothing has succeeded.
  return !seen.has_probe() && seen.circuit() == "half_open" && seen.last_failure().cause() == "connect_error";
}

v1::NodeTraffic TrafficOfNode(const std::string& node_id, const v1::GetProviderStatusResponse& seen) {
  v1::NodeTraffic node;
  node.set_node_id(node_id);
  if (seen.has_requests_per_minute()) {
    node.set_requests_per_minute(seen.requests_per_minute());
  }
  for (const v1::ProviderStatus& provider : seen.providers()) {
    if (provider.circuit().empty()) {
      continue;  // The node's data plane does not use it.
    }
    v1::NodeTraffic::Link* const link = node.add_providers();
    link->set_provider(provider.name());
    link->set_state(LinkStateOf(provider));
    link->set_requests_per_minute(provider.requests_per_minute());
  }
  return node;
}

void MergeFailures(const v1::ProviderStatus& seen, v1::ProviderStatus* all) {
  if (IsLaterFailure(seen.last_failure(), all->last_failure())) {
    *all->mutable_last_failure() = seen.last_failure();
  }
  if (all->probe().error().empty() && !seen.probe().error().empty()) {
    *all->mutable_probe() = seen.probe();
  }

  for (const v1::ProviderKeyStatus& key : seen.keys()) {
    auto& keys = *all->mutable_keys();
    const auto same = std::find_if(keys.begin(), keys.end(), [&key](const auto& one) { return one.id() == key.id(); });
    if (same == keys.end()) {
      *keys.Add() = key;
      continue;
    }
    same->set_rests_ms(std::max(same->rests_ms(), key.rests_ms()));
    if (IsLaterFailure(key.failure(), same->failure())) {
      *same->mutable_failure() = key.failure();
    }
  }
}

void ExplainProblems(bool unreachable, v1::ProviderStatus* provider) {
  provider->set_cause(unreachable ? "connect_error" : CauseOfOutage(*provider));
  provider->clear_problems();
  if (unreachable || !provider->unreachable_from().empty()) {
    provider->add_problems(ReachProblem(unreachable, *provider));
  }

  bool explained = false;
  for (const v1::ProviderKeyStatus& key : provider->keys()) {
    if (key.has_failure() || key.rests_ms() > 0) {
      provider->add_problems(KeyProblem(key));
      explained = explained || key.failure().cause() == provider->last_failure().cause();
    }
  }

  AddServerProblems(*provider);
  if (!provider->failing_models().empty()) {
    provider->add_problems("These keep failing, so others are tried first: " + FirstNames(provider->failing_models()) +
                           ".");
  }
  if (provider->has_last_failure() && !explained && provider->health() != "healthy") {
    provider->add_problems(LastFailureProblem(provider->last_failure()));
  }
  if (!provider->discovery_error().empty()) {
    provider->add_problems("Its models cannot be read: " + provider->discovery_error());
  }
}

}  // namespace aurora::traffic
