#include "dataplane/proxy/handler/event_reader.h"

#include <algorithm>
#include <utility>

namespace aurora::exchange {
namespace {

constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

// Guardrails do not read this field, so it must not hold more than a time in milliseconds.
bool IsRetryTime(std::string_view value) {
  return value.size() <= std::string_view(": 86400000").size() &&
         value.find_first_not_of(": 0123456789") == std::string_view::npos;
}

void ReadEvent(std::string_view raw, Event& event) {
  event = {};
  while (!raw.empty()) {
    const std::string_view line = raw.substr(0, raw.find_first_of("\r\n"));
    raw.remove_prefix(std::min(line.size() + 1, raw.size()));
    const std::string_view field = line.substr(0, line.find(':'));
    if (field == "data") {
      std::string_view value = line.substr(std::min(field.size() + 1, line.size()));
      value.remove_prefix(value.starts_with(' ') ? 1 : 0);
      event.data.append(std::exchange(event.has_data, true) ? "\n" : "").append(value);
    } else if (field == "id" || field == "event" || (field == "retry" && IsRetryTime(line.substr(field.size())))) {
      event.fields.append(line).append("\n");
    }
  }
}

}  // namespace

bool EventReader::Next(Event& event) {
  if (!events_) {
    if (!ended_ || held_.empty()) {
      return false;
    }
    event = {.fields = {}, .data = std::exchange(held_, {}), .has_data = true};
    return true;
  }
  while (scanned_ < held_.size()) {
    const llm::SseSplitter::Step step = splitter_.Next(std::string_view(held_).substr(scanned_));
    scanned_ += step.bytes;
    if (step.complete) {
      const size_t begin = std::exchange(begin_, scanned_);
      const std::string_view raw = std::string_view(held_).substr(begin, scanned_ - begin);
      const bool marked = !std::exchange(has_read_, true) && raw.starts_with(kByteOrderMark);
      ReadEvent(raw.substr(marked ? kByteOrderMark.size() : 0), event);
      if (event.has_data || !event.fields.empty()) {
        return true;
      }
    }
  }
  held_.erase(0, begin_);
  scanned_ -= std::exchange(begin_, 0);
  if (held_.empty()) {
    held_.shrink_to_fit();  // a stream may stay open for hours
  }
  return false;
}

std::string EventText(std::string_view fields, std::string_view data) {
  std::string out = std::string(fields).append("data: ").append(data);
  // In JSON they can only stand between values.
  std::replace_if(
      out.end() - static_cast<std::ptrdiff_t>(data.size()), out.end(), [](char c) { return c == '\n' || c == '\r'; },
      ' ');
  return out.append("\n\n");
}

}  // namespace aurora::exchange
