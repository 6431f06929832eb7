// Driver: the thread that keeps this node's books of what all nodes have spent, and exchanges frames about it with the
// other data planes. Source: dataplane/limits/ledger/driver.h, which says in which order things must happen.
// Thread: its own, with a loop. Place and Begin are called by the reader of policy, the methods of charges::Keeper by
// any loop; they share the keeper under a lock that is held for microseconds.
// Bounds: those of dataplane/limits/ledger. Errors: without a totals file or a control plane it counts on its own and
// logs why.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "dataplane/limits/admission/charges.h"
#include "dataplane/limits/config/limits.h"
#include "dataplane/limits/driver/budget_watch.h"
#include "dataplane/limits/driver/frame_pacer.h"
#include "dataplane/limits/driver/hub_link.h"
#include "dataplane/limits/driver/hub_use.h"
#include "dataplane/limits/driver/ledger_clock.h"
#include "dataplane/limits/driver/lost_counters.h"
#include "dataplane/limits/driver/session_link.h"
#include "dataplane/limits/driver/totals_file.h"
#include "dataplane/limits/driver/tunnel_link.h"
#include "dataplane/limits/driver/unsaved_spending.h"
#include "dataplane/limits/ledger/driver.h"
#include "dataplane/limits/ledger/round_trips.h"
#include "dataplane/limits/remote/server.h"
#include "dataplane/routing/capacity/messages.h"
#include "dataplane/routing/health/hint_filter.h"
#include "shared/uv/mailbox.h"
#include "shared/uv/packets.h"
#include "shared/uv/timer.h"

namespace aurora::v1 {
class CountsConfirmation;
class LimitsMember;
class LimitsMembers;
}  // namespace aurora::v1

namespace aurora::limits {

struct DriverOptions {
  size_t loops = 1;
  quota::Rules rules;
  bool one_calls_providers = false;  // so it has the providers' quotas to itself
  std::string socket;                // of the control plane; "": this node is alone
  std::string totals;                // path of the file; "": none
  std::string traffic;               // path of traffic.db, from which unsaved spending is rebuilt; "": none
  std::string sessions;              // path of the file with the counts of agent sessions; "": none
  // It is required, and lives longer than the driver, which sets it to the time of the ledger.
  model::UsageClock* usage_clock = nullptr;
  // It is required. Returns a number that changes with each row that is written to traffic.db.
  std::function<uint64_t()> usage_rows;
  // Called on the driver's thread with what another node says about a provider. May be empty.
  std::function<void(const health::Hint& hint)> on_hint;
  // The same with its report on providers' quotas, and each second with the nodes that share those.
  std::function<void(quota::NodeId from, std::string_view report)> on_report;
  std::function<void(capacity::Peers peers)> on_peers;
};

inline constexpr Duration kSaveEvery = Duration::Seconds(10);

class Driver final : public charges::Keeper, public snapshot::LimitPlacer, private uv::PacketObserver {
 public:
  explicit Driver(DriverOptions options);
  ~Driver() override;

  void Begin(std::string_view node_uid) override;
  void Announce(const model::SharedLimits& shared) override;
  absl::StatusOr<Placed> Place(std::span<const quota::Limit> limits, std::span<const quota::LimitId> gone) override;
  void Inspect(const model::Snapshot& snapshot) override;
  // No request and no snapshot of an older generation is left.
  void Reclaim(uint32_t oldest);

  bool ready() const override { return ready_.load(std::memory_order_relaxed) || (IsClient() && hub_link_.serves()); }
  // True if it is known why this node is not ready(): it is a leaf without a hub or share, or a hub that waits for the
  // totals of a leaf or has just begun to wait for the other hubs.
  bool blocked() const { return !ready() && (IsClient() || restoring_ || starting_); }
  void Wake() override;
  Duration RetryAfter(quota::Index limit, int64_t units) override;
  Duration ConfirmationTime() const override { return confirmation_time_.load(std::memory_order_relaxed); }
  charges::Hub* hub() override { return IsClient() ? &hub_link_ : nullptr; }
  agent_sessions::Counter* sessions() override { return &sessions_; }
  bool Pin(std::span<model::CountedLimit> instances) override;
  void Unpin(std::span<const model::CountedLimit> instances) override;
  void AwaitCollection() override { const std::lock_guard lock(mu_); }
  void Alert(const model::CountedLimit& instance, int percent) override;
  std::vector<BudgetNews> TakeAlerts();
  // The role page says whether this node is a leaf. It does so before the first request; the socket may be later.
  // `serving`: the node has the policy of its cluster, and admits requests.
  void SetRole(bool leaf, bool serving) {
    expects_hub_ = leaf;
    serving_ = serving;
  }

