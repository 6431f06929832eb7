#include "controlplane/policy/audit/chain.h"

#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::audit {
namespace {

constexpr size_t kHashBytes = 32;

void AddNumber(uint64_t number, crypto::Sha256& hasher) {
  std::array<char, sizeof number> bytes{};
  for (char& byte : bytes) {
    byte = static_cast<char>(number & 0xff);
    number >>= 8;
  }
  hasher.Update({bytes.data(), bytes.size()});
}

// The length keeps two texts from being confused with two others that are equal one after the other.
void AddText(std::string_view text, crypto::Sha256& hasher) {
  AddNumber(text.size(), hasher);
  hasher.Update(text);
}

}  // namespace

std::string HashOf(std::string_view before, const Link& link) {
  crypto::Sha256 hasher;
  AddText(before, hasher);
  for (const int64_t number : {link.seq, link.previous, link.later, link.at_ms}) {
    AddNumber(static_cast<uint64_t>(number), hasher);
  }
  for (const std::string_view text : link.texts) {
    AddText(text, hasher);
  }
  const crypto::Digest digest = hasher.Finish();
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

std::string ToHex(std::string_view bytes) {
  return crypto::HexLower(bytes);
}

std::string HashFromHex(std::string_view text) {
  return text.size() < 2 * kHashBytes ? "" : crypto::HexDecode(text.substr(0, 2 * kHashBytes)).value_or("");
}

}  // namespace aurora::audit
