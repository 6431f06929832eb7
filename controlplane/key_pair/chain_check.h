// Finds out why a certificate chain is rejected, which the error of a failed handshake does not say.
// Thread: any; the calls block. Errors: what cannot be read or reached has no known fault.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace aurora::key_pair {

struct ChainFault {
  enum class Kind : uint8_t { kExpired, kNotYetValid, kUntrusted };
  Kind kind = Kind::kUntrusted;
  bool of_ca = false;  // the fault is in the certificate of an issuer
  std::string detail;  // the time in UTC at which the validity ends or begins; for kUntrusted, OpenSSL's reason
};

std::optional<ChainFault> CheckChainFile(const std::string& certificate_file, const std::string& ca_file);
// Checks the certificate of an HTTP/2 server, but not its name. It takes at most a second.
std::optional<ChainFault> CheckServerChain(const std::string& ip, uint16_t port, const std::string& ca_file);

}  // namespace aurora::key_pair
