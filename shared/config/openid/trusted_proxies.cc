#include "shared/config/openid/trusted_proxies.h"

#include <algorithm>
#include <array>
#include <optional>

#include "shared/config/value.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::config {
namespace {

// Some proxies append the client's port.
std::string_view WithoutClientPort(std::string_view hop) {
  if (hop.starts_with('[')) {
    return hop.substr(1, hop.find(']') - 1);
  }
  return std::ranges::count(hop, ':') == 1 ? hop.substr(0, hop.find(':')) : hop;
}

// Removes the last entry of `list`, and returns it, or kNoAddress if it is malformed.
IpAddress TakeLastHop(std::string_view& list) {
  const size_t comma = list.rfind(',');
  const bool is_only_entry = comma == std::string_view::npos;
  const std::string_view hop = is_only_entry ? list : list.substr(comma + 1);
  list = list.substr(0, is_only_entry ? 0 : comma);
  return ParseAddress(WithoutClientPort(Trim(hop)));
}

}  // namespace

TrustedProxies::TrustedProxies(std::span<const std::string> networks) {
  for (const std::string& text : networks) {
    if (const std::optional<Network> network = Network::Parse(text)) {
      networks_.push_back(*network);
    }
  }
}

bool TrustedProxies::Contains(const IpAddress& address) const {
  return std::ranges::any_of(networks_, [&address](const Network& network) { return network.Contains({address}); });
}

IpAddress TrustedProxies::ClientOf(const IpAddress& peer, std::span<const std::string_view> forwarded_for) const {
  IpAddress client = peer;
  for (size_t line = forwarded_for.size(); line-- > 0;) {
    std::string_view list = forwarded_for[line];
    do {
      const IpAddress hop = Contains(client) ? TakeLastHop(list) : kNoAddress;
      if (hop == kNoAddress) {
        return client;
      }
      client = hop;
    } while (!list.empty());
  }
  return client;
}

std::string ClientAddress(std::span<const std::string> trusted_proxies, std::string_view peer,
                          std::string_view forwarded_for) {
  IpAddress client = TrustedProxies(trusted_proxies).ClientOf(ParseAddress(peer), {&forwarded_for, 1});
  if (IsIpv4(client)) {
    return AddressText(client);
  }

  std::fill(client.begin() + 8, client.end(), 0);
  return (client == kNoAddress ? "::" : AddressText(client)) + "/64";
}

bool IsFromLoopback(const IpAddress& peer, std::span<const std::string_view> forwarded_for) {
  const std::array<std::string, 2> networks = {"127.0.0.0/8", "::1"};
  const TrustedProxies loopback(networks);
  return loopback.Contains(loopback.ClientOf(peer, forwarded_for));
}

std::string RelayProof(const crypto::Secret& master_key) {
  if (master_key.empty()) {
    return "";
  }
  std::string text = "aurora admin relay 1\n" + std::string(master_key.Reveal());
  const crypto::Digest digest = crypto::Sha256Of(text);
  crypto::Wipe(text);
  return crypto::HexLower(std::string(digest.begin(), digest.end()));
}

}  // namespace aurora::config
