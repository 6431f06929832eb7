// The version of Anthropic's API. Bedrock and Vertex AI take it in the body. They have names of their own for the first
// one, and use Anthropic's date for later ones. Source: the clients of Anthropic's SDK. Thread: pure.
#pragma once

#include <string_view>

namespace aurora::clouds {

constexpr bool IsLaterApiVersion(std::string_view version) {
  constexpr std::string_view kFirst = "2023-06-01";
  return version.size() == kFirst.size() && version.find_first_not_of("0123456789-") == std::string_view::npos &&
         version > kFirst;
}

}  // namespace aurora::clouds
