#include "dataplane/guardrails/engine/event_lines.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/completion.h"

namespace aurora::guard {
namespace {

// Whether the name of an event is a keyword, which says nothing that its data do not say too.
bool IsEventKeyword(std::string_view name, std::string_view data) {
  constexpr size_t kBytesMax = 128;
  if (name.size() > kBytesMax || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz._-") != std::string_view::npos) {
    return false;
  }
  return name == "error" || name == "message" || scan::Contains(data, "\"" + std::string(name) + "\"");
}

bool PassesUnchanged(const Checks& checks, std::string_view text, bool keyword) {
  Report report;
  std::string checked;
  return text.empty() || (Filter(checks, {.keyword = keyword}).Push(text, true, checked, report) && checked == text);
}

// Removes the first line from `rest`, and returns it without its end.
std::string_view TakeEventLine(std::string_view& rest) {
  const std::string_view line = llm::FirstLine(rest);
  rest.remove_prefix(line.size());
  rest.remove_prefix(rest.starts_with("\r\n") ? 2 : std::min<size_t>(1, rest.size()));
  return line;
}

}  // namespace

std::optional<std::string> WithoutRejectedLines(const Checks& checks, const steps::Event& event) {
  if (event.raw.starts_with('\0')) {  // a frame has no lines
    return std::nullopt;
  }
  std::optional<std::string> kept;
  bool named = false;  // one search of the data for each event keeps the time linear
  std::string_view rest = event.raw.substr(event.raw.starts_with(llm::kByteOrderMark) ? llm::kByteOrderMark.size() : 0);
  while (!rest.empty()) {
    const size_t begin = event.raw.size() - rest.size();
    const std::string_view line = TakeEventLine(rest);
    const std::string_view field = line.substr(0, line.find(':'));
    std::string_view text = line;
    const bool known = field == "event" || field == "id" || field == "retry";
    if (field.empty() || known) {
      text.remove_prefix(std::min(field.size() + 1, line.size()));
      text.remove_prefix(text.starts_with(' ') ? 1 : 0);
    }
    const bool passes = field == "data" ||
                        (field == "event" && !std::exchange(named, true) && IsEventKeyword(text, event.data)) ||
                        PassesUnchanged(checks, text, known && IsKeyword(text));
    if (!passes && !kept.has_value()) {
      kept = event.raw.substr(0, begin);
    } else if (passes && kept.has_value()) {
      *kept += kept->ends_with('\r') && event.raw[begin] == '\n' ? "\n" : "";  // the two must stay two line ends
      *kept += event.raw.substr(begin, event.raw.size() - rest.size() - begin);
    }
  }
  return kept;
}

}  // namespace aurora::guard
