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
#include "shared/crypto/encoding.h"
#include "shared/crypto/join_token.h"
#include "shared/crypto/random.h"
#include "shared/crypto/seal.h"
#include "shared/log/log.h"

namespace aurora::cluster {
namespace {

constexpr int kMembersKeyAfterSeconds = 10;
constexpr int64_t kTokenValidSeconds = 24LL * 3600;
constexpr int64_t kTokenValidMaxSeconds = 30LL * 24 * 3600;
constexpr size_t kTokenIdChars = 8;
constexpr std::string_view kSecretSettings = "AURORA_MASTER_KEY, AURORA_ENCRYPTION_KEY or CLUSTER_GOSSIP_KEYS";

crypto::Secret RandomSecret(size_t bytes) {
  std::string text = crypto::RandomBytes(bytes);
  return crypto::Secret::Take(text);
}

std::string TokenAad(std::string_view id) {
  return "join token " + std::string(id);
}

v1::JoinTokenInfo InfoOf(const joining::Token& token, int64_t now_ms) {
  v1::JoinTokenInfo info;
  info.set_id(token.id);
  info.set_state(token.members() && !token.revoked
                     ? "members"
                     : std::string(joining::Name(joining::TokenBook::StateOf(token, now_ms))));
  info.mutable_created_at()->set_seconds(token.created_ms / 1000);
  if (token.expires_ms > 0) {
    info.mutable_expires_at()->set_seconds(token.expires_ms / 1000);
  }
  info.set_uses_max(static_cast<int32_t>(token.uses_max));
  for (const joining::TokenUse& use : token.uses) {
    info.add_nodes(use.node_id);
  }
  return info;
}

// What is wrong with a token that its holder has shown.
std::string TokenTrouble(const joining::Token* token, const std::string& self, int64_t now_ms) {
  if (token != nullptr) {
    switch (joining::TokenBook::StateOf(*token, now_ms)) {
      case joining::TokenState::kUsed:
        return "was already used by " + token->uses.front().node_id;
      case joining::TokenState::kExpired:
        return "has expired";
      case joining::TokenState::kRevoked:
        return "was revoked";
      case joining::TokenState::kUsable:
        break;
    }
  }
  return "is not known to " + self;
}

}  // namespace

JoinAuth::JoinAuth(Deps deps, std::vector<joining::Token> stored)
    : deps_(deps), joins_by_secret_(config::JoinsBySecret(deps.self.config)), tokens_(std::move(stored)) {
  const config::Config& config = deps_.self.config;
  for (const auto& [name, secret] : {std::pair("AURORA_ENCRYPTION_KEY", &config.storage.encryption_key),
                                     {"AURORA_ENCRYPTION_KEY_PREVIOUS", &config.storage.encryption_key_previous}}) {
    if (!secret->empty()) {
      configured_keys_.push_back({name, joining::DeriveKey("encryption key", *secret), ""});
    }
  }
  if (const auto token = crypto::ParseJoinToken(deps_.self.settings.join_token.Reveal()); token.has_value()) {
    own_token_ = token->id;
    configured_keys_.push_back({"CLUSTER_JOIN_TOKEN", joining::DeriveKey("join token", token->secret), token->id});
  }
  if (const crypto::Secret& master = config.admin.master_key; !master.empty()) {
    const bool others = !configured_keys_.empty() || !deps_.self.settings.gossip_keys.empty();
    joining::JoinKey key{"AURORA_MASTER_KEY", joining::DeriveFromPassword(master), ""};
    key.guessable = !config::WhyMasterKeyIsWeak(config).empty();
    key.shy = others && key.guessable;
    configured_keys_.push_back(std::move(key));
  }
  for (const std::string& warning : JoinWarnings()) {
    log::Warn(warning);
  }
}

bool JoinAuth::Guarded() const {
  return !configured_keys_.empty() || !deps_.ring.keyring().empty() || tokens_.HasMembersKey();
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

// Join tokens come late: a node that holds another secret as well does not use one up. A key that is easy to guess
// comes last, so that a member is known by a better one.
streams::JoinSecrets JoinAuth::Secrets() const {
  streams::JoinSecrets out;
  out.token_id = own_token_;
  out.keys = tokens_.Keys();
  out.keys.insert(out.keys.end(), configured_keys_.begin(), configured_keys_.end());
  for (const crypto::Secret& key : deps_.ring.Keys()) {
    out.keys.push_back({"CLUSTER_GOSSIP_KEYS", joining::DeriveKey("gossip key", key), ""});
  }
  std::stable_partition(out.keys.begin(), out.keys.end(),
                        [](const joining::JoinKey& key) { return key.token_id.empty(); });
  if (joins_by_secret_) {
    std::ranges::stable_partition(out.keys, [](const joining::JoinKey& key) { return !key.guessable; });
  }
  return out;
}

// A certificate of the cluster's CA proves as much as a secret. A fresh node trusts its own join token; only members
// know whether the token still holds.
roster::PeerHello JoinAuth::HelloOf(const v1::Hello& hello, const joining::Introduction& introduction) const {
  const std::string& token = introduction.token_id;
  const bool fresh = deps_.roster.cluster_id().empty();
  const bool holds =
      token.empty() || (fresh && token == own_token_) || tokens_.Admits(token, hello.node_uid(), WallMs());
  roster::PeerHello out = FromProto(hello);
  out.proven = deps_.self.settings.tls.enabled() || (introduction.proven && holds);
  if (!out.proven && Guarded() && !deps_.self.settings.admit_unproven) {
    out.unproven = WhyUnproven(hello, introduction);
  }
  out.closed = WhyClosed();
  out.may_have_guessed = introduction.guessable && tokens_.HasMembersKey();
  return out;
}

std::string JoinAuth::WhyUnproven(const v1::Hello& hello, const joining::Introduction& introduction) const {
  const std::string& peer = hello.node_id();
  const std::string& self = deps_.self.node_id;
  const std::string create = "`aurora-ctl cluster token create`";
  const std::string& shown = introduction.token_id.empty() ? introduction.claimed_token : introduction.token_id;
  if (!shown.empty() && !(deps_.roster.cluster_id().empty() && shown == own_token_)) {
    return "the join token " + shown.substr(0, kTokenIdChars) + " of " + peer + " " +
           TokenTrouble(tokens_.Find(shown), self, WallMs()) + ": use one that " + create + " prints on a member";
  }
  if (!own_token_.empty() && deps_.roster.cluster_id().empty()) {
    return "the join token " + own_token_ + " of " + self + " is not known to " + peer + ": use one that " + create +
           " prints on a member";
  }
  return peer + " shares no secret with " + self + ": set the same " + std::string(kSecretSettings) +
         " on both, or give the new node a CLUSTER_JOIN_TOKEN from " + create;
}

// ---- tokens

void JoinAuth::OnJoined(const streams::PeerState& peer) {
  for (const auto& [id, token] : tokens_.tokens()) {
    SendToken(peer, token);
  }
  const std::string id = peer.introduction.token_id;
  if (!id.empty() && tokens_.Use(id, {peer.uid, peer.node_id, WallMs()})) {
    TellToken(id);
    deps_.events.Tell(/*warning=*/false, "join_token_used", "node " + peer.node_id + " joins with join token " + id);
  }
}

// A peer that has sent no challenge has no session key.
void JoinAuth::SendToken(const streams::PeerState& peer, const joining::Token& token) {
  const crypto::Secret& session = peer.introduction.session;
  if (session.empty() || !peer.up) {
    return;
  }
  const auto sealed = crypto::Seal(session.Reveal(), token.key.Reveal(), TokenAad(token.id));
  if (!sealed.ok()) {
    return;
  }
  v1::ControlFrame frame;
  v1::JoinToken& out = *frame.mutable_join_token();
  out.set_id(token.id);
  out.set_sealed_key(*sealed);
  out.set_created_unix_ms(token.created_ms);
  out.set_expires_unix_ms(token.expires_ms);
  out.set_uses_max(token.uses_max);
  out.set_revoked(token.revoked);
  for (const joining::TokenUse& use : token.uses) {
    v1::JoinTokenUse* to = out.add_uses();
    to->set_node_uid(use.uid);
    to->set_node_id(use.node_id);
    to->set_unix_ms(use.at_ms);
  }
  (void)deps_.links.Send(std::string(peer.uid), frame);
}

identity::ElectionThread::Work JoinAuth::TokensWrite() const {
  std::vector<joining::Token> all;
  all.reserve(tokens_.tokens().size());
  for (const auto& [other, token] : tokens_.tokens()) {
    all.push_back(token);
  }
  return [all = std::move(all)](identity::ElectionDb& db) { return db.SetJoinTokens(all); };
}

void JoinAuth::TellToken(const std::string& id) {
  deps_.election.Submit(TokensWrite());
  const joining::Token* token = tokens_.Find(id);
  for (const streams::PeerState* peer : deps_.links.Peers()) {
    if (token != nullptr) {
      SendToken(*peer, *token);
    }
  }
}

void JoinAuth::OnToken(const streams::PeerState& from, const v1::JoinToken& told) {
  auto key = crypto::Open(from.introduction.session.Reveal(), told.sealed_key(), TokenAad(told.id()));
  if (!key.ok()) {
    log::Warn("ignored an invalid join token", {{"peer", from.node_id}, {"id", told.id()}});
    return;
  }
  joining::Token token;
  token.id = told.id();
  token.key = *std::move(key);
  token.created_ms = told.created_unix_ms();
  token.expires_ms = told.expires_unix_ms();
  token.uses_max = told.uses_max();
  token.revoked = told.revoked();
  for (const v1::JoinTokenUse& use : told.uses()) {
    token.uses.push_back({use.node_uid(), use.node_id(), use.unix_ms()});
  }
  if (tokens_.Merge(token, WallMs())) {
    TellToken(token.id);  // a member that knows it already does not pass it on, so the relaying ends
  }
}

void JoinAuth::MakeMembersKey() {
  joining::Token token;
  token.id = crypto::HexLower(crypto::RandomBytes(kTokenIdChars / 2));
  token.key = RandomSecret(crypto::kSealKeyBytes);
  token.created_ms = WallMs();
  const std::string id = token.id;
  if (tokens_.Merge(token, WallMs())) {
    TellToken(id);
    log::Info("created the cluster membership key", {{"id", id}});
  }
}

// With this key, members know each other after their other secrets have changed. Of the members that are connected, the
// one with the lowest node id makes it.
void JoinAuth::KeepMembersKey(int uptime_s) {
  if (uptime_s < kMembersKeyAfterSeconds || deps_.roster.cluster_id().empty() || !Guarded() ||
      tokens_.HasMembersKey() || deps_.role.leaf()) {
    return;
  }
  for (const streams::PeerState* peer : deps_.links.Peers()) {
    if (peer->up && !IsLeafPeer(*peer) && peer->node_id < deps_.self.node_id) {
      return;
    }
  }
  MakeMembersKey();
}

absl::StatusOr<v1::CreateJoinTokenResponse> JoinAuth::Create(const std::string& actor,
                                                             const v1::CreateJoinTokenRequest& request) {
  const int64_t seconds = request.valid_seconds() == 0 ? kTokenValidSeconds : request.valid_seconds();
  if (seconds < 1 || seconds > kTokenValidMaxSeconds) {
    return InvalidArgument("valid_seconds: is " + std::to_string(seconds) + ", want 1 to " +
                           std::to_string(kTokenValidMaxSeconds) + " (30 days)");
  }
  const int32_t uses = request.uses() == 0 ? 1 : request.uses();
  if (uses < 1 || uses > static_cast<int32_t>(joining::kUsesMax)) {
    return InvalidArgument("uses: is " + std::to_string(uses) + ", want 1 to " + std::to_string(joining::kUsesMax));
  }
  if (deps_.roster.cluster_id().empty()) {
    return FailedPrecondition("this node has not joined a cluster yet; see `status` for the reason");
  }
  if (const std::string why = WhyClosed(); !why.empty()) {
    return FailedPrecondition(why);
  }
  const crypto::JoinTokenText text = crypto::NewJoinToken(RandomSecret(kTokenIdChars / 2 + crypto::kSealKeyBytes));
  joining::Token token;
  token.id = text.id;
  token.key = joining::DeriveKey("join token", text.secret);
  token.created_ms = WallMs();
  token.expires_ms = token.created_ms + seconds * 1000;
  token.uses_max = static_cast<uint32_t>(uses);
  v1::CreateJoinTokenResponse out;
  *out.mutable_token() = InfoOf(token, WallMs());
  out.mutable_token()->set_token(std::string(crypto::FormatJoinToken(text).Reveal()));
  AURORA_RETURN_IF_ERROR(tokens_.Add(std::move(token), WallMs()));
  TellToken(text.id);
  deps_.events.Tell(/*warning=*/false, "join_token_created", "join token " + text.id + " created by " + actor);
  return out;
}

absl::StatusOr<v1::ListJoinTokensResponse> JoinAuth::ListTokens() {
  v1::ListJoinTokensResponse out;
  for (const auto& [id, token] : tokens_.tokens()) {
    *out.add_tokens() = InfoOf(token, WallMs());
  }
  return out;
}

absl::StatusOr<v1::RevokeJoinTokenResponse> JoinAuth::Revoke(const std::string& actor, const std::string& id) {
  const joining::Token* token = tokens_.Find(id);
  if (token != nullptr && token->members() && !token->revoked) {
    MakeMembersKey();  // before the old one goes, so that members always have one
  }
  AURORA_RETURN_IF_ERROR(tokens_.Revoke(id));
  TellToken(id);
  deps_.events.Tell(/*warning=*/false, "join_token_revoked", "join token " + id + " revoked by " + actor);
  v1::RevokeJoinTokenResponse out;
  *out.mutable_token() = InfoOf(*tokens_.Find(id), WallMs());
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
    // A node that has joined with a token knows its peers by that token, although they are not among its users.
    if (!peer->up || peer->introduction.proven) {
      continue;
    }
    warnings.push_back(peer->node_id + " shares no secret with " + deps_.self.node_id + ": set the same " +
                       std::string(kSecretSettings) + " on both");
  }
  return warnings;
}

}  // namespace aurora::cluster
