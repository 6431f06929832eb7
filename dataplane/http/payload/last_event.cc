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

constexpr size_t kDoneBytesMax = 48;

bool EndsWithDone(std::string_view raw) {
  raw = raw.substr(0, raw.find_last_not_of("\r\n") + 1);
  return raw.ends_with("\ndata: [DONE]") || raw.ends_with("\ndata:[DONE]");
}

}  // namespace

std::string_view SkipPreface(std::string_view raw) {
  while (raw.substr(0, 1).find_first_of(" :\r\n") == 0 || raw.starts_with("id:") || raw.starts_with("retry:")) {
    raw.remove_prefix(std::min(raw.find_first_of("\r\n"), raw.size() - 1) + 1);
  }
  return raw;
}

void LastEventWatch::Read(std::string_view raw) {
  if (raw.starts_with('\0')) [[unlikely]] {
    // The search spares most frames the checksum.
    seen_ = raw.find("metadata") != std::string_view::npos && FrameBytes(raw) == raw.size() &&
            ReadFrame(raw).type == "metadata";
    return;
  }
  raw = WithoutPreface(raw);
  if (raw.empty()) {
    return;
  }
  if (TakeFieldName(raw, "event:")) {
    seen_ = BeginsWithName(raw, "\r\n") || (raw.size() <= kDoneBytesMax && EndsWithDone(raw));
  } else if (!TakeFieldName(raw, "data:")) {
    seen_ = false;
  } else if (TakeFieldName(raw, R"({"type":)")) {
    seen_ = raw.starts_with('"') && BeginsWithName(raw.substr(1), "\"");
  } else {
    seen_ = raw.starts_with("[DONE]");
  }
}

}  // namespace aurora::llm
