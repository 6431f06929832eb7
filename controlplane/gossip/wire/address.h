// Parses and formats addresses as people and configuration files write them. Source: memberlist's join grammar,
// `[nodename/]host[:port]`; RFC 4291 2.2 for IPv6 text, RFC 4007 11 for zones.
// Thread: stateless. Names are not resolved here. Bounds: host names of 253 bytes, node names of kMaxName. Errors:
// InvalidArgument names the text and what is wrong.
// Always: an IP address has 4 or 16 bytes in network order and is never IPv4-mapped.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "controlplane/gossip/wire/message.h"

namespace aurora::gossipwire {

// An address to join. Exactly one of `ip` and `host` is set.
struct JoinAddress {
  std::string node;  // the name that the peer must have; empty: any
  std::string host;  // a name to resolve
  std::string ip;    // 4 or 16 bytes
  std::string zone;  // for link-local IPv6 addresses: an interface's name or number
  uint16_t port = 0;
  bool operator==(const JoinAddress&) const = default;
};

// Accepts host, host:port, v4, v4:port, v6, [v6] and [v6]:port. Each may have a nodename/ in front, and a v6 address a
// %zone. A v6 address with a port needs brackets; without them the port would be read as part of the address.
absl::StatusOr<JoinAddress> ParseJoinAddress(std::string_view text, uint16_t default_port);
std::string FormatJoinAddress(const JoinAddress& address);

// Returns 4 or 16 bytes, or nullopt for anything that is not an address. A zone is not accepted.
std::optional<std::string> ParseIp(std::string_view text);
// "10.0.0.1", "fd00::1"; "" if `ip` is no address.
std::string FormatIp(std::string_view ip);

// Accepts exactly what FormatAddress writes: "10.0.0.1:7946", "[fd00::1]:7946".
std::optional<Address> ParseAddress(std::string_view text);
std::string FormatAddress(const Address& address);

}  // namespace aurora::gossipwire
