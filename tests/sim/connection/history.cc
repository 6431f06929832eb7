#include "tests/sim/connection/history.h"

#include <algorithm>
#include <cstdio>

namespace aurora::connsim {

void History::Print(const std::string& line) const {
  std::printf("%11.6f %s\n", (Kernel::Get().now() - began).seconds(), line.c_str());
  std::fflush(stdout);  // a crash may follow
}

Request* History::FindRequest(std::string_view text) {
  const std::vector<size_t> tags = FindTags(kPromptTag, text);
  const auto found = std::find_if(requests.rbegin(), requests.rend(),
                                  [&tags](const Request& one) { return !tags.empty() && one.prompt == tags.front(); });
  return found == requests.rend() ? nullptr : &*found;
}

bool History::Disturbed(const Request& request) const {
  const Incident incident = scenario.incident;
  const bool harmless = incident == Incident::kNewPolicy || incident == Incident::kNoGuardrails ||
                        incident == Incident::kTakeover ||
                        (incident == Incident::kDrain && ConnectionOf(request).plan.transport == Transport::kHttp);
  const Instant end = request.rows.empty() ? request.over : std::max(request.over, request.rows.back()->at);
  // As with kStepDown, what a former active node has begun may fail.
  const bool may_have_begun = scenario.sickness.lost != Sickness::kAll || PromptOf(request).api == Api::kMcp;
  if (lease_moved_at <= end && may_have_begun) {
    return true;
  }
  return ConnectionOf(request).gave_up || (!harmless && incident_at <= end) ||
         scenario.kernel.job_delay_max > kProviderTimeout;
}

const Attempt* History::FinalAttempt(const Request& request) const {
  if (PromptOf(request).hedge_after > Duration() && !request.rows.empty()) {
    const auto winner = std::find_if(request.attempts.rbegin(), request.attempts.rend(), [&](size_t number) {
      return request.rows.back()->record.provider.view() == ProviderName(attempts[number].target);
    });
    if (winner != request.attempts.rend()) {
      return &attempts[*winner];
    }
  }
  return request.attempts.empty() ? nullptr : &attempts[request.attempts.back()];
}

void History::AssignRows() {
  for (const Row& row : rows) {
    for (Request& request : requests) {
      const model::UsageRecord& record = row.record;
      bool own = false;
      switch (ConnectionOf(request).plan.transport) {
        case Transport::kHttp:
          own = record.request_id.view() == request.id();
          break;
        case Transport::kResponsesSocket:  // the gateway chooses the id of a turn, but each prompt has its own alias
          own = std::ranges::any_of(rows, [&](const Row& other) {
            return other.record.request_id.view() == record.request_id.view() &&
                   other.record.alias() == Cat("route", request.prompt);
          });
          break;
        case Transport::kRealtimeSocket:  // the turns of a session differ only in their tokens
          own = !request.attempts.empty() && !record.unread &&
                record.tokens.input == attempts[request.attempts.front()].tokens.input;
          break;
      }
      if (own) {
        request.rows.push_back(&row);
        request.reply.cache_hit |= record.cached == model::Cached::kHit;  // after a keep-alive, no header can say it
      }
    }
  }
}

std::string History::StateOfGuardedTool() const {
  for (const Request& request : requests) {
    const std::string& body = request.reply.body;
    const size_t begin = body.find(kRequestState);
    if (PromptOf(request).in_session == InSession::kCall && request.reply.successful() && begin != std::string::npos) {
      return body.substr(begin, body.find('"', begin) - begin);
    }
  }
  return std::string(kRequestState);
}

}  // namespace aurora::connsim
