// SharedRecord: the version of the settings file on which a cluster with a bucket last agreed. It is stored in rows of
// the kind AppliedFile, so it is replicated and reaches the bucket. Source: docs/reference/one-file.md#with-a-bucket.
// Thread: the store's. Errors: those of the store. Always: the rows are encrypted, because they hold hashes of secrets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "controlplane/policy/store/store.h"
#include "controlplane/startup_policy/state_files.h"
#include "shared/crypto/seal.h"

namespace aurora::startup_policy {

struct SharedRecord {
  Record record;
  std::vector<std::string> superseded;  // the hashes of earlier versions, the oldest first
  bool has_previous_key = false;        // It must be written again before that key is removed.
};

// A record that this node cannot decrypt counts as absent.
absl::StatusOr<std::optional<SharedRecord>> ReadSharedRecord(store::Reader& reader, const crypto::SealKeys& keys);
absl::Status WriteSharedRecord(const store::Transaction& transaction, const crypto::SealKeys& keys,
                               const SharedRecord& shared);

}  // namespace aurora::startup_policy
