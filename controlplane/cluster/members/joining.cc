#include "controlplane/cluster/members/joining.h"

#include <algorithm>
#include <string>
#include <utility>

#include "aurora/v1/admin.pb.h"
#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/members/frames.h"
#include "controlplane/cluster/members/peers.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "shared/config/exposure.h"
#include "shared/config/retired.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/crypto/seal.h"
#include "shared/log/log.h"

namespace aurora::cluster {
namespace {

constexpr int kMembersKeyAfterSeconds = 10;
constexpr size_t kMembersKeyIdBytes = 4;
constexpr std::string_view kSecretSettings = "AURORA_MASTER_KEY, AURORA_ENCRYPTION_KEY or CLUSTER_GOSSIP_KEYS";

crypto::Secret RandomSecret(size_t bytes) {
  std::string text = crypto::RandomBytes(bytes);
  return crypto::Secret::Take(text);
}

// Nodes of 0.6.0 expect this text.
std::string MembersKeyAad(std::string_view id) {
  return "join token " + std::string(id);
}

v1::MembersKeyInfo InfoOf(const joining::MembersKey& key) {
  v1::MembersKeyInfo info;
  info.set_id(key.id);
  info.set_state(key.revoked ? "revoked" : "valid");
  info.mutable_created_at()->set_seconds(key.created_ms / 1000);
  return info;
}

}  // namespace

JoinAuth::JoinAuth(Deps deps, std::vector<joining::MembersKey> stored)
    : deps_(deps), joins_by_secret_(config::JoinsBySecret(deps.self.config)), members_keys_(std::move(stored)) {
  const config::Config& config = deps_.self.config;
  for (const auto& [name, secret] : {std::pair("AURORA_ENCRYPTION_KEY", &config.storage.encryption_key),
                                     {"AURORA_ENCRYPTION_KEY_PREVIOUS", &config.storage.encryption_key_previous}}) {
    if (!secret->empty()) {
      configured_keys_.push_back({name, joining::DeriveKey("encryption key", *secret)});
    }
  }
  if (const crypto::Secret& master = config.admin.master_key; !master.empty()) {
    const bool others = !configured_keys_.empty() || !deps_.self.settings.gossip_keys.empty();
    joining::JoinKey key{"AURORA_MASTER_KEY", joining::DeriveFromPassword(master)};
    key.guessable = !config::WhyMasterKeyIsWeak(config).empty();
    key.shy = others && key.guessable;
    configured_keys_.push_back(std::move(key));
  }
  for (const std::string& warning : JoinWarnings()) {
    log::Warn(warning);
  }
}

bool JoinAuth::Guarded() const {
  // A join token of 0.6.0 proves nothing any more. But a node that has no other secret must not become open by that.
  return !configured_keys_.empty() || !deps_.ring.keyring().empty() || members_keys_.HasValidKey() ||
         config::SetsRetired(deps_.self.config, "cluster.join_token");
}

std::string JoinAuth::WhyClosed() const {
  const config::Config& config = deps_.self.config;
  if (!joins_by_secret_ || deps_.self.settings.admit_unproven) {
    return "";
  }
  const bool is_weak = !config::WhyMasterKeyIsWeak(config).empty();
  if (Guarded() && !is_weak) {
    return "";
  }
  return deps_.self.node_id + " admits no new nodes, because " +
         (is_weak ? "its master key is easy to guess: " : "it has no secret: ") + std::string(config::kMasterKeyAdvice);
}

// A key that is easy to guess comes last, so that a member is known by a better one.
streams::JoinSecrets JoinAuth::Secrets() const {
  streams::JoinSecrets out;
  out.keys = members_keys_.ValidKeys();
  out.keys.insert(out.keys.end(), configured_keys_.begin(), configured_keys_.end());
  for (const crypto::Secret& key : deps_.ring.Keys()) {
    out.keys.push_back({"CLUSTER_GOSSIP_KEYS", joining::DeriveKey("gossip key", key)});
  }
  if (joins_by_secret_) {
    std::ranges::stable_partition(out.keys, [](const joining::JoinKey& key) { return !key.guessable; });
  }
  return out;
}

// A certificate of the cluster's CA proves as much as a secret.
roster::PeerHello JoinAuth::HelloOf(const v1::Hello& hello, const joining::Introduction& introduction) const {
  roster::PeerHello out = FromProto(hello);
  out.proven = deps_.self.settings.tls.enabled() || introduction.proven;
  if (!out.proven && Guarded() && !deps_.self.settings.admit_unproven) {
    out.unproven = WhyUnproven(hello);
  }
  out.closed = WhyClosed();
  out.may_have_guessed = introduction.guessable && members_keys_.HasValidKey();
  return out;
}

std::string JoinAuth::WhyUnproven(const v1::Hello& hello) const {
  const std::string& self = deps_.self.node_id;
  std::string why = hello.node_id() + " shares no secret with " + self + ": set the same " +
                    std::string(kSecretSettings) + " on both";

  // A cluster may be getting its first secret node by node.
  if (!hello.cluster_id().empty() && hello.cluster_id() == deps_.roster.cluster_id()) {
    why += ", and until then cluster.admit_unproven on " + self;
  }
  return why;
}

// ---- the members' key

void JoinAuth::OnJoined(const streams::PeerState& peer) {
  for (const auto& [id, key] : members_keys_.all()) {
    SendMembersKey(peer, key);
  }
}

// A peer that has sent no challenge has no session key.
void JoinAuth::SendMembersKey(const streams::PeerState& peer, const joining::MembersKey& key) {
  const crypto::Secret& session = peer.introduction.session;
  if (session.empty() || !peer.up) {
    return;
  }
  const auto sealed = crypto::Seal(session.Reveal(), key.key.Reveal(), MembersKeyAad(key.id));
  if (!sealed.ok()) {
    return;
  }

  v1::ControlFrame frame;
  v1::MembersKey& out = *frame.mutable_members_key();
  out.set_id(key.id);
  out.set_sealed_key(*sealed);
  out.set_created_unix_ms(key.created_ms);
  out.set_revoked(key.revoked);
  (void)deps_.links.Send(std::string(peer.uid), frame);
}

identity::ElectionThread::Work JoinAuth::MembersKeysWrite() const {
  std::vector<joining::MembersKey> all;
  all.reserve(members_keys_.all().size());
  for (const auto& [id, key] : members_keys_.all()) {
    all.push_back(key);
  }
  return [all = std::move(all)](identity::ElectionDb& db) { return db.SetMembersKeys(all); };
}

void JoinAuth::TellMembersKey(const std::string& id) {
  deps_.election.Submit(MembersKeysWrite());
  const joining::MembersKey* key = members_keys_.Find(id);
  for (const streams::PeerState* peer : deps_.links.Peers()) {
    if (key != nullptr) {
      SendMembersKey(*peer, *key);
    }
  }
}

void JoinAuth::OnMembersKey(const streams::PeerState& from, const v1::MembersKey& told) {
  if (told.token_uses_max() != 0) {
    return;
  }
  auto secret = crypto::Open(from.introduction.session.Reveal(), told.sealed_key(), MembersKeyAad(told.id()));
  if (!secret.ok()) {
    log::Warn("ignored an invalid members' key", {{"peer", from.node_id}, {"id", told.id()}});
    return;
  }

  const joining::MembersKey key{
      .id = told.id(), .key = *std::move(secret), .created_ms = told.created_unix_ms(), .revoked = told.revoked()};
  if (members_keys_.Merge(key)) {
    TellMembersKey(key.id);  // a member that knows it already does not pass it on, so the relaying ends
  }
}

void JoinAuth::MakeMembersKey() {
  joining::MembersKey key;
  key.id = crypto::HexLower(crypto::RandomBytes(kMembersKeyIdBytes));
  key.key = RandomSecret(crypto::kSealKeyBytes);
  key.created_ms = WallMs();
  if (members_keys_.Merge(key)) {
    TellMembersKey(key.id);
    log::Info("created the cluster membership key", {{"id", key.id}});
  }
}

// With this key, members know each other after their other secrets have changed. Of the members that are connected, the
// one with the lowest node id makes it.
void JoinAuth::KeepMembersKey(int uptime_s) {
  if (uptime_s < kMembersKeyAfterSeconds || deps_.roster.cluster_id().empty() || !Guarded() ||
      members_keys_.HasValidKey() || deps_.role.leaf()) {
    return;
  }
  for (const streams::PeerState* peer : deps_.links.Peers()) {
    if (peer->up && !IsLeafPeer(*peer) && peer->node_id < deps_.self.node_id) {
      return;
    }
  }
  MakeMembersKey();
}

absl::StatusOr<v1::ListMembersKeysResponse> JoinAuth::ListMembersKeys() {
  v1::ListMembersKeysResponse out;
  for (const auto& [id, key] : members_keys_.all()) {
    *out.add_keys() = InfoOf(key);
  }
  return out;
}

absl::StatusOr<v1::RevokeMembersKeyResponse> JoinAuth::Revoke(const std::string& actor, const std::string& id) {
  const joining::MembersKey* key = members_keys_.Find(id);
  if (key != nullptr && !key->revoked) {
    MakeMembersKey();  // before the old one goes, so that members always have one
  }
  AURORA_RETURN_IF_ERROR(members_keys_.Revoke(id));
  TellMembersKey(id);
  deps_.events.Tell(/*warning=*/false, "members_key_revoked", "members' key " + id + " revoked by " + actor);
  v1::RevokeMembersKeyResponse out;
  *out.mutable_key() = InfoOf(*members_keys_.Find(id));
  return out;
}

// ---- status

std::vector<std::string> JoinAuth::JoinWarnings() const {
  std::vector<std::string> warnings;
  if (deps_.self.settings.tls.enabled()) {
    return warnings;
  }
  const std::string port = "port " + std::to_string(deps_.sync_port);
  // The settings warn of a master key that is easy to guess.
  if (const std::string why = WhyClosed(); !Guarded() && !why.empty()) {
    return {why};
  }
  if (!Guarded()) {
    warnings.push_back("any host that reaches " + port + " can join this cluster and read and write its policy: set " +
                       std::string(kSecretSettings) + ", the same on every node");
    return warnings;
  }
  if (deps_.self.settings.admit_unproven) {
    warnings.push_back("cluster.admit_unproven is set, so any host that reaches " + port +
                       " can join this cluster: unset it once the new nodes have joined");
  }
  for (const streams::PeerState* peer : deps_.links.Peers()) {
    if (!peer->up || peer->introduction.proven) {
      continue;
    }
    warnings.push_back(peer->node_id + " shares no secret with " + deps_.self.node_id + ": set the same " +
                       std::string(kSecretSettings) + " on both");
  }
  return warnings;
}

}  // namespace aurora::cluster
