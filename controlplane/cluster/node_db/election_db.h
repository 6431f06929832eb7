// ElectionDb: the content of election.db as values: this node's uid and cluster, its part in a founding, its term and
// vote, the voters, known members, and the gossip keys installed at run time.
// Source: docs/internals/founding.md, docs/internals/failover.md. Thread: one at a time. Calls block for an fsync;
// ElectionThread provides a thread. Writes are small and rare, a handful a day.
// Bounds: the caller's (controlplane/cluster/roster/types.h). Errors: FailedPrecondition = newer schema, or the file
// was deleted or replaced; DataLoss = corrupt; ResourceExhausted = disk full. Always: each Set is one transaction and
// durable (synchronous=FULL) when it returns OK. After an error the file holds either the old or the new value. Mode
// 0600, also for its journal.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/cluster/election/types.h"
#include "controlplane/cluster/join_auth/members_keys.h"
#include "controlplane/cluster/roster/types.h"
#include "shared/crypto/seal.h"
#include "shared/schema/aurora_db.h"
#include "shared/sqlite/database.h"

namespace aurora::identity {

// A change of the keyring as peers receive it (aurora.v1.GossipKeyChange), with the key in clear text.
struct GossipKeyRecord {
  uint8_t action = 0;  // a GossipKeyChange.Action
  std::string fingerprint;
  crypto::Secret key;  // set for ACTION_INSTALL
  int64_t unix_ms = 0;
  std::string node_uid;
};

struct ElectionState {
  std::string node_uid;  // empty: a new file
  roster::FoundingRecord founding;
  election::Durable election;  // without a config: none was ever stored
  roster::RosterRecord roster;
  std::optional<uint32_t> incarnation;  // highest stored incarnation of this node in gossip
  std::vector<GossipKeyRecord> gossip_keys;
  // Fingerprints of gossip keys encrypted with a key that this process does not have. They stay in the file.
  std::vector<std::string> sealed_keys;
  std::vector<joining::MembersKey> members_keys;  // without those that this process cannot decrypt
};

class ElectionDb {
 public:
  struct Options {
    std::string path;
    crypto::SealKeys encryption_key;  // encrypts gossip keys; empty: they are stored in clear text
    std::string vfs;                  // for tests
  };
  // Creates the file if needed. If there is an encryption key, gossip keys stored in clear text or with the previous
  // key are encrypted with it.
  static absl::StatusOr<std::unique_ptr<ElectionDb>> Open(Options options);

  absl::StatusOr<ElectionState> Load();

  // `aurora_pending`: aurora.db must still be given the same identity (node_identity.h).
  absl::Status SetIdentity(std::string_view node_uid, std::string_view cluster_id, bool aurora_pending);
  absl::Status SetAuroraTold();
  absl::StatusOr<bool> AuroraPending();
  absl::Status SetFounding(const roster::FoundingRecord& record);
  // Refuses a lower term and an older config, as a last safeguard.
  absl::Status SetElection(const election::Durable& durable);
  absl::Status SetRoster(const roster::RosterRecord& record);
  // Ignores a value lower than the stored one.
  absl::Status SetIncarnation(uint32_t incarnation);
  // Stores the newest position of our feed that is known to be on disk in aurora.db. At the next start it shows whether
  // aurora.db is an older copy.
  absl::Status SetFeedMark(const schema::Position& mark);
  // Absent: never set.
  absl::StatusOr<std::optional<schema::Position>> FeedMark();
  absl::Status SetGossipKeys(const std::vector<GossipKeyRecord>& keys);
  // Replaces all members' keys.
  absl::Status SetMembersKeys(const std::vector<joining::MembersKey>& keys);

  const std::string& path() const { return options_.path; }

 private:
  ElectionDb(Options options, sqlite::Database db) : options_(std::move(options)), db_(std::move(db)) {}
  absl::Status Write(const std::function<absl::Status()>& statements);
  absl::Status InPlace();
  absl::Status SetMeta(std::string_view key, std::string_view value);
  absl::Status DropMeta(std::string_view key);
  absl::StatusOr<std::string> Meta(std::string_view key);
  absl::Status WriteProposal(const std::optional<roster::Proposal>& proposal);
  absl::Status LoadProposal(roster::FoundingRecord& out);
  absl::Status WriteFounders(const std::vector<roster::Founder>& founders);
  absl::StatusOr<uint64_t> Number(std::string_view key);
  absl::Status LoadElection(election::Durable& out);
  absl::Status LoadRoster(roster::RosterRecord& out);
  absl::Status LoadKeys(ElectionState& out);
  absl::Status InsertKey(int64_t position, const GossipKeyRecord& key);
  absl::StatusOr<bool> HasKeysToSeal();
  absl::Status SealClearKeys();
  absl::Status WriteProofs(const roster::RosterRecord& record);
  absl::Status InsertMembersKey(const joining::MembersKey& key);
  absl::StatusOr<std::vector<joining::MembersKey>> LoadMembersKeys(bool* reseal);

  const Options options_;
  sqlite::Database db_;
};

}  // namespace aurora::identity
