// ElectionDb, joining: the members' keys, and the rows about proofs that a rollback needs.
#include <string>
#include <utility>

#include "controlplane/cluster/node_db/election_db.h"
#include "shared/base/status.h"
#include "shared/crypto/seal.h"

namespace aurora::identity {
namespace {

// Binds an encrypted key to its id, so that rows cannot be exchanged. The text is part of the stored form.
std::string MembersKeyContext(std::string_view id) {
  return "join token " + std::string(id);
}

}  // namespace

// Only 0.6.0 reads these rows. After a rollback it would admit a member that has no row without a proof.
absl::Status ElectionDb::WriteProofs(const roster::RosterRecord& record) {
  AURORA_RETURN_IF_ERROR(db_.Execute("DELETE FROM peer_proof"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db_.Prepare("INSERT OR REPLACE INTO peer_proof (node_uid, unproven_ms) VALUES (?1, 0)"));
  for (const roster::KnownPeer& known : record.peers) {
    AURORA_RETURN_IF_ERROR(s.BindText(1, known.node.uid).Run());
  }
  return absl::OkStatus();
}

absl::Status ElectionDb::InsertMembersKey(const joining::MembersKey& key) {
  const std::string_view secret = options_.encryption_key.current.Reveal();
  std::string bytes(key.key.Reveal());
  if (!secret.empty()) {
    AURORA_ASSIGN_OR_RETURN(std::string sealed, crypto::Seal(secret, bytes, MembersKeyContext(key.id)));
    crypto::Wipe(bytes);
    bytes = std::move(sealed);
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db_.Prepare("INSERT INTO join_token (id, key, sealed, created_ms, expires_ms, uses_max, "
                                      "revoked) VALUES (?1, ?2, ?3, ?4, 0, 0, ?5)"));
  s.BindText(1, key.id).BindBlob(2, bytes).Bind(3, secret.empty() ? 0 : 1).Bind(4, key.created_ms);
  const absl::Status status = s.Bind(5, key.revoked ? 1 : 0).Run();
  crypto::Wipe(bytes);
  return status;
}

absl::Status ElectionDb::SetMembersKeys(const std::vector<joining::MembersKey>& keys) {
  return Write([&]() -> absl::Status {
    AURORA_RETURN_IF_ERROR(db_.Execute("DELETE FROM join_token; DELETE FROM join_token_use"));
    for (const joining::MembersKey& key : keys) {
      AURORA_RETURN_IF_ERROR(InsertMembersKey(key));
    }
    return absl::OkStatus();
  });
}

// Skips the join tokens that releases up to 0.6.0 have stored in the same table, which have a number of uses.
// `reseal`: a key is in clear text or uses the previous encryption key although there is a current one.
absl::StatusOr<std::vector<joining::MembersKey>> ElectionDb::LoadMembersKeys(bool* reseal) {
  const std::string_view current = options_.encryption_key.current.Reveal();
  std::vector<joining::MembersKey> keys;
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement s,
      db_.Prepare("SELECT id, key, sealed, created_ms, revoked FROM join_token WHERE uses_max = 0 ORDER BY id"));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool row, s.Step());
    if (!row) {
      return keys;
    }
    joining::MembersKey key;
    key.id = s.Text(0);
    key.created_ms = s.Int64(3);
    key.revoked = s.Int64(4) != 0;
    const bool sealed = s.Int64(2) != 0;
    if (sealed) {
      absl::StatusOr<crypto::Secret> opened =
          crypto::Open(options_.encryption_key, s.Blob(1), MembersKeyContext(key.id));
      if (!opened.ok()) {
        continue;  // another member still has it
      }
      key.key = *std::move(opened);
    } else {
      key.key = crypto::Secret(s.Blob(1));
    }
    *reseal = *reseal || (!current.empty() && (!sealed || crypto::SealedWithOther(current, s.Blob(1))));
    keys.push_back(std::move(key));
  }
}

}  // namespace aurora::identity
