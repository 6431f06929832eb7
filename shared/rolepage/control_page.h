// ControlPage: the control plane's side of the role page. Source: shared/rolepage/layout.h,
// docs/protocols/failover.md#the-driver.
// Thread: one thread writes (the control loop); any thread may read the data plane's half.
// Open first takes its own lock, then sets the deadline to 0, then checks or rewrites the header. It clears `synced`
// and `sync_ok_until_ns` only if no data plane holds its lock.
// Units: ns on CLOCK_BOOTTIME. Always: close_seq never falls, not even over restarts. Errors: Unavailable = another
// control plane holds the lock.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "shared/rolepage/mapped_page.h"

namespace aurora::rolepage {

struct Leader {
  uint64_t term = 0;
  std::string node_id;  // cut at kTextBytes
  std::string address;  // the leader's address for forwarded requests (port 7950)
  bool operator==(const Leader&) const = default;
};

struct Applied {
  uint64_t epoch = 0;
  uint64_t seq = 0;
  bool operator==(const Applied&) const = default;
};

// The state reported by the data plane. It has no meaning unless the data plane holds its lock.
struct DataState {
  uint64_t start_nonce = 0;
  uint64_t tick_ns = 0;
  Applied applied;  // (0, 0) if it was being written
  bool draining = false;
  bool ready = false;
  uint64_t in_flight = 0;
  bool usage_unwritten = false;
  uint64_t usage_lost_ns = 0;  // 0: traffic.db was not deleted
  bool exports = false;
  int64_t export_oldest_us = 0;  // these two as in DataHalf
  uint64_t export_lost_ns = 0;
};

// Where a node must serve for the cordon of this one to be in effect.
enum class CordonScope : uint8_t { kNone, kRegion, kAnyRegion };

// Why load balancers should use another region than that of this node.
enum class Diversion : uint8_t { kNone, kPassiveRegion, kNoProvider };

class ControlPage {
 public:
  // `boot_id`: for tests; otherwise the kernel's boot id is used.
  static absl::StatusOr<std::unique_ptr<ControlPage>> Open(std::string_view path,
                                                           std::optional<BootId> boot_id = {});

  // Why the header found at Open was rewritten; empty if it matched.
  const std::string& rewritten() const { return rewritten_; }

  void SetActiveUntil(uint64_t ns);
  uint64_t active_until() const;
  // Opens the gate without a lease. Close() does not end that; 0 does.
  void SetStandInUntil(uint64_t ns);
  // Zeroes the deadline, then asks every loop to acknowledge it. Returns the number to wait for.
  uint64_t Close();
  // True once every loop of the running data plane has seen `close_seq`.
  bool CloseAcknowledged(uint64_t close_seq) const;

  void SetSyncOkUntil(uint64_t ns);
  void SetSynced(uint64_t start_nonce);
  // The last value set by this start or an earlier one; 0: never.
  uint64_t synced() const;
  // While it is set, the running data plane admits no requests. It outlasts this process, but not a start of the node.
  void SetUnstored(bool unstored);
  bool unstored() const;
  // While it is set, a starting data plane waits for the revocations that are only in memory. It lasts like unstored.
  void SetHoldsRevocations(bool holds);
  bool holds_revocations() const;
  // Holds for the data plane that runs now.
  void SetLeaf(bool leaf, bool outlasts_hubs);
  void SetLeader(const Leader& leader);
  // The nearest node that serves; only id and address count.
  void SetNearest(const Leader& node);

  // A cordon outlasts a restart of either process, but not a start of the node.
  void SetCordon(CordonScope scope);
  CordonScope cordon() const;
  // These two are deadlines, so that they lapse if this process dies or hangs.
  void SetCordonUntil(uint64_t ns);
  void SetOthersServeUntil(uint64_t ns);
  // It lapses at `until_ns` for the same reason.
  void SetDiversion(Diversion diversion, uint64_t until_ns);
  Diversion diversion(uint64_t now_ns) const;

  // Any thread: policy was committed. Wakes the data plane, so that it need not wait for its next poll.
  void AnnounceCommit();

  bool DataPlaneAlive() const;
  // Absent if no data plane holds its lock.
  std::optional<DataState> Data() const;

 private:
  explicit ControlPage(MappedPage page) : mapped_(std::move(page)) {}
  void Adopt(const BootId& boot_id);
  MappedPage mapped_;
  std::string rewritten_;
};

}  // namespace aurora::rolepage
