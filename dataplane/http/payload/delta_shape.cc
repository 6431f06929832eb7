#include "dataplane/http/payload/delta_shape.h"

#include <algorithm>
#include <functional>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/token_estimate.h"
#include "shared/base/json_string.h"

namespace aurora::llm {
namespace {

bool IsPadding(char c, bool spaces) {
  return spaces ? c == ' ' : (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

size_t BeginOfPadding(std::string_view event, size_t end, bool spaces) {
  while (end > 0 && IsPadding(event[end - 1], spaces)) {
    --end;
  }
  return end;
}

// The content of the string that begins at `begin`. "": it does not end, or it is not valid.
std::string_view StringAt(std::string_view event, size_t begin) {
  const char* const special = FindJsonSpecial(event.data() + begin, event.data() + event.size());
  const auto plain = static_cast<size_t>(special - event.data());
  const size_t end = event.substr(plain).starts_with('"') ? plain : scan::EndOfJsonString(event, plain);
  return end == scan::kNone ? std::string_view() : event.substr(begin, end - begin);
}

}  // namespace

void DeltaShape::Learn(std::string_view event, std::string_view text) {
  Forget();
  const std::less<> before;
  if (text.empty() || !before(event.data(), text.data()) || !before(text.data(), event.data() + event.size()) ||
      event.starts_with('\0') || event.size() - text.size() > kBytesMax) {
    return;
  }
  const auto begin = static_cast<size_t>(text.data() - event.data());
  const std::string_view after = event.substr(begin + text.size());
  const size_t brace = after.find_last_not_of(" \r\n");
  if (!OpensOutput(event, begin - 1) || StringAt(event, begin) != text || brace == std::string_view::npos ||
      after[brace] != '}' || after.find_first_of("\r\n") < brace) {
    return;
  }
  const size_t letters = BeginOfPadding(after, brace - 1, false);
  pads_with_spaces_ = after[brace - 1] != '"' || !after.substr(0, letters).ends_with(R"(,"obfuscation":")");
  const size_t padding = pads_with_spaces_ ? BeginOfPadding(after, brace, true) : letters;
  text_at_ = begin;
  padding_at_ = begin + padding;
  bytes_.reserve(event.size() - text.size());  // Appending would double it, for as long as the stream lasts.
  bytes_.append(event.substr(0, begin)).append(after.substr(0, padding));
  bytes_.append(after.substr(pads_with_spaces_ ? brace : brace - 1));
}

[[gnu::flatten]] std::string_view DeltaShape::TextOf(std::string_view event) const {
  const std::string_view shape = bytes_;
  if (shape.empty() || event.size() <= shape.size() || !event.starts_with(shape.substr(0, text_at_))) {
    return {};
  }
  const std::string_view text = StringAt(event, text_at_);
  if (event.size() < shape.size() + text.size()) {
    return {};
  }
  const std::string_view after = event.substr(text_at_ + text.size());
  const std::string_view padding = after.substr(padding_at_ - text_at_, event.size() - shape.size() - text.size());
  const bool same = after.starts_with(shape.substr(text_at_, padding_at_ - text_at_)) &&
                    after.ends_with(shape.substr(padding_at_)) &&
                    std::ranges::all_of(padding, [this](char c) { return IsPadding(c, pads_with_spaces_); });
  return same ? text : std::string_view();
}

}  // namespace aurora::llm
