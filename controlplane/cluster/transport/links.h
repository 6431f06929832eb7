// Links: the Control streams of this node, one for each peer: dialling, Hello, heartbeats. Mesh decides, gRPC
// transports. Source: docs/internals/replication.md#control.
// Thread: the control loop's, callbacks included. A callback may run inside the call that caused it. It may call any
// method, but must not destroy the Links.
// Bounds: those of MeshConfig; 64 peers are remembered. Errors: peers that cannot be reached are dialled
// again; refusals are reported to `refused`.
// Always: at most one link for each peer is up. `down` follows the last `up` of a peer once, unless the Links are
// destroyed first.
//
// Construction order: Links, then ControlServer::Open(.., links). At the end: Shutdown, ~ControlServer, ~Links.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "controlplane/cluster/join_auth/exchange.h"
#include "controlplane/cluster/transport/driver.h"
#include "controlplane/cluster/transport/link.h"
#include "controlplane/cluster/transport/mesh.h"
#include "controlplane/cluster/transport/tls.h"
#include "shared/uv/loop.h"
#include "shared/uv/timer.h"

namespace aurora::v1 {
class Challenge;
class Heartbeat;
class Proof;
}  // namespace aurora::v1

namespace aurora::streams {

// The only protocol version so far (Hello.protocol_min, protocol_max).
inline constexpr uint32_t kControlProtocol = 1;

struct PeerState {
  std::string uid;
  std::string node_id;
  std::string address;  // the remote end of the stream, or the dialled address
  bool up = false;
  bool outbound = false;  // this node dialled
  Instant since;          // time of the last change between up and down
  std::shared_ptr<const v1::Hello> hello;          // the latest Hello
  joining::Introduction introduction;              // what the peer proved with it
  std::shared_ptr<const v1::Heartbeat> heartbeat;  // the latest heartbeat; null: none yet
  Instant heartbeat_at;                            // when that heartbeat arrived
};

// The roster's answer to a Hello.
struct Admission {
  ByeReason reason = ByeReason::kNone;  // kNone: accepted
  std::string message;
  std::string warning;  // logged without refusing the peer, for example a wrong clock
};

struct Refusal {
  std::string node_id;  // "" if the peer named none
  std::string uid;
  std::string address;
  bool by_peer = false;
  ByeReason reason = ByeReason::kNone;
  std::string message;
};

// Why the last dial of a target failed. Forgotten when the target comes up or is no target any more.
struct DialFailure {
  std::string node_id;
  std::string address;
  Instant at;
  int count = 0;  // failures in a row
  ByeReason reason = ByeReason::kNone;
  std::string message;
};

// What this node can prove, and accepts as a proof.
struct JoinSecrets {
  std::vector<joining::JoinKey> keys;
};

struct LinksCallbacks {
  // Asked for each new stream. Null: this node proves nothing.
  absl::AnyInvocable<JoinSecrets()> secrets;
  // Fills in our Hello, except wall_unix_ms, heartbeat_interval_ms and dialled_node_id.
  absl::AnyInvocable<void(v1::Hello&)> hello;
  // Decides only whether the peer is accepted; it becomes a peer when `up` reports it. `outbound`: we dialled. This
  // callback checks protocol, cluster, label, duplicate ids and whether the peer has to prove that it belongs here.
  // Links itself checks FULL and WRONG_NODE.
  absl::AnyInvocable<Admission(const v1::Hello&, const joining::Introduction&, bool outbound)> admit;
  // Also called when another stream replaced one that was up; `hello` may have changed then.
  absl::AnyInvocable<void(const PeerState&)> up;
  // Heartbeats (after PeerState was updated) and GossipKeyChange. Frame kinds of later versions are dropped.
  absl::AnyInvocable<void(const PeerState&, const v1::ControlFrame&)> frame;
  absl::AnyInvocable<void(const PeerState&, ByeReason, std::string_view message)> down;
  absl::AnyInvocable<void(const Refusal&)> refused;
};

struct LinksOptions {
  MeshConfig mesh;
  uint64_t seed = 0;
  Duration heartbeat_interval = Duration::Seconds(30);
  // A peer is closed as idle after three heartbeat intervals (the longer of the two nodes') and this time.
  Duration idle_slack = Duration::Seconds(10);
  std::shared_ptr<const ControlTls> tls;
};

class Links final : public LinkDriver<ControlFrames> {
 public:
  Links(uv::Loop& loop, LinksOptions options, LinksCallbacks callbacks);

