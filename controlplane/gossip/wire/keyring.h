// The cluster's gossip keys, and encryption with them. Source: hashicorp/memberlist keyring.go, security.go. Thread: a
// value, owned by one thread.
// Bounds: kMaxKeys keys of 16, 24 or 32 bytes (AES-128, 192, 256). A key is named by its fingerprint, the first 8 hex
// digits of its SHA-256, which does not reveal the key.
// Errors: InvalidArgument for a wrong size; NotFound for an unknown fingerprint; FailedPrecondition if no key would be
// left; ResourceExhausted for too many keys.
// Always: the first key is the primary one and encrypts what we send. Received data is tried with all keys. An empty
// keyring means no encryption.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "controlplane/gossip/wire/limits.h"
#include "shared/crypto/secret.h"

namespace aurora::gossipwire {

class Keyring {
 public:
  Keyring() = default;
  // The first key becomes the primary one. Duplicates count once.
  static absl::StatusOr<Keyring> Make(const std::vector<std::string>& keys);

  bool empty() const { return keys_.empty(); }
  size_t size() const { return keys_.size(); }
  std::string_view key(size_t index) const { return keys_[index].key.Reveal(); }

  // Adds the key at the end; the first key in an empty keyring becomes the primary one. Returns the fingerprint, also
  // if the key was present already.
  absl::StatusOr<std::string> Install(std::string_view key);
  // Makes this key the primary one.
  absl::Status Use(std::string_view fingerprint);
  // Refuses the primary key: choose another one first.
  absl::Status Remove(std::string_view fingerprint);
  // The primary key first.
  std::vector<std::string> Fingerprints() const;
  static std::string Fingerprint(std::string_view key);

 private:
  struct Entry {
    std::string fingerprint;
    crypto::Secret key;
  };
  size_t Find(std::string_view fingerprint) const;  // returns size() if there is no such key

  std::vector<Entry> keys_;
};

// The versions of the encrypted format: version(1) | nonce(12) | ciphertext | tag(16).
enum class SealVersion : uint8_t { kPadded = 0, kPlain = 1 };

// The number of bytes that encryption adds to `plain_bytes`.
size_t SealOverhead(SealVersion version, size_t plain_bytes);
// Encrypts with the primary key. `nonce` has 12 bytes and must never be used twice.
std::string SealWith(const Keyring& keys, SealVersion version, std::string_view nonce, std::string_view plain,
                     std::string_view aad);
struct Unsealed {
  std::string plain;
  size_t key = 0;  // index of the key that fitted
};
// Tries every key. Unauthenticated: no key fits, or the text has no known version.
absl::StatusOr<Unsealed> Unseal(const Keyring& keys, std::string_view sealed, std::string_view aad);

}  // namespace aurora::gossipwire
