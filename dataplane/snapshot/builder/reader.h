// Reader: watches aurora.db on a thread of its own and publishes Snapshots. Source: docs/internals/architecture.md.
// Thread:
// `publish` and `on_state` run on the reader's thread and must only post their work elsewhere. SetDiscovered, state and
// Retire may be called from any thread.
// Units: it polls PRAGMA data_version every 25 ms and checks device and inode of the path every second. If the file is
// missing, damaged, too new or belongs to another node, the last good Snapshot stays. Always: published seqs never
// fall.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/snapshot/builder/builder.h"
#include "shared/base/time.h"
#include "shared/config/provider.h"
#include "shared/crypto/secret.h"

namespace aurora::v1 {
class HoldRevocations;
}  // namespace aurora::v1

namespace aurora::snapshot {

enum class FileState : uint8_t { kOpening, kOk, kMissing, kCorrupt, kReplaced, kSchema };
std::string_view ToString(FileState state);

struct ReaderState {
  FileState file = FileState::kOpening;
  std::string detail;  // why, and what to do
  std::vector<std::pair<std::string, std::string>>
      problems;  // the parts of the policy that are left out, and why
  uint64_t decrypt_errors = 0;     // failed attempts to decrypt a credential since the start
  uint64_t sealed_with_other = 0;  // credentials encrypted with another key than the present one
};

struct ReaderOptions {
  std::string path;
  std::vector<config::ProviderConfig> environment;
  crypto::SealKeys encryption_key;
  bool stored_public_only = false;  // see Builder
  LimitPlacer* placer = nullptr;    // the same
  std::string region;               // the same
  std::vector<std::string> jwt_keys;  // Builder::SetJwtKeys
  HostingFindings hosting;            // Builder::SetHosting
  Duration poll_every = Duration::Millis(25);
  Duration announced_poll_every = Duration::Seconds(1);  // instead, while Look announces the changes
  Duration watch_every = Duration::Seconds(1);
  std::function<void(std::shared_ptr<const model::Snapshot>)> publish;
  std::function<void(const ReaderState&)> on_state;  // at each change
};

class Reader {
 public:
  explicit Reader(ReaderOptions options);
  ~Reader();  // ends the thread
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  // Looks for changes now instead of at the next poll. Polls are rare from then on, until one of them finds a change.
  void Look();
  void SetDiscovered(std::string provider, std::vector<DiscoveredModel> models);
  void SetHosting(HostingFindings findings);
  void SetToken(std::string account, std::string token);  // see Builder
  void SetApiKey(std::string provider, crypto::Secret key);  // see Builder
  // Enforces revocations that the file lacks. `done` runs on the reader's thread after the snapshot was published; they
  // are not `enforced` while the file cannot be read.
  void HoldRevocations(const v1::HoldRevocations& call, std::function<void(bool enforced)> done);
  void ReleaseRevocations();
  // Frees a snapshot on the reader's thread, so that no loop spends time on it.
  void Retire(std::shared_ptr<const model::Snapshot> snapshot);
  ReaderState state() const;

 private:
  class Thread;
  std::unique_ptr<Thread> thread_;
};

}  // namespace aurora::snapshot
