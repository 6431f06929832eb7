#include "dataplane/guardrails/regex/beginnings.h"

#include <cstdint>
#include <string>

namespace aurora::regex {

std::unique_ptr<const Beginnings> Beginnings::Find(const std::function<bool(std::string_view)>& begins) {
  auto out = std::make_unique<Beginnings>();
  for (size_t first = 0; first < kAscii; ++first) {
    out->first_[first] = begins(std::string{static_cast<char>(first)});
    if (out->first_.count() > kFirstBytesMax) {
      return nullptr;
    }
  }
  for (size_t first = 0; first < kAscii; ++first) {
    for (size_t second = 0; out->first_[first] && second < kAscii; ++second) {
      out->second_[first][second] = begins(std::string{static_cast<char>(first), static_cast<char>(second)});
    }
  }
  return out;
}

// Nothing is known of other characters than those of ASCII.
size_t Beginnings::FirstIn(std::string_view text) const {
  for (size_t at = 0; at < text.size(); ++at) {
    const size_t first = static_cast<uint8_t>(text[at]);
    const size_t second = at + 1 < text.size() ? static_cast<uint8_t>(text[at + 1]) : kAscii;
    if (first >= kAscii || (second >= kAscii ? first_[first] : second_[first][second])) {
      return at;
    }
  }
  return text.size();
}

}  // namespace aurora::regex
