#include "dataplane/telemetry/tracing/response_summary.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace aurora::telemetry {
namespace {

constexpr size_t kResponseNameMax = 128;
constexpr std::string_view kStopReasons[] = {"stop",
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

}  // namespace

void ResponseSummary::Add(const llm::EventFacts& facts) {
  if (id.empty()) {
    id = facts.id.substr(0, kResponseNameMax);
  }
  if (model.empty()) {
    model = facts.model.substr(0, kResponseNameMax);
  }
  if (const auto* const word = std::ranges::find(kStopReasons, facts.stop_reason); word != std::end(kStopReasons)) {
    finish_reason = *word;
  }
}

void ResponseSummary::Read(std::string_view bytes) {
  while (document.text().size() < llm::Skeleton::kBytesMax && !bytes.empty()) {
    // Reading stops soon after the skeleton is full, also in a response that is passed at once.
    constexpr size_t kPartBytes = size_t{1} << 20;
    std::string_view part = bytes.substr(0, kPartBytes);
    const size_t size = part.size();
    const bool ended = document.AddDocument(part);
    bytes.remove_prefix(size - part.size());
    if (ended || document.text().size() == llm::Skeleton::kBytesMax) {
      Add(llm::ReadFactsOfDocument(document.text()));
    }
    if (ended) {
      document = {};
    }
  }
}

}  // namespace aurora::telemetry
