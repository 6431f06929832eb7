// A node's meta: a meta that parses is within its bounds and encodes to the beginning of the input.
#include <cstdint>
#include <string>

#include "controlplane/gossip/swim/meta.h"
#include "shared/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace aurora::membership;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto meta = ParseMeta(bytes)) {
    AURORA_CHECK(meta->uid.size() <= kMaxMetaText && meta->cluster_id.size() <= kMaxMetaText);
    const std::string encoded = EncodeMeta(*meta);
    std::string expected(bytes.substr(0, encoded.size()));
    if (meta->placement.has_value()) {  // The highest flag belongs to later versions, and two are always sent.
      const size_t placement_bytes = meta->placement->policy_version == 0 ? 15 : 18;
      char& flags = expected[encoded.size() - placement_bytes];
      flags = static_cast<char>((flags & 0x7f) | 0x50);
    }
    AURORA_CHECK(encoded.size() <= kMaxMeta && expected == encoded);
  }
  return 0;
}
