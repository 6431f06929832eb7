#include "controlplane/gossip/swim/meta.h"

#include "shared/base/check.h"

namespace aurora::membership {
namespace {

constexpr std::string_view kMagic("\xA7ur\x01", 4);

bool TakeText(std::string_view& in, std::string& out) {
  if (in.empty()) {
    return false;
  }
  const size_t length = static_cast<uint8_t>(in[0]);
  if (length > kMaxMetaText || in.size() < 1 + length) {
    return false;
  }
  out = in.substr(1, length);
  in.remove_prefix(1 + length);
  return true;
}

constexpr size_t kPlacementBytes = 15;
constexpr size_t kPolicyVersionBytes = 3;
// Version 0.6.0 reads these as `tracks_lost` and `plans_by_size`, and takes a node without them for an old one.
constexpr unsigned kFlagsForPreviousRelease = 16U | 64U;

void PutNumber(std::string& out, uint64_t v, size_t bytes) {
  while (bytes-- > 0) {
    out.push_back(static_cast<char>((v >> (8 * bytes)) & 0xff));
  }
}

uint64_t GetNumber(std::string_view in) {
  uint64_t v = 0;
  for (const char c : in) {
    v = (v << 8) | static_cast<uint8_t>(c);
  }
  return v;
}

void PutPlacement(std::string& out, const Placement& p) {
  const unsigned role = (p.leaf ? 1U : 0U) | (p.fixed ? 2U : 0U) | (p.witness ? 4U : 0U) | (p.stopping ? 8U : 0U);
  PutNumber(out, role | (p.serves_stale ? 32U : 0U) | kFlagsForPreviousRelease, 1);
  PutNumber(out, p.region, 4);
  PutNumber(out, p.zone, 4);
  PutNumber(out, static_cast<uint64_t>(p.started_ms), 6);
  if (p.policy_version != 0) {
    PutNumber(out, p.policy_version, kPolicyVersionBytes);
  }
}

Placement GetPlacement(std::string_view in) {
  const uint64_t flags = GetNumber(in.substr(0, 1));
  const std::string_view version = in.substr(kPlacementBytes, kPolicyVersionBytes);
  return {.leaf = (flags & 1) != 0,
          .fixed = (flags & 2) != 0,
          .witness = (flags & 4) != 0,
          .stopping = (flags & 8) != 0,
          .serves_stale = (flags & 32) != 0,
          .region = static_cast<uint32_t>(GetNumber(in.substr(1, 4))),
          .zone = static_cast<uint32_t>(GetNumber(in.substr(5, 4))),
          .started_ms = static_cast<int64_t>(GetNumber(in.substr(9, 6))),
          .policy_version = version.size() == kPolicyVersionBytes ? static_cast<uint32_t>(GetNumber(version)) : 0};
}

}  // namespace

std::string EncodeMeta(const NodeMeta& meta) {
  AURORA_CHECK(meta.uid.size() <= kMaxMetaText && meta.cluster_id.size() <= kMaxMetaText);
  std::string out(kMagic);
  PutNumber(out, meta.sync_port, 2);
  PutNumber(out, meta.data_version, 2);
  for (const std::string* text : {&meta.uid, &meta.cluster_id}) {
    out.push_back(static_cast<char>(text->size()));
    out += *text;
  }
  if (meta.placement.has_value()) {
    PutPlacement(out, *meta.placement);
  }
  return out;
}

std::optional<NodeMeta> ParseMeta(std::string_view bytes) {
  if (bytes.size() < kMagic.size() + 4 || bytes.substr(0, kMagic.size()) != kMagic) {
    return std::nullopt;
  }
  NodeMeta meta;
  bytes.remove_prefix(kMagic.size());
  meta.sync_port = static_cast<uint16_t>(GetNumber(bytes.substr(0, 2)));
  meta.data_version = static_cast<uint16_t>(GetNumber(bytes.substr(2, 2)));
  bytes.remove_prefix(4);
  if (!TakeText(bytes, meta.uid) || !TakeText(bytes, meta.cluster_id)) {
    return std::nullopt;
  }
  if (bytes.size() >= kPlacementBytes) {
    meta.placement = GetPlacement(bytes);
  }
  return meta;
}

}  // namespace aurora::membership
