#include "shared/config/openid/network.h"

#include <algorithm>
#include <charconv>

#include <arpa/inet.h>

#include "shared/config/value.h"

namespace aurora::config {
namespace {

constexpr Network kIpv4Mapped{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF}, 96};

// Some proxies append the client's port.
std::string_view WithoutClientPort(std::string_view hop) {
  if (hop.starts_with('[')) {
    return hop.substr(1, hop.find(']') - 1);
  }
  return std::ranges::count(hop, ':') == 1 ? hop.substr(0, hop.find(':')) : hop;
}

}  // namespace

std::optional<Network> Network::Parse(std::string_view text) {
  const std::string host(text.substr(0, text.find('/')));
  Network network = kIpv4Mapped;
  const bool v4 = inet_pton(AF_INET, host.c_str(), &network.bytes[12]) == 1;
  if (!v4 && inet_pton(AF_INET6, host.c_str(), network.bytes.data()) != 1) {
    return std::nullopt;
  }
  const unsigned width = v4 ? 32 : 128;
  unsigned length = width;
  if (host.size() < text.size()) {
    const char* const end = text.data() + text.size();
    const std::from_chars_result read = std::from_chars(text.data() + host.size() + 1, end, length);
    if (read.ec != std::errc() || read.ptr != end || length > width) {
      return std::nullopt;
    }
  }
  network.bits = 128 - width + length;
  return network;
}

bool Network::Contains(const Network& address) const {
  const size_t whole = bits / 8;
  return std::equal(bytes.data(), bytes.data() + whole, address.bytes.data()) &&
         (bits % 8 == 0 || (bytes[whole] ^ address.bytes[whole]) >> (8 - bits % 8) == 0);
}

std::string ClientAddress(std::span<const std::string> trusted_proxies, std::string_view peer,
                          std::string_view forwarded_for) {
  Network client = Network::Parse(peer).value_or(Network());
  const auto is_client = [&client](const std::string& proxy) {
    const std::optional<Network> network = Network::Parse(proxy);
    return network.has_value() && network->Contains(client);
  };
  while (std::ranges::any_of(trusted_proxies, is_client)) {
    const size_t begin = forwarded_for.rfind(',') + 1;
    const std::optional<Network> hop = Network::Parse(WithoutClientPort(Trim(forwarded_for.substr(begin))));
    if (!hop.has_value()) {
      break;
    }
    client = *hop;
    forwarded_for = forwarded_for.substr(0, begin == 0 ? 0 : begin - 1);
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (kIpv4Mapped.Contains(client)) {
    return inet_ntop(AF_INET, &client.bytes[12], text.data(), text.size());
  }
  std::fill(client.bytes.begin() + 8, client.bytes.end(), 0);
  return std::string(inet_ntop(AF_INET6, client.bytes.data(), text.data(), text.size())) + "/64";
}

}  // namespace aurora::config
