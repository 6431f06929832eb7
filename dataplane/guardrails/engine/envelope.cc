#include "dataplane/guardrails/engine/envelope.h"

#include <algorithm>

#include "dataplane/http/payload/frame.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kDataField = "data: ";

// The line that names the event: "event: content_block_delta"; "": there is none. JSON has no line break in a string,
// so no text looks like it.
std::string_view NameLine(std::string_view raw) {
  const size_t at = raw.starts_with("event:") ? 0 : raw.find("\nevent:") + 1;
  return at == 0 && !raw.starts_with("event:") ? "" : raw.substr(at, raw.find_first_of("\r\n", at) - at);
}

}  // namespace

Envelope::Envelope(std::string_view raw, std::string_view data) : frame(raw.starts_with('\0')) {
  if (frame) {
    before = raw.substr(0, static_cast<size_t>(data.data() - raw.data()));
  } else if (const std::string_view line = NameLine(raw); !line.empty()) {
    before = std::string(line) + "\n" + std::string(kDataField);
  } else {
    before = kDataField;
  }
}

void Envelope::AppendEdited(std::string_view raw, std::string_view data, Edits& edits, std::string& out) const {
  if (edits.empty()) {
    out += raw;
  } else if (!frame && data.data() >= raw.data() && data.data() < raw.data() + raw.size()) {
    edits.Apply(raw, out);
  } else {
    const size_t begin = out.size();
    out += before;
    const size_t body = out.size();
    edits.Apply(data, out);
    std::replace(out.begin() + static_cast<ptrdiff_t>(body), out.end(), '\n', ' ');
    Close(begin, out);
  }
}

void Envelope::Close(size_t begin, std::string& out) const {
  if (frame) {
    llm::EndFrame(begin, out);
  } else {
    out += "\n\n";
  }
}

}  // namespace aurora::guard
