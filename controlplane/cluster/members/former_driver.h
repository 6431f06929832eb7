// FormerDriver: the driver of roster::FormerMembers. It stores the list, and shares it with the other hubs, which may
// have joined after a node had left. Source: docs/internals/founding.md#former-members.
// Thread: the control loop's; the file is written on the election thread. Errors: a failed write is logged, and a file
// that cannot be read counts as empty. Always: a leaf neither changes nor sends its list.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/cluster/roster/former_members.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/transport/links.h"

namespace aurora::v1 {
class FormerMembers;
class Propagation;
}  // namespace aurora::v1

namespace aurora::cluster {

class FormerDriver {
 public:
  struct Deps {
    const Self& self;
    identity::ElectionThread& election;
    const roster::Roster& roster;
    streams::Links& links;
    const HubRole& role;
  };

  explicit FormerDriver(Deps deps);

  // Call it each second, with the view that includes the leaves.
  void Review(const roster::ClusterView& view);
  void OnLinkUp(const std::string& uid);
  void OnList(const v1::FormerMembers& list);
  // Forgets a node that an operator removes, and returns it.
  std::optional<roster::FormerMember> Take(const std::string& node_id) { return core_.Take(node_id); }
  // Remembers a node that was just removed for its silence, and may still be serving.
  void NoteSilent(roster::FormerMember member);
  // Returns the nodes that have failed or left, and were not removed. A leaf knows of none.
  std::vector<roster::FormerMember> AbsentNodes() const;

  // Adds the former members that the report of a write does not name yet.
  void AddTo(v1::Propagation& propagation);
  const roster::FormerMembers::Entries& entries() const { return core_.entries(); }

 private:
  bool IsActive() const;
  void Merge(const v1::FormerMembers& list);
  v1::FormerMembers Encode() const;
  void SendTo(const std::string& uid);

  const Deps deps_;
  const std::string path_;
  roster::FormerMembers core_;
  roster::FormerMembers::Entries stored_;
};

}  // namespace aurora::cluster
