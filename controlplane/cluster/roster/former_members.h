// FormerMembers: the nodes that have left or failed, and that no operator has removed. Each may start again from its
// disk long after the member list has dropped it. Source: docs/internals/founding.md#former-members.
// Pure. Thread: one owner. Units: Unix milliseconds. Errors: none.
// Bounds: the newest kFormerMembersMax hubs that have left, as many leaves, and kFailedMembersMax hubs that have
// failed, and as many silent nodes. Always: Observe drops every node that is back or that an operator has removed,
// whatever another hub has reported. A hub that has failed may still be serving, so time alone never drops it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "controlplane/cluster/roster/health.h"

namespace aurora::roster {

inline constexpr size_t kFormerMembersMax = 64;
inline constexpr size_t kFailedMembersMax = 256;
// This is the default lifetime of a node's certificate.
inline constexpr Duration kFormerHubMemory = Duration::Seconds(int64_t{90} * 86400);
// Autoscalers delete leaves without removing them.
inline constexpr Duration kFormerLeafMemory = Duration::Seconds(int64_t{7} * 86400);
// For this long, a revocation mentions a node that was removed because it was silent.
inline constexpr Duration kSilentMemberMemory = Duration::Seconds(86400);

struct FormerMember {
  std::string uid;
  std::string node_id;
  std::string gossip_addr;
  std::string version;
  bool leaf = false;
  int64_t since_ms = 0;
  std::optional<bool> failed = std::nullopt;  // absent: only version 0.6.0 has seen it go, which does not record how
  bool removed = false;                       // A cluster with a bucket has removed it at `since_ms` for its silence.

  bool MayServe() const { return failed.value_or(false) && !removed; }
  bool operator==(const FormerMember&) const = default;
};

class FormerMembers {
 public:
  using Entries = std::map<std::string, FormerMember>;  // by node id

  // Adds an entry of an earlier start or of another hub. Call Observe afterwards.
  void Merge(const FormerMember& member);
  // `view` includes the leaves.
  void Observe(int64_t wall_ms, const ClusterView& view, std::span<const RemovedNode> removed);
  // Removes the entry and returns it, if there is one.
  std::optional<FormerMember> Take(const std::string& node_id);

  const Entries& entries() const { return entries_; }

 private:
  void DropOldest(size_t kept, const std::function<bool(const FormerMember&)>& counts);

  Entries entries_;
};

}  // namespace aurora::roster
