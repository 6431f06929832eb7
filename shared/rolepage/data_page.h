// DataPage: the data plane's side of the role page. Source: shared/rolepage/layout.h, docs/internals/failover.md.
// Thread: Open on one; CopyCloseSeq(i) on loop i between its callbacks; the publishing setters on one thread; the reads
// on any. Units: ns on CLOCK_BOOTTIME. Nothing blocks, and only leader() allocates.
// Always: a page whose header does not match (missing, forged, or from another boot or layout) counts as absent. The
// gate is then closed and other reads return nothing; modes without a gate continue to serve. Errors: Unavailable =
// another data plane holds the lock.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "shared/base/time.h"
#include "shared/rolepage/control_page.h"
#include "shared/rolepage/mapped_page.h"

namespace aurora::rolepage {

inline constexpr uint64_t kGateMarginNs = 20'000'000;
inline constexpr uint64_t kGateHorizonNs = 10'000'000'000;

// Why the page counts as absent; empty = the header matches.
std::string_view HeaderProblem(const Header& header, const BootId& boot_id);

bool IsUnstored(const Page& page);

// The gate and the term in which it is open. Both belong together as long as the control plane writes the term before
// it opens, and closes before it writes another term.
struct GateReading {
  bool open = false;
  uint64_t term = 0;  // 0 when absent
};

class DataPage {
 public:
  // `fresh_nonce`: random, not 0. It is used if no control plane runs or the page has no nonce; otherwise the old nonce
  // stays.
  static absl::StatusOr<std::unique_ptr<DataPage>> Open(std::string_view path, size_t loops,
                                                        uint64_t fresh_nonce,
                                                        std::optional<BootId> boot_id = {});

  std::string_view problem() const { return HeaderProblem(mapped_.page().header, boot_id_); }
  bool ControlPlaneAlive() const;

  // True if the header matches, now < deadline - 20 ms, and the deadline is less than 10 s ahead.
  bool HoldsLease(uint64_t now_ns) const;
  // The same for the deadline of a node that serves in place of a missing leader.
  bool StandsIn(uint64_t now_ns) const;
  // Returns true if either of the two lets this node call providers.
  bool GateOpen(uint64_t now_ns) const;
  GateReading ReadGate(uint64_t now_ns) const;
  uint64_t active_until() const;   // 0 when absent
  uint64_t sync_ok_until() const;  // 0 when absent
  // The control plane has caught up since this data plane started.
  bool synced() const;
  bool leaf() const;           // read it after synced()
  bool outlasts_hubs() const;  // read it after leaf()
  // The control plane has received policy that it cannot store.
  bool unstored() const { return problem().empty() && IsUnstored(mapped_.page()); }
  // The same as the last control plane left it, also for an earlier data plane.
  bool left_unstored() const;
  // The control plane has revocations that are not on disk, or had them when it ended.
  bool holds_revocations() const;
  // This node has just created a cluster, and another one remembers it as a member.
  bool claimed() const;
  // Absent if the page is, or if it was being written.
  std::optional<Leader> leader() const;
  uint64_t term() const;  // 0 when absent
  // Changes whenever leader() may have changed, so that loops need not copy the texts to find out. Always even.
  uint64_t leader_version() const;

  // The same for the nearest node that serves; its term is 0.
  std::optional<Leader> nearest() const;
  uint64_t nearest_version() const;

  // Returns true if an operator has cordoned this node, and another node takes its traffic.
  bool CordonInEffect(uint64_t now_ns) const;
  // Returns true if the control plane has recently seen another node that serves.
  bool OthersServe(uint64_t now_ns) const;
  // Returns kNone unless the control plane has recently seen another region take the traffic.
  Diversion diversion(uint64_t now_ns) const;

  // How many commits the control plane has announced.
  uint32_t commits() const;
  // Sleeps until commits() is no longer `seen`, `timeout` is over, or WakeWaiters is called.
  void WaitForCommit(uint32_t seen, Duration timeout) const;
  void WakeWaiters() const;

  uint64_t start_nonce() const;
  // Changes whenever the control plane asks the loops to acknowledge a close.
  uint64_t close_seq() const { return mapped_.page().control.close_seq.load(std::memory_order_acquire); }
  // Loop `i` acknowledges a close. Never call this between a check of the gate and the write that it allows.
  void CopyCloseSeq(size_t i);
  void SetTick(uint64_t now_ns);
  // Publishes why /traffic fails, cut at kReasonBytes. Call it before each SetTick, with the same time.
  void SetTrafficReason(std::string_view reason, uint64_t now_ns);
  void SetApplied(const Applied& applied);
  void SetDraining(bool draining);
  void SetReady(bool ready);
  void SetInFlight(uint64_t n);
  // These on any thread.
  void SetUsageUnwritten(bool unwritten);
  void SetUsageLost(uint64_t now_ns);
  void SetExport(bool on, int64_t oldest_us);
  void SetExportLost(uint64_t now_ns);

 private:
  DataPage(MappedPage page, const BootId& boot_id) : mapped_(std::move(page)), boot_id_(boot_id) {}
  MappedPage mapped_;
  BootId boot_id_;
};

}  // namespace aurora::rolepage
