// Sealed ids: a provider's id and its owner, encrypted into one id of the same kind, such as "resp_aur1…". Any node can
// check the owner without a row. The provider's id stays hidden, because it would pass as that of an unowned object.
// Source: AES-256-GCM with a synthetic nonce (RFC 5297), so that one object always gets the same id. Thread: pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/objects/registry/registry.h"

namespace aurora::objects {

inline constexpr std::string_view kSealMark = "aur1";
inline constexpr size_t kSealedBytesMax = 1024;

struct OpenedId {
  std::string id;
  std::string owner;
};

std::string SealId(const IdKey& key, std::string_view id, std::string_view owner);
// A check that costs nothing. False: OpenId would fail.
bool LooksSealed(std::string_view text);
// Empty: none of the keys has sealed it.
std::optional<OpenedId> OpenId(std::span<const IdKey> keys, std::string_view text);

}  // namespace aurora::objects
