// Converts gossip addresses to socket addresses, and finds out which addresses are this node's own. Source:
// getifaddrs(3).
// Thread: stateless; LocalIps asks the kernel at each call. Errors: InvalidArgument names the setting. Always: an IPv4
// address has 4 bytes; it is never mapped into IPv6.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <sys/socket.h>

#include "absl/status/statusor.h"
#include "controlplane/gossip/wire/message.h"

namespace aurora::gossip {

// nullopt: not an IP address. `scope_id` is used for link-local IPv6 addresses only.
std::optional<sockaddr_storage> ToSockaddr(const gossipwire::Address& address,
                                           uint32_t scope_id = 0);
gossipwire::Address FromSockaddr(const sockaddr_storage& address);

bool IsWildcard(std::string_view ip);
bool IsLoopback(std::string_view ip);
bool IsLinkLocal(std::string_view ip);

// The addresses of all interfaces that are up, in the kernel's order.
std::vector<std::string> LocalIps();

// The IP address that peers are told. In this order: `advertise` if given; `bind` unless it is a wildcard; the first
// address in `local` that is neither loopback nor link-local and fits the wildcard's family (an IPv6 wildcard fits
// any); the loopback address.
absl::StatusOr<std::string> AdvertisedIp(std::string_view bind, std::string_view advertise,
                                         const std::vector<std::string>& local);

}  // namespace aurora::gossip
