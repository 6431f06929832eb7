#include "shared/provider/header_patterns.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/ascii.h"

namespace aurora::provider {

std::string_view CheckHeaderPattern(std::string_view pattern) {
  constexpr size_t kPatternBytesMax = 128;
  constexpr auto kForTheGateway = std::to_array<std::string_view>(
      {"authorization", "proxy-authorization", "cookie", "host", "api-key", "x-api-key", "x-goog-api-key"});

  const std::string name = absl::AsciiStrToLower(std::string(pattern.substr(0, pattern.rfind('*'))));
  const bool has_inner_star = name.size() + 1 < pattern.size();
  if (pattern.empty() || pattern.size() > kPatternBytesMax || has_inner_star ||
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.-") != std::string::npos) {
    return "is not allowed, want the name of a header, such as x-tenant, or its beginning, such as helicone-*";
  }
  if (std::ranges::contains(kForTheGateway, name) || name.starts_with("x-aurora-")) {
    return "is meant for this gateway and is never forwarded; see the provider's headers and client_credential";
  }
  return "";
}

}  // namespace aurora::provider
