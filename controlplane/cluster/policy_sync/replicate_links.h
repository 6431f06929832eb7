// ReplicateLinks: the Replicate streams of this node, one to every peer whose Control stream is up. Each has its own
// connection, so that bulk data never delays a heartbeat.
// Source: docs/internals/replication.md#replicate. Mesh decides, gRPC transports. This class sends and checks Hellos,
// backs off, and chooses between two crossing streams; the owner interprets the frames.
//
// Thread: the control loop's, callbacks included. A callback may run inside the call that caused it. It may call any
// method, but must not destroy the links.
// Bounds: a frame has at most kFrameBytesMax (1 MiB), and the send queue of a peer at most kReplicateQueueMax. Received
// data waits here (32 KiB and one frame), then in gRPC (1 MiB), then in the sender.
// Errors: peers that refuse or cannot be reached are dialled again after 0.1 s, doubling to 5 s. `Sent` says what
// happened to a frame.
// Always: each `up` is followed by one `down` before the next `up`, unless the links are destroyed first. Frames are
// delivered between the two, in the order sent.
//
// Construction order: ReplicateLinks, then ControlServer::Open(.., links, &replicate_links.acceptor()). At the end:
// Shutdown of both, ~ControlServer, ~ReplicateLinks, ~Links. The pulse of the Control streams keeps gRPC's threads
// awake for these streams too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "controlplane/cluster/transport/link.h"
#include "controlplane/cluster/transport/mesh.h"
#include "controlplane/cluster/transport/tls.h"
#include "shared/base/time.h"
#include "shared/crypto/secret.h"
#include "shared/uv/loop.h"

namespace aurora::v1 {
class ReplicateFrame;
class ReplicateHello;
}  // namespace aurora::v1

namespace aurora::sync {

// A peer whose Control stream is up.
struct ReplicatePeer {
  std::string uid;
  std::string node_id;
  std::string address;  // the peer's sync address, "host:port"; needed only if we dial
  uint64_t epoch = 0;   // from the peer's Control Hello; must equal the last epoch of its ReplicateHello.history
  bool dial = false;    // this node dialled the Control stream (PeerState.outbound)
  crypto::Secret session = {};  // of the Control stream; the Hello here must prove it. Empty: that has none
  bool leaf = false;
};

struct ReplicateState {
  std::string uid;
  std::string node_id;
  std::string address;  // the remote end of the stream, or the address that is dialled
  bool up = false;
  bool outbound = false;  // this node dialled
  bool paused = false;
  Instant since;         // time of the last change between up and down
  size_t queued = 0;     // bytes waiting to be sent
  std::string trouble;   // while down: how the last stream or dial ended; "": none yet
  streams::Traffic traffic;       // all streams of this uid since the start; kept for the last 64 uids
};

struct ReplicateCallbacks {
  // Fills in our Hello except node_uid, node_id and dialled_node_uid. `history` must not be empty, and its last epoch
  // is ours. With an empty cluster_id no stream comes up; call DialNow after founding.
  absl::AnyInvocable<void(v1::ReplicateHello&)> hello;
  // A stream is up. Cluster, uids and epoch are checked, and our Hello goes out before any other frame.
  absl::AnyInvocable<void(std::string_view uid, const v1::ReplicateHello&)> up;
  // Receives every frame except Hello and Bye, and may move from it. Frame kinds of later versions arrive too, with
  // frame_case() not set.
  absl::AnyInvocable<void(std::string_view uid, v1::ReplicateFrame&)> frame;
  absl::AnyInvocable<void(std::string_view uid, streams::ByeReason, std::string_view message)> down;
  // The send queue has room again: it lacked room for a largest frame, and now at least three quarters are free.
  absl::AnyInvocable<void(std::string_view uid)> writable;
};

struct ReplicateOptions {
  std::string node_id;
  std::string node_uid;
  uint64_t seed = 0;
  std::shared_ptr<const streams::ControlTls> tls;
  // A peer is disconnected with SLOW if for this long the queue has no room for a largest frame and no frame goes out.
  Duration slow_limit = Duration::Seconds(30);
  Duration hello_timeout = Duration::Seconds(5);
  size_t peers_max = streams::kPeersRemembered;
};

class ReplicateLinks {
 public:
  ReplicateLinks(uv::Loop& loop, ReplicateOptions options, ReplicateCallbacks callbacks);
  // No callback runs after this.
  ~ReplicateLinks();
  ReplicateLinks(const ReplicateLinks&) = delete;
  ReplicateLinks& operator=(const ReplicateLinks&) = delete;

  // Reports of the Control streams. A second PeerUp with another epoch closes the stream with the peer's earlier life.
  // Another value of `dial` leaves an existing stream alone.
  void PeerUp(const ReplicatePeer& peer);
  void PeerDown(std::string_view uid);
  // Dials all unconnected peers at once, except those that refused us: they wait their 1 to 5 s.
  void DialNow();

  // Takes `frame` only if it is queued; otherwise leaves it unchanged. kGone: no stream is up.
  [[nodiscard]] streams::Sent Send(std::string_view uid, v1::ReplicateFrame&& frame);
  // Bytes that may still be queued, counting kReplicateFrameOverhead a frame; 0: no stream is up.
  size_t Room(std::string_view uid) const;
  // Delivers no frame of this peer until Resume. 32 KiB and one frame wait here, the rest in the sender. A pause ends
  // with the stream. During a long pause, the end of a stream that we dialled may be noticed only after Resume.
  void Pause(std::string_view uid);
  void Resume(std::string_view uid);
  // Disconnects a peer whose frames are invalid. It is dialled again after the backoff.
  void Close(std::string_view uid, streams::ByeReason reason, std::string_view message);
  // Sends Bye to everyone; no further dials or accepts. `reason` is kShutdown or kLeaving.
  void Shutdown(streams::ByeReason reason, std::string_view message);

  bool up(std::string_view uid) const;
  // All peers whose Control stream is up.
  std::vector<ReplicateState> Peers() const;
  // Works also for peers that are gone.
  streams::Traffic TrafficOf(std::string_view uid) const;
  size_t up_count() const;
  // Streams whose end was not seen yet, closing ones included.
  size_t stream_count() const;

  // Pass this to ControlServer::Open.
  streams::ReplicateAcceptor& acceptor();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace aurora::sync