  // A loop calls this when it has no request left, and again before it admits the next one.
  void SetLoopResting(bool resting);

  // Tells all nodes that are connected now. From any thread. A hint that is lost is not repeated.
  void TellNodes(const health::Hint& hint);
  void SendReport(quota::NodeId to, std::string report);

  // For backups, from any thread. Unavailable: this node does not have the totals of its cluster.
  absl::StatusOr<remote::TotalsPage> ReadTotals(const quota::TotalsCursor& from);
  // On a hub or single node. `done` runs on any thread; OK: the totals are enforced and on disk.
  void RestoreTotals(std::vector<quota::Total> totals, const std::function<void(absl::Status)>& done);

  // From any thread. `call` runs under the keeper's lock, and not at all before Begin.
  void WithLedger(absl::FunctionRef<void(quota::Keeper&, const quota::Moment&)> call) override;
  // Sends and saves what such calls have changed. `done` runs on any thread; OK: it is on disk.
  void CommitLedger(const std::function<void(absl::Status)>& done);
  // Returns a test of whether a hub's ledger has all that this node had counted at the time of this call.
  // When it has, the test fills in the confirmation.
  std::function<bool(v1::CountsConfirmation&)> WatchDelivery();

  quota::Words& words() { return words_; }
  // True on one of the nodes that reach each other: it tells operators what all of them see.
  bool speaks() const { return speaks_.load(std::memory_order_relaxed); }
  quota::Counts counts() const;
  LedgerClock& clock() { return clock_; }
  // From any thread. As remote::Server::HoldsRequests.
  bool HoldsLeafRequests(Instant taken_before) const;
  LeafState leaf_state() const { return IsClient() ? hub_link_.state() : LeafState(); }

 private:
  struct Known {
    int state = 0;  // v1::LimitsMember::State
    uint64_t link = 0;
  };
  struct Stored {
    std::vector<quota::Total> totals;
    remote::StoredShare share;
    bool new_disk = true;
  };
  // What the last save of the totals has covered.
  struct Progress {
    int64_t complete_until_us = 0;
    uint64_t usage_rows = 0;
  };
  enum class Saving : uint8_t { kShare, kChanges, kAll };  // kShare: and the totals if a hub has sent any

  bool IsClient() const { return expects_hub_ || asks_hub_; }
  void Step();
  // Calls the keeper, then sends what it wants sent.
  template <class F>
  void With(F&& call);
  Instant KeeperDeadline();  // requires mu_
  void Send(const quota::Outbox& out);
  void SendTo(quota::NodeId node, std::string frame);
  void SendClaims(quota::NodeId node, const remote::Batch& batch);
  remote::Batch Serve(quota::NodeId leaf, const remote::Batch& batch);
  void OnHubs(const v1::LimitsMembers& hubs);
  void ChooseHubs();
  void Connect();
  void CountAlone();
  void WatchStart();
  void UpdateReady(const quota::Moment& now);  // requires mu_
  bool HearFrame(quota::NodeId from, const std::string& frame);
  void OnPacket(std::string_view packet) override;
  void OnPacketsClosed() override;

  // peers.cc
  void OnMember(const v1::LimitsMember& member, const quota::Moment& now, quota::Outbox& out);  // requires mu_
  void OnMembers(const v1::LimitsMembers& members);
  void Relink(quota::NodeId node, const quota::Moment& now, quota::Outbox& out);  // requires mu_

  // backup.cc
  absl::Status MergeAndSave(std::span<const quota::Total> totals);

