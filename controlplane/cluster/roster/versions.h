// Versions: which releases may be members beside this one. All releases speak the same control protocol, so its number
// does not tell. Source: docs/internals/founding.md#admission. Thread: pure functions. Errors: none.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace aurora::roster {

// A rolling upgrade works from the previous release alone. Gossip announces releases in this form: 0.6.0 is 600.
inline constexpr uint32_t kOldestPeerRelease = 600;

constexpr bool IsTooOld(uint32_t release) {
  return release < kOldestPeerRelease;
}
// For the version in a Hello. A text that does not begin with MAJOR.MINOR names no release, so it is not too old.
bool IsTooOld(std::string_view version);

// Returns the message for the operator about a node that is too old.
std::string WhyTooOld(std::string_view node);

}  // namespace aurora::roster
