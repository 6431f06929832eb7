#include "dataplane/guardrails/engine/restorer.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kPlaceholderCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";

}  // namespace

size_t Restorer::Releases(std::string_view text, size_t from) const {
  return text.find('[', from) == std::string_view::npos ? text.size() : kUndecided;
}

Finding Restorer::Push(Flow& flow, std::string_view part, bool last, std::string& out) const {
  flow.text += part;
  const std::string_view text = flow.text;
  Finding finding;
  size_t at = 0;
  while (true) {
    const size_t open = std::min(text.find('[', at), text.size());
    out += text.substr(at, open - at);
    at = open;
    if (at == text.size()) {
      break;
    }
    const size_t end = text.find_first_not_of(kPlaceholderCharacters, at + 1);
    if (end == std::string_view::npos && !last && text.size() - at < Originals::kPlaceholderMax) {
      break;  // more text may complete it
    }
    const bool closed = end != std::string_view::npos && text[end] == ']';
    const std::string_view value = closed ? flow.originals->Restore(text.substr(at, end + 1 - at)) : "";
    if (value.empty()) {
      out += text[at++];
      continue;
    }
    if (flow.json) {
      dialect::AppendEscaped(out, value);
    } else {
      out += value;
    }
    finding.result = Result::kChanged;
    finding.restored = true;
    at = end + 1;
  }
  flow.text.erase(0, at);
  return finding;
}

}  // namespace aurora::guard
