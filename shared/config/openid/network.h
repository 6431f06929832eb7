// Network: an IP address or a CIDR range. Thread: a value. Always: an IPv4 address equals its IPv4-mapped IPv6 form.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace aurora::config {

struct Network {
  std::array<uint8_t, 16> bytes{};
  unsigned bits = 128;

  // "10.0.0.1", "10.0.0.0/8" or "fd00::/8".
  static std::optional<Network> Parse(std::string_view text);
  bool Contains(const Network& address) const;
};

// The last address in `forwarded_for` and `peer` that is no trusted proxy's; a client can invent the earlier ones. For
// IPv6 the result is the /64 network, all of which one host may use.
std::string ClientAddress(std::span<const std::string> trusted_proxies, std::string_view peer,
                          std::string_view forwarded_for);

}  // namespace aurora::config
