// Checks before a restore that this node can decrypt every secret that the restore would put into effect. A secret that
// a newer write or a delete has replaced does not count, so the rest of a backup can be restored if its key is lost.
// Thread: the backups' thread; it waits for the store. Errors: FailedPrecondition names the entities.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "controlplane/policy/store/store.h"
#include "shared/crypto/seal.h"

namespace aurora::admin {

absl::Status CheckBackupKey(const std::string& path, const crypto::SealKeys& keys, store::Store& store);

}  // namespace aurora::admin
