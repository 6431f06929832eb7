#include "tests/sim/connection/capacity_invariants.h"

#include <algorithm>

namespace aurora::connsim {

std::string CheckDoubleBilling(const History& history, const Request& request) {
  const Prompt& prompt = history.PromptOf(request);
  for (const size_t number : request.attempts) {
    const Attempt& attempt = history.attempts[number];
    if (attempt.script.fault != Fault::kStall || number == request.attempts.back() || prompt.api >= Api::kMcp ||
        history.Disturbed(request)) {
      continue;
    }
    if (!history.scenario.resends && prompt.hedge_after + prompt.first_token_timeout == Duration()) {
      return Cat("attempt ", number, " may still run, and was repeated");
    }
    const auto estimates = [&](const Row* row) {
      return row->record.provider.view() == ProviderName(attempt.target) &&
             (row->record.tokens.input > 0 || row == request.rows.back());
    };
    if (std::ranges::none_of(request.rows, estimates)) {
      return Cat("attempt ", number, " was abandoned, and its cost is not recorded");
    }
  }
  return "";
}

// With a long queue time, only a provider that is failing or a full queue justifies a rejection.
std::string CheckStarvation(const History& history, const Request& request) {
  const auto failures =
      std::ranges::count_if(history.attempts, [](const Attempt& a) { return a.script.fault != Fault::kNone; });
  const bool justified = history.scenario.queue < Duration::Seconds(100) || history.scenario.strict_breaker ||
                         failures > 2 || history.Disturbed(request);
  return !justified && Has(request.reply.body, "cannot wait for it") ? "a request that could have waited was rejected"
                                                                     : "";
}

std::string CheckPace(const History& history, const Request& request) {
  const Scenario& scenario = history.scenario;
  // A job or another workflow's webhook may delay an attempt that has its permit, and each node has its own pacer here.
  if (!scenario.HasOneWorkflow() || scenario.kernel.job_delay_max > Duration::Millis(20) || scenario.passive_node) {
    return "";
  }
  // After a redirect or a closed keep-alive connection, the gateway's attempt is still the same.
  const auto continues = [&history](const Attempt& attempt) {
    return std::ranges::any_of(history.requests[attempt.request].attempts, [&](size_t number) {
      const Fault fault = history.attempts[number].script.fault;
      return number < attempt.number && (fault == Fault::kRedirect || fault == Fault::kReset);
    });
  };
  for (const size_t number : request.attempts) {
    const Attempt& attempt = history.attempts[number];

    const auto close_before = [&](const Attempt& other) {
      return other.number < attempt.number && other.target == attempt.target && other.api < Api::kMcp &&
             attempt.began - other.began < kPace / 4 && !continues(other) && !continues(attempt);
    };
    const bool small = std::ranges::all_of(scenario.prompts, [](const Prompt& one) { return one.filler_bytes == 0; });
    if (scenario.targets[attempt.target].paced && small && attempt.api < Api::kMcp &&
        std::ranges::any_of(history.attempts, close_before)) {
      return Cat("attempt ", number, " exceeds the capacity of its target");
    }
  }
  return "";
}

// The gateway notices a client that leaves only once it has read all that the client has sent. It does not read a
// Realtime session while a guardrail waits.
std::string CheckStaleDispatch(const History& history, const Request& request) {
  const ClientPlan& plan = history.ConnectionOf(request).plan;
  const bool late = !request.attempts.empty() &&
                    history.attempts[request.attempts.back()].began > request.over + Duration::Millis(200);
  return late && plan.transport != Transport::kRealtimeSocket && !plan.pipelines &&
                 history.PromptOf(request).filler_bytes == 0
             ? "a provider was called after the client had left"
             : "";
}

std::string CheckAccess(const History& history, const Request& request) {
  const std::vector<size_t>& allowed = history.PromptOf(request).targets;
  for (const size_t number : request.attempts) {
    const size_t target = history.attempts[number].target;
    if (history.scenario.targets[target].denied || std::ranges::count(allowed, target) == 0) {
      return Cat("the request has reached ", ProviderName(target));
    }
  }
  return "";
}

}  // namespace aurora::connsim
