// Failover: drives the election core (controlplane/cluster/election) on the control loop. It connects the core to the
// Control streams, to the disk with term and vote, and to the role page. Source: docs/internals/failover.md#the-driver.
// Thread: the control loop's. Units: the core's Instant is CLOCK_BOOTTIME, read after each input arrived; the loop's
// own clock only wakes this object. Bounds: those of the core; one page written. Errors: only for commands of an
// operator. Always: gate, close, persist and messages are carried out in this order, and nothing is sent while another
// step is being carried out.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "controlplane/cluster/election/election.h"
#include "controlplane/cluster/election/vote_wait.h"
#include "controlplane/cluster/failover/view.h"
#include "shared/base/status.h"
#include "shared/metrics/metrics.h"
#include "shared/uv/loop.h"
#include "shared/uv/mailbox.h"
#include "shared/uv/timer.h"

namespace aurora::rolepage {
class ControlPage;
}  // namespace aurora::rolepage

namespace aurora::identity {
class ElectionThread;
}  // namespace aurora::identity

namespace aurora::v1 {
class ControlFrame;
class ElectionFrame;
}  // namespace aurora::v1

namespace aurora::failover {

struct FailoverDeps {
  uv::Loop* loop = nullptr;
  uv::Mailbox* mailbox = nullptr;
  identity::ElectionThread* election = nullptr;
  rolepage::ControlPage* page = nullptr;
  election::Settings settings;
  std::string peer_addr;  // the address at which our data plane takes requests forwarded by other nodes
  bool tells = true;      // false: leadership has no meaning in this mode, and nobody is told about it
  bool gates = false;     // true: requests need the lease
  // Sends to a node with a Control stream. Without a stream the message is lost, which the core allows for.
  std::function<void(const election::Uid&, const v1::ControlFrame&)> send;
  std::function<std::string(const election::Uid&)> node_id_of;    // returns the uid itself if the node is unknown
  std::function<std::string(const election::Uid&)> peer_addr_of;  // returns "" if the address is unknown
  std::function<void(std::string_view severity, std::string_view type, const std::string& text)> tell;
  // Called when the leader, its being active, or our own role has changed.
  std::function<void()> changed;
  uint64_t seed = 0;
};

class Failover {
 public:
  explicit Failover(FailoverDeps deps);
  ~Failover();
  Failover(const Failover&) = delete;
  Failover& operator=(const Failover&) = delete;

  // This node belongs to a cluster now. Call it once. `durable`: the content of election.db, or the founders' first
  // config.
  void Begin(election::Durable durable);
  bool begun() const { return core_ != nullptr; }
  // True once this node's vote counts or it has no vote: it no longer holds off. Wait for this between two nodes of a
  // rolling restart, or the cluster may lose its majority.
  bool counts() const { return core_ != nullptr && core_->role() != election::Role::kHoldoff; }

  void SetMembers(const std::vector<election::Member>& members);
  // Reports a peer's Hello: the term on its disk when it sent the Hello, in the process start `epoch`. Only the first
  // Hello of a new start can prove that the disk is an older copy. A later one may have been delayed and be older than
  // frames of another stream.
  void OnPeerTerm(const election::Uid& uid, uint64_t epoch, election::Term term);
  void OnFrame(const election::Uid& from, const v1::ElectionFrame& frame);
  // A higher penalty lets other nodes campaign first. It is Lifeguard's health score.
  void SetPenalty(uint32_t penalty);
  // Call this once a second.
  void OnSecond();

  absl::Status Transfer(std::string_view node_id);
  absl::Status AddVoters(std::string_view a, std::string_view b);
  absl::Status RemoveVoters(std::string_view a, std::string_view b);
  absl::Status UnsafeRecover();
  // This node gives up leadership and does not lead again until Undrain or a new start.
  absl::Status Drain();
  void Undrain();
  bool drained() const { return drained_; }
  // Returns true if the data plane is ready and the node is not drained.
  bool can_serve() const { return data_plane_ == election::DataPlane::kReady; }
  // For use before the process ends. If this node leads and another one can, hands over to `node_id`, or to the best
  // node if it is empty. `done` runs when that is finished or after a short time limit.
  void StepDown(std::string_view node_id, std::function<void()> done);

  // After StepDown: false while the other nodes need this one's vote to keep a leader.
  bool MayStop() const { return core_ == nullptr || (!vote_wait_.IsWaiting(Now()) && core_->MayStop(Now())); }
  // Whether the voters have changed so recently that the next step of that change may be under way.
  bool VotesAreMoving() const { return Now() - voters_changed_at_ < election::kConfigHurried * 2; }