  // provider_news.cc
  void SendHint(const health::Hint& hint, bool to_hubs);
  void OnProviderFrame(quota::NodeId from, std::string_view frame);
  void ReportPeers(const v1::LimitsMembers& members);

  // storage.cc
  Stored Load();                               // requires mu_
  void RebuildLost(const quota::Moment& now);  // requires mu_
  void SaveShareSoon();
  void SaveMembersSoon();
  bool MaySave();
  bool IsSaved(const Progress& progress) const;
  void Save(Saving what);
  absl::Status Write(const HubLink::Unsaved& unsaved, std::span<const quota::Total> totals, int64_t complete_until_us);

  const DriverOptions options_;
  quota::Words words_;
  uv::Loop loop_;
  uv::Mailbox mailbox_;
  std::atomic<bool> ready_{false};
  std::atomic<bool> woken_{false};
  std::atomic<size_t> working_loops_{options_.loops};
  std::atomic<bool> resting_{false};  // The keeper's time may be too old for a request.
  std::atomic<bool> speaks_{true};
  std::atomic<bool> expects_hub_{false};
  std::atomic<bool> serving_{false};
  std::atomic<bool> starting_{false};
  // This node is a leaf, is about to be one, or was one and does not have the other hubs' books yet.
  std::atomic<bool> asks_hub_{false};
  std::atomic<bool> restoring_{false};  // this hub has joined, and waits for the totals of a leaf
  std::atomic<Duration> confirmation_time_{Duration()};
  mutable std::mutex mu_;
  HubLink hub_link_;
  LedgerClock clock_{mu_, hub_link_, *options_.usage_clock};
  SessionLink sessions_;

  // Used on the thread only.
  uv::Timer step_;
  uv::Timer connect_;
  uv::Timer save_;
  uv::Timer save_claims_;
  uv::Timer save_share_;
  bool has_unsaved_claims_ = false;
  bool has_unsaved_share_ = false;
  bool has_unsaved_members_ = false;
  std::vector<quota::NodeId> sharing_;  // the other hubs, without the failed ones
  Instant share_saved_at_;
  quota::RoundTrips round_trips_;
  std::unique_ptr<uv::PacketSocket> control_;
  std::map<quota::NodeId, Known> known_;
  TunnelLink tunnels_;
  std::vector<quota::NodeId> hubs_;  // of a leaf
  health::HintFilter hints_from_hubs_;
  health::HintFilter hints_from_leaves_;
  bool told_members_ = false;
  bool leaf_ = false;
  bool stepping_down_ = false;
  Instant began_;
  Instant census_at_;
  Instant awaits_hubs_since_;
  Instant alone_since_;
  std::unique_ptr<TotalsFile> file_;  // null: the last totals were not written, so all are taken again
  std::optional<Progress> saved_;     // in file_, by this run
  FramePacer pacer_;
  quota::Outbox out_;
  std::vector<quota::Entry> entries_;

  std::unique_ptr<quota::Keeper> keeper_;   // guarded by mu_; null until Begin
  std::unique_ptr<remote::Server> server_;  // guarded by mu_; made with keeper_
  quota::NodeId own_ = 0;                   // guarded by mu_
  quota::Life life_ = 0;                    // guarded by mu_
  Instant life_began_;                      // guarded by mu_
  HubUse hub_use_;                          // guarded by mu_
  // sharing_ of the last run. Guarded by mu_.
  std::vector<quota::NodeId> stored_members_;
  // What earlier runs spent by the usage rows, until the keeper can take it. Guarded by mu_.
  UnsavedSpending rebuilt_;
  // With a new limits.db: the time of this start, until the first snapshot. Guarded by mu_.
  int64_t lost_until_us_ = 0;
  LostCounters lost_;      // until the keeper is ready; guarded by mu_
  InstanceAlerts alerts_;  // guarded by mu_
  bool placed_ = false;    // guarded by mu_
  bool counting_ = false;  // rebuilt_ is in the books; guarded by mu_
  std::thread thread_;
};

// Without the estimates that running requests hold.
quota::Balance BalanceOf(Driver& driver, const model::CountedLimit& budget);

}  // namespace aurora::limits
