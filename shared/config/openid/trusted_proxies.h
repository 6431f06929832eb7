// TrustedProxies: finds the client of a request that has come through reverse proxies.
// Source: docs/guides/reverse-proxy.md#client-addresses. Thread: immutable after construction.
// Always: an entry of X-Forwarded-For counts only if a trusted proxy has written it. Each proxy appends its own peer,
// so the list is read from its end, and whatever a client has invented before that is never reached.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "shared/config/openid/network.h"
#include "shared/crypto/secret.h"

namespace aurora::config {

class TrustedProxies {
 public:
  TrustedProxies() = default;
  // Entries that are no Network are ignored; loading the settings has rejected them.
  explicit TrustedProxies(std::span<const std::string> networks);

  bool empty() const { return networks_.empty(); }
  bool Contains(const IpAddress& address) const;

  // Returns the nearest address that is no trusted proxy's, or the farthest proxy if the list ends or is malformed.
  // `forwarded_for` holds the values of all X-Forwarded-For headers, in their order.
  IpAddress ClientOf(const IpAddress& peer, std::span<const std::string_view> forwarded_for) const;

 private:
  std::vector<Network> networks_;
};

// Returns true if the peer, and every address in X-Forwarded-For, is one of loopback. No proxy needs to be trusted for
// this, because an invented entry can only make the result false.
bool IsFromLoopback(const IpAddress& peer, std::span<const std::string_view> forwarded_for);

// Returns the client as the limits of sign-in count it. For IPv6 that is the /64 network, all of which one host may
// use.
std::string ClientAddress(std::span<const std::string> trusted_proxies, std::string_view peer,
                          std::string_view forwarded_for);

// The data plane relays /admin to the control plane from the same machine, on which a proxy that is not trusted may run
// too. So it proves with this header that the X-Forwarded-For is its own.
inline constexpr std::string_view kRelayProofHeader = "x-aurora-relay-proof";
// Returns the value of that header, or "" without a master key.
std::string RelayProof(const crypto::Secret& master_key);

}  // namespace aurora::config
