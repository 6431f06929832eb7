// Whether this node's cluster is unused, as far as its own disk shows. Source: docs/internals/founding.md#two-clusters.
// The file `unused` in the state directory exists from the start of a fresh node until the first sign of use. It names
// the latest starts of the control plane, so that a start of an older version invalidates it.
// Thread: one at a time; the calls block. Errors: a mark that cannot be written or read counts as use.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

namespace aurora::identity {

// Writes, renews or removes the mark. Call it at each start, before the Store records `epoch`.
void RenewUnusedMark(const std::string& state_dir, bool fresh, uint64_t epoch);
// Returns true if the mark exists and names the last start that aurora.db has recorded.
bool UnusedMarkIsCurrent(const std::string& state_dir);
bool HasUnusedMark(const std::string& state_dir);
void RemoveUnusedMark(const std::string& state_dir);

// Returns true if an operator or a program has written something through the API that still applies. The rows of
// the settings file do not count, however many there are, nor do those that `aurora run` writes.
absl::StatusOr<bool> FindsApiWrite(const std::string& state_dir);

// Searches the databases for a write or a served request. Later calls read only what has changed.
// A write is a policy row, even a deleted one or one of `aurora run --demo`, a gossip key installed at
// run time, or a switch of regions. These do not count: the unedited policy of a settings file below 256 rows, the keys
// that nodes generate, the unedited first key of `aurora run`, events and audit entries.
// A logged request counts if it succeeded or was sent to a provider.
class UseSearch {
 public:
  explicit UseSearch(std::string state_dir) : state_dir_(std::move(state_dir)) {}

  absl::StatusOr<bool> FindsUse();

 private:
  absl::StatusOr<bool> FindsRequest(const std::string& path);

  const std::string state_dir_;
  std::string stamp_;  // the times at which the files were last changed
  int searches_left_ = 0;
  int64_t next_usage_id_ = 0;
};

}  // namespace aurora::identity
