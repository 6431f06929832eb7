#include "tests/sim/connection/coverage.h"

#include <algorithm>
#include <functional>

namespace aurora::connsim {
namespace {

template <class T>
uint64_t CountIf(const std::deque<T>& all, const std::function<bool(const std::type_identity_t<T>&)>& matches) {
  return static_cast<uint64_t>(std::ranges::count_if(all, matches));
}

}  // namespace

void Coverage::Count(std::string_view name, std::string_view detail, uint64_t count) {
  if (next_ == counters_.size()) {
    counters_.push_back({Cat(name, detail)});
  }
  counters_[next_++].count += count;
}

void Coverage::Note(std::string_view name, std::string_view detail, bool occurred) {
  noted_[Cat(name, detail)] += occurred ? 1 : 0;
}

std::vector<Coverage::Counter> Coverage::counters() const {
  std::vector<Counter> all = counters_;
  for (const auto& [name, count] : noted_) {
    all.push_back({name, count});
  }
  return all;
}

void Coverage::AddRequests(const History& history) {
  const auto count = [&](std::string_view name, const std::function<bool(const Request&)>& matches,
                         std::string_view detail = "") { Count(name, detail, CountIf(history.requests, matches)); };
  const auto plan = [&history](const Request& r) -> const ClientPlan& { return history.ConnectionOf(r).plan; };
  const auto succeeded = [](const Request& r) { return r.reply.successful() && !r.attempts.empty(); };
  count("requests", [](const Request& r) { return r.sent != Instant::Never(); });
  for (size_t api = 0; api < kApiNames.size(); ++api) {
    count(
        "successes in ",
        [&](const Request& r) { return succeeded(r) && history.PromptOf(r).api == static_cast<Api>(api); },
        kApiNames[api]);
  }
  count("successes without a stream", [&](const Request& r) { return succeeded(r) && !r.reply.reading.events; });
  count("translated successes", [&](const Request& r) {
    return succeeded(r) && history.attempts[r.attempts.back()].api != history.PromptOf(r).api;
  });
  count("successes of a fallback", [&](const Request& r) {
    return succeeded(r) && history.attempts[r.attempts.back()].target != history.attempts[r.attempts.front()].target;
  });
  count("pipelined successes", [&](const Request& r) {
    return succeeded(r) && r.number != history.ConnectionOf(r).requests.front() &&
           r.sent < history.requests[r.number - 1].over;
  });
  count("successful Responses turns over WebSocket",
        [&](const Request& r) { return succeeded(r) && plan(r).transport == Transport::kResponsesSocket; });
  count("successes through the passive node", [&](const Request& r) { return succeeded(r) && plan(r).passive; });
  count("successes over HTTP/1.0", [&](const Request& r) { return succeeded(r) && plan(r).http_1_0; });
  count("forwarded HTTP/1.0 bodies that broke off",
        [&](const Request& r) { return plan(r).passive && r.reply.until_close && !r.reply.ended; });
  for (size_t bit = 0; bit < kGuardNames.size(); ++bit) {
    count(
        "successes with guardrail ",
        [&](const Request& r) {
          return succeeded(r) && (history.GuardsOf(history.attempts[r.attempts.back()]) >> bit & 1) != 0;
        },
        kGuardNames[bit]);
  }
  count("redacted responses", [](const Request& r) { return Has(r.reply.reading.text, "[EMAIL]"); });
  count("restored responses", [](const Request& r) { return Has(r.reply.reading.text, kPromptSecret); });
  count("successes with a withheld message", [&](const Request& r) {
    return succeeded(r) && !r.rows.empty() && r.rows.back()->record.guarded == model::Guarded::kWithheld;
  });
  count("blocked responses",
        [](const Request& r) { return !r.rows.empty() && r.rows.back()->record.guarded == model::Guarded::kBlocked; });
  count("cache hits", [](const Request& r) { return r.reply.cache_hit; });
  count("streams with a keep-alive", [](const Request& r) { return r.reply.reading.keep_alive; });
  count("errors after a keep-alive",
        [](const Request& r) { return r.reply.reading.keep_alive && r.reply.reading.error; });
  count("requests that their client gave up",
        [&](const Request& r) { return history.ConnectionOf(r).gave_up && !r.attempts.empty() && !r.reply.ended; });
  for (size_t incident = 1; incident < kIncidentNames.size(); ++incident) {
    count(
        "requests during: ",
        [&](const Request& r) {
          return history.scenario.incident == static_cast<Incident>(incident) && r.sent < history.incident_at &&
                 history.incident_at <= r.over;
        },
        kIncidentNames[incident]);
  }
}

void Coverage::AddAttempts(const History& history) {
  const auto count = [&](std::string_view name, const std::function<bool(const Attempt&)>& matches,
                         std::string_view detail = "") { Count(name, detail, CountIf(history.attempts, matches)); };
  for (size_t fault = 0; fault < kFaultNames.size(); ++fault) {
    count(
        "attempts with fault: ", [fault](const Attempt& a) { return a.script.fault == static_cast<Fault>(fault); },
        kFaultNames[fault]);
  }
  for (size_t bit = 0; bit < kQuirkNames.size(); ++bit) {
    count(
        "complete streams with: ",
        [bit](const Attempt& a) {
          return a.stream && a.script.fault == Fault::kNone && (a.script.quirks >> bit & 1) != 0;
        },
        kQuirkNames[bit]);
  }
  for (size_t shape = 1; shape < kShapeNames.size(); ++shape) {
    count(
        "streams of the shape: ",
        [shape](const Attempt& a) { return a.body_bytes > 0 && a.script.shape == static_cast<Shape>(shape); },
        kShapeNames[shape]);
  }
  count("retries after reported usage", [&](const Attempt& a) {
    return a.taken >= a.usage_end && a.number != history.requests[a.request].attempts.back();
  });
  count("streams too long for their webhook", [](const Attempt& a) { return a.withheld > kWithheldBytesMax / 2; });
  count("large responses to a client that stalls", [&](const Attempt& a) {
    return a.body_bytes > 8 * kHighWatermark &&
           history.ConnectionOf(history.requests[a.request]).plan.stall > Duration();
  });
}

void Coverage::AddWaits(const History& history) {
  const auto count = [&](std::string_view name, const std::function<bool(const Request&)>& matches) {
    Count(name, "", CountIf(history.requests, [&](const Request& r) { return !r.rows.empty() && matches(r); }));
  };
  const auto waited = [](const Request& r) { return r.rows.back()->record.queue_ms > 0; };
  const auto first_won = [&](const Request& r) { return history.FinalAttempt(r)->number == r.attempts.front(); };
  const auto raced = [](const Request& r) {
    return r.reply.successful() && Has(r.rows.front()->record.error.view(), "responded first");
  };
  count("successes after a wait", [&](const Request& r) { return waited(r) && r.reply.successful(); });
  count("waits that were cancelled", [&](const Request& r) {
    return waited(r) && r.attempts.empty() && r.rows.back()->record.outcome == model::Outcome::kCancelled;
  });
  count("rejections for capacity", [](const Request& r) { return Has(r.reply.body, "has no capacity"); });
  count("hedges that won", [&](const Request& r) { return raced(r) && !first_won(r); });
  count("hedges that lost", [&](const Request& r) { return raced(r) && first_won(r); });
}

void Coverage::Add(const History& history, const Kernel& kernel) {
  next_ = 0;
  Count("events", "", kernel.events);
  Count("histories with reads of one byte", "", kernel.options.read_bytes_max == 1 ? 1 : 0);
  Count("histories that have spent of a limit", "", history.charged_tokens > 0 ? 1 : 0);
  AddRequests(history);
  AddAttempts(history);
  AddWaits(history);
  Count("connections that a provider did not accept", "", history.failed_connects);
  Count("requests that a sick node sent through its peer", "", history.detours);
  Count("leases that a sick node gave up", "", history.lease_moved_at == Instant::Never() ? 0 : 1);
  for (size_t verdict = 0; verdict < kVerdictNames.size(); ++verdict) {
    Count("webhook and judge calls: ", kVerdictNames[verdict],
          static_cast<uint64_t>(std::ranges::count(history.verdicts, static_cast<Verdict>(verdict))));
  }
  Count("jobs", "", kernel.jobs);
  Count("jobs that ran after they were cancelled", "", kernel.jobs_after_cancel);
}

}  // namespace aurora::connsim
