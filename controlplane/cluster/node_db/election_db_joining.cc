// ElectionDb, joining: which members have proved that they belong here, and the join tokens.
#include <string>
#include <utility>

#include "controlplane/cluster/node_db/election_db.h"
#include "shared/base/status.h"
#include "shared/crypto/seal.h"

namespace aurora::identity {
namespace {

// Binds an encrypted key to its token, so that rows cannot be exchanged.
std::string TokenContext(std::string_view id) {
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

absl::Status ElectionDb::InsertToken(const joining::Token& token) {
  const std::string_view secret = options_.encryption_key.current.Reveal();
  std::string bytes(token.key.Reveal());
  if (!secret.empty()) {
    AURORA_ASSIGN_OR_RETURN(std::string sealed, crypto::Seal(secret, bytes, TokenContext(token.id)));
    crypto::Wipe(bytes);
    bytes = std::move(sealed);
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db_.Prepare("INSERT INTO join_token (id, key, sealed, created_ms, expires_ms, uses_max, "
                                      "revoked) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)"));
  s.BindText(1, token.id).BindBlob(2, bytes).Bind(3, secret.empty() ? 0 : 1).Bind(4, token.created_ms);
  const absl::Status status =
      s.Bind(5, token.expires_ms).Bind(6, static_cast<int64_t>(token.uses_max)).Bind(7, token.revoked ? 1 : 0).Run();
  crypto::Wipe(bytes);
  AURORA_RETURN_IF_ERROR(status);
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement used,
      db_.Prepare("INSERT INTO join_token_use (token_id, node_uid, node_id, at_ms) VALUES (?1, ?2, ?3, ?4)"));
  for (const joining::TokenUse& use : token.uses) {
    used.BindText(1, token.id).BindText(2, use.uid).BindText(3, use.node_id);
    AURORA_RETURN_IF_ERROR(used.Bind(4, use.at_ms).Run());
  }
  return absl::OkStatus();
}

absl::Status ElectionDb::SetJoinTokens(const std::vector<joining::Token>& tokens) {
  return Write([&]() -> absl::Status {
    AURORA_RETURN_IF_ERROR(db_.Execute("DELETE FROM join_token; DELETE FROM join_token_use"));
    for (const joining::Token& token : tokens) {
      AURORA_RETURN_IF_ERROR(InsertToken(token));
    }
    return absl::OkStatus();
  });
}

absl::Status ElectionDb::LoadUses(joining::Token& token) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db_.Prepare("SELECT node_uid, node_id, at_ms FROM join_token_use WHERE token_id = ?1 "
                                      "ORDER BY at_ms, node_uid"));
  s.BindText(1, token.id);
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool row, s.Step());
    if (!row) {
      return absl::OkStatus();
    }
    token.uses.push_back({std::string(s.Text(0)), std::string(s.Text(1)), s.Int64(2)});
  }
}

// `reseal`: a key is in clear text or uses the previous encryption key although there is a current one.
absl::StatusOr<std::vector<joining::Token>> ElectionDb::LoadTokens(bool* reseal) {
  const std::string_view current = options_.encryption_key.current.Reveal();
  std::vector<joining::Token> tokens;
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement s,
      db_.Prepare("SELECT id, key, sealed, created_ms, expires_ms, uses_max, revoked FROM join_token ORDER BY id"));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool row, s.Step());
    if (!row) {
      break;
    }
    joining::Token token;
    token.id = s.Text(0);
    token.created_ms = s.Int64(3);
    token.expires_ms = s.Int64(4);
    token.uses_max = static_cast<uint32_t>(s.Int64(5));
    token.revoked = s.Int64(6) != 0;
    const bool sealed = s.Int64(2) != 0;
    if (sealed) {
      absl::StatusOr<crypto::Secret> key = crypto::Open(options_.encryption_key, s.Blob(1), TokenContext(token.id));
      if (!key.ok()) {
        continue;  // another member still has it
      }
      token.key = *std::move(key);
    } else {
      token.key = crypto::Secret(s.Blob(1));
    }
    *reseal = *reseal || (!current.empty() && (!sealed || crypto::SealedWithOther(current, s.Blob(1))));
    tokens.push_back(std::move(token));
  }
  for (joining::Token& token : tokens) {
    AURORA_RETURN_IF_ERROR(LoadUses(token));
  }
  return tokens;
}

}  // namespace aurora::identity