  // A leaf hears no leader itself; its data plane gets the address that its hubs report. Absent: this node is a hub.
  void Follow(std::optional<LeaderAddress> leader);
  const LeaderAddress& leader_address() const { return on_page_; }

  FailoverView View() const;
  // The term on disk, for our Hello. Absent before Begin.
  std::optional<election::Term> durable_term() const;
  const election::Settings& settings() const { return deps_.settings; }
  const std::string& peer_addr() const { return deps_.peer_addr; }
  // Returns why votes cannot be stored in time, or "". It outlasts a slow write for as long as there is no leader.
  const std::string& disk_problem() const { return disk_problem_; }
  const FailoverCounters& counters() const { return counters_; }
  // Time from the first vote requested to an open gate.
  const std::shared_ptr<metrics::Histogram>& election_seconds() const { return election_seconds_; }

 private:
  struct Stored {
    std::atomic<uint64_t> version{0};
    std::atomic<bool> ok{true};
    std::atomic<int64_t> took_ms{0};  // of the latest write
    bool gone = false;  // read on the control loop; true: the object is destroyed
  };

  static Instant Now();
  // Calls the core, if there is one, and carries out its outbox.
  template <class F>
  void Step(F&& call) {
    if (core_ != nullptr) {
      election::Outbox out;
      std::forward<F>(call)(*core_, Now(), out);
      Carry(out);
      NoteLeader();
      Arm();
    }
  }
  void Carry(election::Outbox& out);
  void Flush();
  void Persist(const election::Persist& persist);
  void OnStored(uint64_t version, bool ok);
  std::string DiskProblem() const;
  void OnEvent(const election::Event& event);
  bool IsCalm() const;
  void OnPoll();
  void LookAtClose();
  election::DataPlane LookAtDataPlane();
  void MoveVote(election::DataPlane seen);
  void NoteLeader();
  // The leader, its term and whether it is active. It comes from the core, or from the last Renew received while the
  // core holds off.
  struct Heard {
    election::Uid leader;
    election::Term term = 0;
    bool active = false;
  };
  Heard WhoLeads(Instant now) const;
  // Returns true if `on_page_` has changed, and so must be written.
  bool UpdateLeaderAddress(Instant now, const Heard& heard);
  void Arm();
  std::string NodeOf(const election::Uid& uid) const;
  std::string Voters() const;

  const FailoverDeps deps_;
  std::unique_ptr<election::Election> core_;
  uv::Timer tick_;
  uv::Timer poll_;
  uv::Timer closing_;
  std::deque<election::Envelope> messages_;
  bool flushing_ = false;
  std::vector<election::Member> members_;  // members reported before Begin
  std::shared_ptr<Stored> stored_ = std::make_shared<Stored>();

  std::map<election::Uid, std::deque<uint64_t>> starts_;  // process starts of each peer, the latest last

  // The last observed state of the data plane.
  election::DataPlane data_plane_ = election::DataPlane::kGone;
  uint64_t tick_seen_ = 0;
  int still_ = 0;  // checks in a row that found an old tick
  bool drained_ = false;
  election::VoteWait vote_wait_;
  bool is_stopping_ = false;

  // The close that is under way.
  uint64_t core_close_ = 0;
  uint64_t page_close_ = 0;

  // As last written to the page and reported.
  election::Uid leader_;
  election::Uid last_leader_;  // the latest node that led
  bool leader_active_ = false;
  election::Term leader_term_ = 0;
  std::string page_address_;
  LeaderAddress on_page_;
  bool follows_hubs_ = false;
  election::Role role_ = election::Role::kHoldoff;
  bool active_ = false;
  Instant leaderless_since_;
  Instant asked_at_;           // the first pre-vote since a node last led
  // The last Renew received. While the core holds off it ignores Renews, but our data plane needs to know the leader.
  election::Uid renewed_by_;
  election::Term renewed_term_ = 0;
  Instant renewed_at_;
  bool renewed_active_ = false;
  election::Term released_term_ = 0;  // the newest term whose leader released its lease
  election::Uid page_leader_;
  election::Term page_term_ = 0;
  std::string disk_problem_;
  std::string complaint_;      // the last reported problem of the kind that every frame may repeat

  std::function<void()> stepped_down_;
  Instant step_down_end_;
  Instant voters_changed_at_;
  FailoverCounters counters_;
  std::shared_ptr<metrics::Histogram> election_seconds_ = std::make_shared<metrics::Histogram>(metrics::kLagSeconds);
};

}  // namespace aurora::failover
