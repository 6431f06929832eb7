#include "dataplane/guardrails/regex/beginnings.h"

#include <string>
#include <vector>

namespace aurora::regex {

// Breadth first, so that the shortest prefixes get the nodes.
std::unique_ptr<const Beginnings> Beginnings::Find(const std::function<bool(std::string_view)>& begins, bool ascii) {
  auto out = std::make_unique<Beginnings>();
  out->after_other_bytes_ = ascii ? kNoMatch : kUnknown;
  std::vector<std::string> prefixes(1);  // of each node
  for (size_t node = 0; node < prefixes.size(); ++node) {
    for (size_t byte = 0; byte < kAscii; ++byte) {
      const std::string prefix = prefixes[node] + static_cast<char>(byte);
      if (!begins(prefix)) {
        continue;
      }
      if (prefixes.size() < out->nodes_.size() && prefix.size() < kDepthMax) {
        out->nodes_[node][byte] = static_cast<uint8_t>(prefixes.size());
        prefixes.push_back(prefix);
      } else if (node == 0) {
        return nullptr;
      } else {
        out->nodes_[node][byte] = kUnknown;
      }
    }
  }
  return out;
}

size_t Beginnings::FirstIn(std::string_view text) const {
  for (size_t at = 0; at < text.size(); ++at) {
    const auto first = static_cast<uint8_t>(text[at]);
    uint8_t node = first < kAscii ? nodes_[0][first] : after_other_bytes_;
    if (node == kNoMatch) [[likely]] {
      continue;
    }
    for (size_t next = at + 1; node != kNoMatch && node != kUnknown && next < text.size(); ++next) {
      const auto byte = static_cast<uint8_t>(text[next]);
      node = byte < kAscii ? nodes_[node][byte] : kUnknown;
    }
    if (node != kNoMatch) {
      return at;
    }
  }
  return text.size();
}

}  // namespace aurora::regex
