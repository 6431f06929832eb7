#include "dataplane/telemetry/tracing/response_names.h"

namespace aurora::telemetry {
namespace {

constexpr size_t kNamesReadMax = size_t{16} * 1024;
constexpr size_t kResponseNameMax = 128;

// The closing quote of the string that begins at `quote`; at or beyond the end if there is none.
size_t EndOfString(std::string_view text, size_t quote) {
  size_t at = quote + 1;
  while (at < text.size() && text[at] != '"') {
    at += text[at] == '\\' ? 2U : 1U;
  }
  return at;
}

void TakeMember(std::string_view member, std::string_view value, ResponseNames& names) {
  if (names.id.empty() && (member == "id" || member == "responseId")) {
    names.id = value.substr(0, kResponseNameMax);
  } else if (names.model.empty() && (member == "model" || member == "modelVersion")) {
    names.model = value.substr(0, kResponseNameMax);
  }
}

}  // namespace

ResponseNames ReadResponseNames(std::string_view first) {
  first = first.substr(0, kNamesReadMax);
  ResponseNames names;
  int arrays = 0;
  std::string_view member;  // the last string, while only a colon and spaces have followed it
  for (size_t at = 0; at < first.size() && (names.id.empty() || names.model.empty()); ++at) {
    const char c = first[at];
    if (c == '"') {
      const size_t end = EndOfString(first, at);
      const std::string_view text = first.substr(at + 1, end - at - 1);
      if (arrays == 0 && end < first.size()) {
        TakeMember(member, text, names);
      }
      member = text;
      at = end;
    } else if (c != ':' && c != ' ') {
      member = {};
      arrays += static_cast<int>(c == '[') - static_cast<int>(c == ']');
    }
  }
  return names;
}

}  // namespace aurora::telemetry
