// LimitsRelay: passes frames about limits between this node's data plane and those of the peers, and tells the data
// plane which nodes there are. It does not read the frames.
// Source: docs/internals/ledger.md, proto/aurora/v1/limits.proto. Thread: the control loop's.
// Bounds: one data plane; frames for a peer or a data plane that takes no more are dropped, which the data planes
// notice themselves. Errors of Open: the path of the socket.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "shared/uv/packets.h"

namespace aurora::limits {

enum class MemberState : uint8_t { kAway, kLinked, kFailed, kDown };

struct Member {
  std::string uid;
  MemberState state = MemberState::kAway;
  uint64_t link = 0;  // another number after each interruption
};

// What gossip reports.
struct Census {
  uint32_t live_nodes = 1;   // with a data plane, this node included
  uint32_t live_leaves = 0;  // among the others
};

// Of this node.
enum class Phase : uint8_t {
  kJoining,  // it belongs to no cluster yet, so there may be more members
  kHub,
  kSteppingDown,
  kLeaf,
};

class LimitsRelay final : private uv::PacketObserver {
 public:
  struct Callbacks {
    // Sends a frame to a peer's control plane.
    absl::AnyInvocable<void(std::string_view uid, std::string frame)> send;
    absl::AnyInvocable<void(std::string_view uid, std::string frame)> send_claims;  // between a leaf and a hub
    absl::AnyInvocable<void()> data_plane_started;
  };
  static absl::StatusOr<std::unique_ptr<LimitsRelay>> Open(uv::Loop& loop, const std::string& path,
                                                           Callbacks callbacks);

  // It is sent with the next members or hubs.
  void SetCensus(const Census& census) { census_ = census; }
  // All other nodes that admit requests. Call it after each change, and each second: a message may be lost.
  // `leaves`: uids of the nodes that may send claims.
  void SetMembers(const std::vector<Member>& members, const std::vector<std::string>& leaves, Phase phase);
  // Instead of SetMembers on a leaf.
  void SetHubs(const std::vector<Member>& hubs);
  void OnFrame(std::string_view from_uid, const std::string& frame) { Deliver(from_uid, frame, false); }
  void OnClaims(std::string_view from_uid, const std::string& frame) { Deliver(from_uid, frame, true); }

 private:
  LimitsRelay(uv::Loop& loop, Callbacks callbacks) : loop_(loop), callbacks_(std::move(callbacks)) {}
  void OnPacket(std::string_view packet) override;
  void OnPacketsClosed() override;
  void Set(const std::vector<Member>& members, Phase phase);
  void Deliver(std::string_view from_uid, const std::string& frame, bool claims);
  void TellMembers();

  uv::Loop& loop_;
  Callbacks callbacks_;
  std::unique_ptr<uv::PacketListener> listener_;
  std::unique_ptr<uv::PacketSocket> data_plane_;
  Census census_;
  std::string members_;  // the latest LimitsNote about them
  std::map<uint64_t, std::string> uid_of_;
  std::vector<std::string> leaves_;  // uids
};

}  // namespace aurora::limits
