#include "dataplane/http/payload/last_event.h"

#include <algorithm>
#include <array>

#include "dataplane/http/payload/frame.h"

namespace aurora::llm {
namespace {

constexpr std::array<std::string_view, 5> kLastEventNames = {"message_stop", "response.completed",
                                                             "response.incomplete", "response.failed", "message-end"};

// Removes `prefix` and a space after it.
bool TakeFieldName(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) {
    return false;
  }
  text.remove_prefix(prefix.size());
  text.remove_prefix(text.starts_with(' ') ? 1 : 0);
  return true;
}

bool BeginsWithName(std::string_view text, std::string_view end_marks) {
  return std::ranges::any_of(kLastEventNames, [&](std::string_view name) {
    return text.size() > name.size() && end_marks.find(text[name.size()]) != std::string_view::npos &&
           text.starts_with(name);
  });
}

// The text from the value of the next member with this name; "" if there is none. Quotes in strings are escaped.
std::string_view AfterMemberName(std::string_view text, std::string_view name) {
  text.remove_prefix(std::min(text.find(name), text.size()));
  TakeFieldName(text, name);
  return text;
}

}  // namespace

// Google has no last event. A stream with one candidate ends with its finish reason; with several, only the request
// says how many must finish.
bool LastEventWatch::EndsCandidates(std::string_view raw) {
  for (std::string_view rest = raw; !rest.empty() && !several_candidates_;) {
    rest = AfterMemberName(rest, R"("index":)");
    several_candidates_ = !rest.empty() && rest.front() != '0';
  }
  const std::string_view reason = AfterMemberName(raw, R"("finishReason":)");
  return !several_candidates_ && reason.size() > 1 && reason[0] == '"' && reason[1] != '"' &&
         !reason.starts_with(R"("FINISH_REASON_UNSPECIFIED)");
}

void LastEventWatch::Read(std::string_view raw) {
  if (raw.starts_with('\0')) [[unlikely]] {
    // The search spares most frames the checksum.
    seen_ = raw.find("metadata") != std::string_view::npos && FrameBytes(raw) == raw.size() &&
            ReadFrame(raw).type == "metadata";
    return;
  }
  while (!raw.empty() && (raw.front() == ':' || raw.front() == '\r' || raw.front() == '\n')) {
    raw.remove_prefix(std::min(raw.find_first_of("\r\n"), raw.size() - 1) + 1);
  }
  if (raw.empty()) {
    return;
  }
  if (TakeFieldName(raw, "event:")) {
    seen_ = BeginsWithName(raw, "\r\n");
  } else if (!TakeFieldName(raw, "data:")) {
    seen_ = false;
  } else if (TakeFieldName(raw, R"({"type":)")) {
    seen_ = raw.starts_with('"') && BeginsWithName(raw.substr(1), "\"");
  } else {
    seen_ = raw.starts_with(R"({"candidates":)") ? EndsCandidates(raw) : raw.starts_with("[DONE]");
  }
}

}  // namespace aurora::llm
