#include "controlplane/cluster/roster/versions.h"

#include <charconv>

namespace aurora::roster {
namespace {

constexpr uint32_t kReleasesPerMajor = 10'000;
constexpr uint32_t kReleasesPerMinor = 100;

}  // namespace

bool IsTooOld(std::string_view version) {
  const char* const end = version.data() + version.size();
  uint16_t major = 0;
  const auto [dot, error] = std::from_chars(version.data(), end, major);
  if (error != std::errc() || dot == end || *dot != '.') {
    return false;
  }

  uint16_t minor = 0;
  if (std::from_chars(dot + 1, end, minor).ec != std::errc()) {
    return false;
  }
  return IsTooOld(major * kReleasesPerMajor + minor * kReleasesPerMinor);
}

std::string WhyTooOld(std::string_view node) {
  const std::string oldest = std::to_string(kOldestPeerRelease / kReleasesPerMajor) + "." +
                             std::to_string(kOldestPeerRelease % kReleasesPerMajor / kReleasesPerMinor) + ".0";
  return std::string(node) + " is older than " + oldest +
         ", so it cannot run beside this version: stop all nodes, upgrade them, and start them";
}

}  // namespace aurora::roster
