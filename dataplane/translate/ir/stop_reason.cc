#include "dataplane/translate/ir/stop_reason.h"

#include <algorithm>
#include <string>

#include "dataplane/base/json/json_writer.h"

namespace aurora::dialect {
namespace {

struct StopReason {
  std::string_view word;  // in lower case
  Stop stop;
};
constexpr StopReason kStopReasons[] = {
    {"stop", Stop::kEnd},
    {"end_turn", Stop::kEnd},
    {"complete", Stop::kEnd},
    {"completed", Stop::kEnd},
    {"eos", Stop::kEnd},
    {"eos_token", Stop::kEnd},
    {"stop_sequence", Stop::kStopString},
    {"tool_calls", Stop::kToolCalls},
    {"tool_call", Stop::kToolCalls},
    {"tool_use", Stop::kToolCalls},
    {"function_call", Stop::kToolCalls},
    {"length", Stop::kLimit},
    {"max_tokens", Stop::kLimit},
    {"max_output_tokens", Stop::kLimit},
    {"model_length", Stop::kContext},
    {"model_context_window_exceeded", Stop::kContext},
    {"pause_turn", Stop::kPaused},
    {"compaction", Stop::kPaused},
    {"content_filter", Stop::kFiltered},
    {"content_filtered", Stop::kFiltered},
    {"guardrail_intervened", Stop::kFiltered},
    {"refusal", Stop::kFiltered},
    {"sensitive", Stop::kFiltered},
    {"safety", Stop::kFiltered},
    {"recitation", Stop::kFiltered},
    {"blocklist", Stop::kFiltered},
    {"prohibited_content", Stop::kFiltered},
    {"spii", Stop::kFiltered},
    {"language", Stop::kFiltered},
    {"escalation", Stop::kFiltered},
    {"model_armor", Stop::kFiltered},
    {"image_safety", Stop::kFiltered},
    {"image_prohibited_content", Stop::kFiltered},
    {"image_recitation", Stop::kFiltered},
    {"finish_reason_unspecified", Stop::kNone},
};

// A reason that contains one of these reports a failure, or a response that has not been generated.
constexpr std::string_view kFailureWords[] = {
    "error",   "fail",  "malformed", "invalid",  "unexpected", "missing",  "insufficient", "too_many",
    "timeout", "abort", "cancel",    "disabled", "other",      "no_image", "queued",       "in_progress"};

bool IsSameLetter(char known, char c) {
  return known == (c >= 'A' && c <= 'Z' ? (c | 0x20) : c);
}

}  // namespace

std::optional<Stop> KnownStopOf(std::string_view reason) {
  for (const StopReason& row : kStopReasons) {
    if (std::ranges::equal(row.word, reason, IsSameLetter)) {
      return row.stop;
    }
  }
  return std::nullopt;
}

void ReadStopReason(std::string_view reason, AnswerSink& sink, std::string_view detail) {
  if (reason.empty()) {
    return;
  }
  if (const std::optional<Stop> stop = KnownStopOf(reason)) {
    if (*stop != Stop::kNone) {
      sink.StopFor(*stop);
    }
    return;
  }
  const auto is_named = [&](std::string_view word) {
    const auto matches = [](char c, char known) { return IsSameLetter(known, c); };
    return std::search(reason.begin(), reason.end(), word.begin(), word.end(), matches) != reason.end();
  };
  if (detail.empty() && std::ranges::none_of(kFailureWords, is_named)) {
    sink.StopFor(Stop::kLimit);  // the only way to say "incomplete" that every protocol has
    return;
  }
  const std::string_view message =
      Join("The provider stopped the response with the reason '", reason, sink.arena(), "'.");
  sink.Fail(reason == "TIMEOUT" ? 504 : 502, "", detail.empty() ? message : detail);
}

}  // namespace aurora::dialect
