#include "dataplane/telemetry/tracing/finish_reason.h"

#include <algorithm>
#include <iterator>

namespace aurora::telemetry {
namespace {

// From the first letter of the longest name to the last one of the longest word.
constexpr size_t kLongest = 64;
constexpr std::string_view kNameEnd = "eason\"";  // of finish_reason, stop_reason, finishReason and stopReason
constexpr std::string_view kNames[] = {"\"finish_r", "\"stop_r", "\"finishR", "\"stopR"};
constexpr std::string_view kWords[] = {"stop",
                                       "length",
                                       "tool_calls",
                                       "content_filter",
                                       "function_call",
                                       "end_turn",
                                       "max_tokens",
                                       "stop_sequence",
                                       "tool_use",
                                       "pause_turn",
                                       "refusal",
                                       "error",
                                       "STOP",
                                       "MAX_TOKENS",
                                       "SAFETY",
                                       "RECITATION",
                                       "BLOCKLIST",
                                       "SPII",
                                       "PROHIBITED_CONTENT",
                                       "MALFORMED_FUNCTION_CALL",
                                       "OTHER",
                                       "COMPLETE",
                                       "STOP_SEQUENCE",
                                       "TOOL_CALL",
                                       "ERROR",
                                       "LANGUAGE",
                                       "content_filtered",
                                       "IMAGE_SAFETY",
                                       "guardrail_intervened",
                                       "model_context_window_exceeded"};

std::string_view AfterSpace(std::string_view text) {
  const size_t begin = text.find_first_not_of(" \t\r\n");
  return begin == std::string_view::npos ? std::string_view() : text.substr(begin);
}

}  // namespace

void FinishReason::Search(std::string_view text) {
  for (size_t at = text.find(kNameEnd); at != std::string_view::npos; at = text.find(kNameEnd, at + 1)) {
    const std::string_view before = text.substr(0, at);
    const bool named =
        std::any_of(std::begin(kNames), std::end(kNames), [before](std::string_view n) { return before.ends_with(n); });
    std::string_view rest = AfterSpace(text.substr(at + kNameEnd.size()));
    if (!named || !rest.starts_with(':')) {
      continue;
    }
    rest = AfterSpace(rest.substr(1));
    if (!rest.starts_with('"')) {
      continue;
    }
    rest.remove_prefix(1);
    const auto* const word = std::find(std::begin(kWords), std::end(kWords), rest.substr(0, rest.find('"')));
    if (word != std::end(kWords) && rest.size() > word->size()) {
      word_ = *word;
    }
  }
}

void FinishReason::Read(std::string_view bytes) {
  if (!tail_.empty()) {
    tail_ += bytes.substr(0, kLongest);
    Search(tail_);
  }
  Search(bytes);
  if (bytes.size() >= kLongest) {
    tail_ = bytes.substr(bytes.size() - kLongest);
  } else {
    tail_ = tail_.empty() ? std::string(bytes) : tail_.substr(tail_.size() - std::min(tail_.size(), kLongest));
  }
}

}  // namespace aurora::telemetry
