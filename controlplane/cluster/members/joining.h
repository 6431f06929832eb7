// JoinAuth: who may join: the secrets by which nodes know each other, the judgement of a peer's proof, and the
// members' key. Source: docs/internals/joining.md.
// Thread: the control loop's. Errors: those of ClusterApi. Always: the members' key is sent only encrypted with the
// stream's session key.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/join_auth/members_keys.h"
#include "controlplane/cluster/members/events.h"
#include "controlplane/cluster/members/gossip_ring.h"
#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/transport/links.h"

namespace aurora::cluster {

class JoinAuth {
 public:
  struct Deps {
    const Self& self;
    identity::ElectionThread& election;
    Events& events;
    const GossipRing& ring;
    const roster::Roster& roster;
    streams::Links& links;
    const HubRole& role;
    uint16_t sync_port = 0;
  };

  JoinAuth(Deps deps, std::vector<joining::MembersKey> stored);

  streams::JoinSecrets Secrets() const;
  // The peer's Hello with what it has proved.
  roster::PeerHello HelloOf(const v1::Hello& hello, const joining::Introduction& introduction) const;
  void OnJoined(const streams::PeerState& peer);
  std::function<absl::Status(identity::ElectionDb&)> MembersKeysWrite() const;
  void OnMembersKey(const streams::PeerState& from, const v1::MembersKey& told);
  void KeepMembersKey(int uptime_s);
  absl::StatusOr<v1::ListMembersKeysResponse> ListMembersKeys();
  absl::StatusOr<v1::RevokeMembersKeyResponse> Revoke(const std::string& actor, const std::string& id);
  std::vector<std::string> JoinWarnings() const;

 private:
  // True if a new node has to prove that it shares a secret with this one.
  bool Guarded() const;
  // Returns why this node keeps only its present members, or "" if it admits new ones.
  std::string WhyClosed() const;
  std::string WhyUnproven(const v1::Hello& hello) const;
  void SendMembersKey(const streams::PeerState& peer, const joining::MembersKey& key);
  // Stores the keys and sends this one to every member.
  void TellMembersKey(const std::string& id);
  void MakeMembersKey();

  const Deps deps_;
  const bool joins_by_secret_;
  std::vector<joining::JoinKey> configured_keys_;  // by which nodes may prove that they belong together
  joining::MembersKeys members_keys_;
};

}  // namespace aurora::cluster
