#include "controlplane/admin/usage/turns.h"

#include <algorithm>

#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/summary.h"
#include "shared/base/status.h"

namespace aurora::traffic {
namespace {

v1::Turn TurnOfRow(const schema::UsageRow& row) {
  v1::Turn turn;
  turn.set_log_id(LogIdOf(row));
  turn.set_started_at_us(row.started_at_us);
  turn.set_latency_us(row.latency_us);
  turn.set_auth_key_id(std::string(row.auth_key_id));
  turn.set_user_path(std::string(row.user_path));
  turn.set_session(std::string(row.session));
  turn.set_client_program(std::string(row.client_program));
  turn.set_requested_model(std::string(row.requested_model));
  turn.set_provider(std::string(row.provider));
  turn.set_model(std::string(row.model));
  turn.set_credential_id(std::string(row.credential_id));
  turn.set_guardrails(std::string(row.guardrails));
  turn.set_cache_diagnosis(std::string(row.cache_diagnosis));

  turn.set_input_tokens(row.input_tokens);
  turn.set_output_tokens(row.output_tokens);
  turn.set_read_tokens(row.cached_input_tokens);
  turn.set_written_tokens(row.cache_creation_input_tokens);
  turn.set_written_1h_tokens(row.cache_creation_1h_input_tokens);
  turn.set_cost_nano_usd(row.cost_nano_usd);
  turn.set_opening_hash(static_cast<uint32_t>(row.opening_hash));
  turn.set_system_hash(static_cast<uint32_t>(row.system_hash));
  turn.set_tools_hash(static_cast<uint32_t>(row.tools_hash));
  return turn;
}

}  // namespace

absl::Status AddTurns(RequestLog& log, const v1::TurnsRequest& request, v1::ConversationTurns& out) {
  v1::UsageFilter asked;
  const uint32_t sample = request.sample();
  if (!asked.ParseFromString(request.filter()) || sample == 0 || sample > kSampleMax) {
    return InvalidArgument("the query cannot be read");
  }
  const sums::Filter filter = FilterOf(asked);
  const std::string& session = asked.session();
  LogQuery query = {.since_us = request.since_us(),
                    .until_us = request.until_us(),
                    .terms = sample == 1 ? Terms::OfSession(session) : Terms::OfSample(sample),
                    .only_long_prompts = true,
                    .text = std::string(TextOfMatches(filter, session))};
  if (!filter.key.empty() || !filter.path.empty() || !filter.person.empty()) {
    query.is_only_caller = [&filter](std::string_view key, std::string_view path) {
      return filter.Matches({.names = {key, path}});
    };
  }

  int64_t full_at_id = 0;
  const auto add = [&](const schema::UsageRow& row) {
    if (out.turns_size() >= kTurnsMax) {
      full_at_id = row.id;
      return false;
    }
    // Estimated usage says nothing about the cache.
    if (row.input_tokens >= kCachedTokensMin && row.tokens_unread == 0 && IsInSample(row, sample) &&
        (session.empty() || row.session == session) && filter.Matches(CellOf(row))) {
      *out.add_turns() = TurnOfRow(row);
    }
    return true;
  };
  AURORA_ASSIGN_OR_RETURN(const int64_t unread_id, log.ForEach(query, add));
  out.set_unread_id(std::max({out.unread_id(), unread_id, full_at_id}));
  return absl::OkStatus();
}

absl::StatusOr<v1::ConversationTurns> ReadOwnTurns(const std::string& traffic_path, const v1::TurnsRequest& request) {
  AURORA_ASSIGN_OR_RETURN(LogSearch log, LogSearch::Open(traffic_path, kSearchWithin));
  v1::ConversationTurns out;
  AURORA_RETURN_IF_ERROR(AddTurns(log, request, out));

  v1::NodePart part;
  AURORA_RETURN_IF_ERROR(log.Describe(&part));
  out.set_log_start_us(MicrosOf(part.log_starts_at()));
  return out;
}

}  // namespace aurora::traffic
