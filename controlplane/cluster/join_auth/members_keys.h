// MembersKeys: the keys by which members know each other, whatever other secrets they hold. There is usually one, and
// every member keeps all of them. Source: ours (docs/internals/joining.md).
// A pure core. Thread: one owner. Units: *_ms are Unix milliseconds. Bounds: kValidKeysMax valid keys, and
// kKnownKeysMax with the revoked ones. Errors: NotFound.
// Always: merging is commutative and idempotent, so members that exchange all keys agree in any order. A revoked key is
// remembered for good, because a member may come back with it at any time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/cluster/join_auth/exchange.h"
#include "shared/base/status.h"
#include "shared/crypto/secret.h"

namespace aurora::joining {

inline constexpr size_t kValidKeysMax = 4;
inline constexpr size_t kKnownKeysMax = 68;

struct MembersKey {
  std::string id;  // 8 hexadecimal digits
  crypto::Secret key;
  int64_t created_ms = 0;
  bool revoked = false;
};

class MembersKeys {
 public:
  explicit MembersKeys(std::vector<MembersKey> stored);

  absl::Status Revoke(std::string_view id);
  // Takes a new key, or what another member says of one. True: it is news.
  bool Merge(const MembersKey& told);

  const MembersKey* Find(std::string_view id) const;
  bool HasValidKey() const;
  std::vector<JoinKey> ValidKeys() const;
  const std::map<std::string, MembersKey, std::less<>>& all() const { return keys_; }

 private:
  void ForgetSurplus();

  std::map<std::string, MembersKey, std::less<>> keys_;  // by id
};

}  // namespace aurora::joining
