// NodeMeta: what an Aurora node says about itself in the 128 bytes of meta that gossip spreads.
//
// Layout: A7 'u' 'r' version(1), sync port u16 BE, data version u16 BE, then uid and cluster_id as length u8 + bytes.
// A Placement follows: flags u8, region u32, zone u32, started_ms u48, policy_version u24, all BE. Bytes after those
// belong to later versions and are skipped. A meta that ends earlier is that of a node which is too old to be a member.
// A peer whose meta does not parse is a guest: it speaks the protocol but is no Aurora node. Pure values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace aurora::membership {

inline constexpr size_t kMaxMeta = 128;
inline constexpr size_t kMaxMetaText = 48;  // applies to uid and to cluster_id

// What decides between hub and leaf; the fields are those of hubs::Node.
struct Placement {
  bool leaf = false;
  bool fixed = false;
  bool witness = false;
  bool stopping = false;
  bool serves_stale = false;
  uint32_t region = 0;
  uint32_t zone = 0;
  int64_t started_ms = 0;
  uint32_t policy_version = 0;  // fields::NewestVersion of the node; 0: it announces none
  bool operator==(const Placement&) const = default;
};

struct NodeMeta {
  std::string uid;
  std::string cluster_id;
  uint16_t sync_port = 0;
  uint16_t data_version = 1;
  std::optional<Placement> placement = std::nullopt;
  bool operator==(const NodeMeta&) const = default;
};

// The caller must not pass texts longer than kMaxMetaText (checked).
std::string EncodeMeta(const NodeMeta& meta);
std::optional<NodeMeta> ParseMeta(std::string_view bytes);

}  // namespace aurora::membership
