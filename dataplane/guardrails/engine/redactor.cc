#include "dataplane/guardrails/engine/redactor.h"

#include "dataplane/guardrails/pii/pii.h"
#include "dataplane/translate/ir/json_writer.h"

namespace aurora::guard {
namespace {

// Follows whether a JSON text is inside a string.
void FollowQuotes(Flow& flow, std::string_view text) {
  if (!flow.json) {
    return;
  }
  for (const char c : text) {
    if (flow.after_backslash) {
      flow.after_backslash = false;
    } else if (c == '\\') {
      flow.after_backslash = flow.in_string;
    } else if (c == '"') {
      flow.in_string = !flow.in_string;
    }
  }
}

}  // namespace

Finding Redactor::Push(Flow& flow, std::string_view part, bool last, std::string& out) const {
  flow.text += part;
  const std::string_view text = flow.text;
  size_t at = flow.context;
  Finding finding;
  while (true) {
    const pii::Pii found = pii::FindPii(text, at, guardrail_.entities, last);
    const size_t end = found.match == pii::Match::kNo ? text.size() : found.begin;
    FollowQuotes(flow, text.substr(at, end - at));
    out += text.substr(at, end - at);
    at = end;
    if (found.match != pii::Match::kYes) {
      break;
    }
    const std::string_view placeholder =
        numbered_ ? flow.originals->Replace(found.entity, text.substr(found.begin, found.end - found.begin))
        : guardrail_.replacement.empty() ? pii::PlaceholderOf(found.entity)
                                         : std::string_view(guardrail_.replacement);
    if (flow.json) {
      const std::string_view quote = flow.in_string ? "" : "\"";
      out += quote;
      dialect::AppendEscaped(out, placeholder);
      out += quote;
    } else {
      out += placeholder;
    }
    finding = {Result::kChanged, &guardrail_};
    at = found.end;
  }
  const size_t kept = at - std::min(at, pii::kPiiContext);
  flow.text.erase(0, kept);
  flow.context = at - kept;
  return finding;
}

}  // namespace aurora::guard