  // Pass the stored roster and all nodes that gossip sees alive. At most peers_max count; former targets and linked
  // peers have precedence. A stream that is up stays, even if its peer is not in the list.
  void SetTargets(const std::vector<Target>& targets);
  // Sets further nodes to dial. Each replaces a target with the same node id.
  void SetExtraTargets(std::vector<Target> extra);
  void DialNow(std::string_view node_id);

  // Sends a heartbeat to every peer. It goes out at once if it differs from the last one in more than sequence,
  // wall_unix_ms, load and lag_ms; otherwise at the next interval. Each new peer also gets it. `sequence` and
  // `wall_unix_ms` are filled in here.
  void Broadcast(const v1::Heartbeat& heartbeat);
  // Sends the last heartbeat again to one peer, if its stream is up.
  void RepeatHeartbeat(std::string_view uid);
  // False: no stream is up, or its queue is full; a link with a full queue is closed.
  bool Send(std::string_view uid, const v1::ControlFrame& frame);
  void SendAll(const v1::ControlFrame& frame);
  // Disconnects one peer, for example when the cluster that its Hello was accepted for has changed.
  void Close(std::string_view uid, ByeReason reason, std::string_view message);
  // Sends Bye to everyone; no further dials or accepts. `reason` is kShutdown or kLeaving.
  void Shutdown(ByeReason reason, std::string_view message);

  // Finds peers that are up or went away lately. Valid until the next turn of the loop.
  const PeerState* Find(std::string_view uid) const;
  std::vector<const PeerState*> Peers() const;
  std::vector<DialFailure> Failures() const;
  size_t up_count() const { return mesh_.up_count(); }
  // Streams whose end was not seen yet, closing ones included.
  size_t stream_count() const { return entries_.size(); }

 private:
  // One stream's exchange of proofs.
  struct Meeting {
    Meeting(joining::Side side, JoinSecrets ours);
    joining::Exchange exchange;
    const JoinSecrets secrets;
    bool waits = false;  // for the dialler's Proof
    const joining::JoinKey* shared = nullptr;
  };

  // introduction.cc
  void BeginMeeting(Entry& entry, joining::Side side);
  bool MayJudge(Entry& entry) override;
  void OnChallenge(Entry& entry, const v1::Challenge& challenge);
  void OnProof(Entry& entry, const v1::Proof& proof);
  std::string ProofFor(const Entry& entry) const;
  joining::Introduction IntroductionOf(const Entry& entry) const;

  void Greet(Entry& entry) override;
  Judgement Judge(Entry& entry, const v1::Hello& hello) override;
  void Received(Entry& entry, v1::ControlFrame& frame) override;
  void IsUp(Entry& entry, const MeshAction& action) override;
  void IsDown(const MeshAction& action) override;
  void Ended(Entry& entry) override { meetings_.erase(entry.id); }
  void Refused(const Entry& entry, bool by_peer, ByeReason reason, std::string_view message) override;
  void DialFailed(const Entry& entry, ByeReason reason, std::string_view message) override;

  Admission Admit(const Entry& entry, const v1::Hello& hello);
  void ApplyTargets();
  void SendHeartbeat(Entry& entry);
  bool SendFrame(Entry& entry, v1::ControlFrame frame);
  void ForgetOldest();
  void OnHeartbeatTimer();
  void OnPulse();

  LinksOptions options_;
  LinksCallbacks callbacks_;
  uv::Timer heartbeat_timer_;
  uv::Timer pulse_timer_;
  bool has_received_ = false;  // since the last pulse
  std::vector<Target> targets_;
  std::vector<Target> extra_targets_;
  std::map<std::string, PeerState, std::less<>> peers_;  // by uid
  std::map<std::string, DialFailure, std::less<>> failures_;  // by node id, targets only
  std::map<LinkId, Meeting> meetings_;
  std::unique_ptr<v1::Heartbeat> heartbeat_;
  std::string heartbeat_news_;  // the fields of the last heartbeat whose change is sent at once
  uint64_t sequence_ = 0;
};

}  // namespace aurora::streams
