// JoinAuth: who may join: the secrets by which nodes know each other, the judgement of a peer's proof, and the join
// tokens. Source: docs/protocols/joining.md.
// Thread: the control loop's. Errors: those of ClusterApi. Always: the key of a token is sent only encrypted with the
// stream's session key.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/join_auth/tokens.h"
#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/role.h"

namespace aurora::cluster {

class JoinAuth {
 public:
  JoinAuth(NodeContext& node, const HubRole& role)
      : node_(node), role_(role), tokens_(std::move(node.deps.stored.join_tokens)) {}

  void OpenJoining();
  streams::JoinSecrets Secrets() const;
  // The peer's Hello with what it has proved.
  roster::PeerHello HelloOf(const v1::Hello& hello, const joining::Introduction& introduction) const;
  void OnJoined(const streams::PeerState& peer);
  std::function<absl::Status(identity::ElectionDb&)> TokensWrite() const;
  void OnToken(const streams::PeerState& from, const v1::JoinToken& told);
  void KeepMembersKey(int uptime_s);
  absl::StatusOr<v1::CreateJoinTokenResponse> Create(const std::string& actor,
                                                     const v1::CreateJoinTokenRequest& request);
  absl::StatusOr<v1::ListJoinTokensResponse> ListTokens();
  absl::StatusOr<v1::RevokeJoinTokenResponse> Revoke(const std::string& actor, const std::string& id);
  std::vector<std::string> JoinWarnings() const;

 private:
  // True if a new node has to prove that it shares a secret with this one.
  bool Guarded() const;
  std::string WhyUnproven(const v1::Hello& hello, const joining::Introduction& introduction) const;
  void SendToken(const streams::PeerState& peer, const joining::Token& token);
  // Stores the tokens and sends this one to every member.
  void TellToken(const std::string& id);
  void MakeMembersKey();

  NodeContext& node_;
  const HubRole& role_;
  std::vector<joining::JoinKey> configured_keys_;  // by which nodes may prove that they belong together
  std::string own_token_;                          // id of this node's join token; empty: it has none
  joining::TokenBook tokens_;
};

}  // namespace aurora::cluster
