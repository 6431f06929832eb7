// Datagrams: messages with all their layers. Source: hashicorp/memberlist net.go. From the outside: label header,
// encryption, CRC, compression, compound.
// Thread: a value that uses a keyring, which must outlive it; const calls only. Randomness comes through PacketConfig.
// Bounds: limits.h.
// Errors: Seal answers ResourceExhausted if the messages do not fit. Once the outer layers are valid, Open does not
// fail as a whole: it drops and counts invalid parts and returns the others.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/gossip/wire/keyring.h"
#include "controlplane/gossip/wire/limits.h"
#include "controlplane/gossip/wire/message.h"

namespace aurora::gossipwire {

// Whether encryption is required for each direction if there are keys. To change a running cluster from clear text to
// encryption, install the keys with both false, then set `outgoing` on all nodes, then `incoming`.
struct Verify {
  bool incoming = true;
  bool outgoing = true;
};

// Returns `n` unpredictable bytes: crypto::RandomBytes, except in tests.
using RandomSource = std::function<std::string(size_t n)>;

struct PacketConfig {
  std::string label;              // up to 255 bytes
  const Keyring* keys = nullptr;  // null or empty: no encryption
  Verify verify;
  RandomSource random_bytes;  // needed for encryption
};

struct SealOptions {
  bool crc = true;        // every peer since memberlist 0.1.4 (protocol 5) can read it
  bool compress = false;  // used only if it makes the datagram smaller
  SealVersion version = SealVersion::kPlain;
  size_t max_bytes = kDatagramBudget;
};

// Why a datagram or a stream was refused. The names are used in metrics and logs.
enum class Refusal : uint8_t { kNone, kLabel, kKey, kCrc, kMalformed, kTooMuch };
std::string_view RefusalName(Refusal refusal);  // "none", "label", "key", "crc", "malformed", "too_much"

struct Opened {
  Refusal refusal = Refusal::kNone;  // kNone: there is at least one message
  std::vector<Message> messages;
  uint32_t dropped = 0;  // parts that were dropped
  int key = -1;          // index of the key that opened it; -1: it came in clear text
  bool compressed = false;
};

class PacketCodec {
 public:
  explicit PacketCodec(PacketConfig config);

  // Makes one datagram of one encoded message, or of up to 255 messages as a compound.
  absl::StatusOr<std::string> Seal(std::span<const std::string> messages, const SealOptions& options = {}) const;
  absl::StatusOr<std::string> Seal(std::string_view message, const SealOptions& options = {}) const;

  // The room for messages in a compound datagram. Each message takes its size and kCompoundPartOverhead.
  size_t Budget(const SealOptions& options = {}) const;

  Opened Open(std::string_view datagram) const;

 private:
  bool encrypts() const;
  Refusal StripLabel(std::string_view* bytes) const;

  PacketConfig config_;
};

}  // namespace aurora::gossipwire
