#include "controlplane/cluster/stand_in/diagnosis.h"

#include <algorithm>
#include <cstddef>

namespace aurora::standin {
namespace {

std::string AbsenceOf(const Voter& voter) {
  const std::string name = "voter " + voter.node_id + (voter.region.empty() ? "" : " in region " + voter.region);
  switch (voter.presence) {
    case Presence::kDisconnected:
      return name + " is not connected";
    case Presence::kDown:
      return name + " is down or cut off; start it again or repair the network";
    case Presence::kLostDisk:
      return name + " has lost its disk, and its vote with it";
    case Presence::kRemoved:
      return name + " is no longer a member";
    case Presence::kConnected:
      break;
  }
  return "";
}

}  // namespace

std::vector<std::string> ExplainMissingLeader(const std::vector<Voter>& voters) {
  if (voters.empty()) {
    return {"this node is new or has lost its disk, and has met no leader since; `status` on an older member says why"};
  }

  std::vector<std::string> causes;
  for (const Voter& voter : voters) {
    if (voter.presence != Presence::kConnected) {
      causes.push_back(AbsenceOf(voter));
    }
  }

  const auto count = [&voters](Presence presence) { return std::ranges::count(voters, presence, &Voter::presence); };
  const auto could_lead = [](const Voter& voter) { return voter.presence == Presence::kConnected && voter.can_serve; };
  const std::ptrdiff_t quorum = std::ssize(voters) / 2 + 1;
  const std::ptrdiff_t running = count(Presence::kConnected) + count(Presence::kDisconnected);

  if (std::ssize(voters) - count(Presence::kLostDisk) < quorum) {
    causes.emplace_back("too many votes are lost for an election: run `aurora-ctl voters unsafe-recover` on one node");
  } else if (running < quorum) {
    causes.emplace_back(
        "no quorum of voters is reachable; if it is lost permanently: aurora-ctl voters unsafe-recover");
  } else if (count(Presence::kConnected) >= quorum && std::ranges::none_of(voters, could_lead)) {
    causes.emplace_back("no voter can lead: each is a witness, is drained, or has no ready data plane");
  }
  return causes;
}

}  // namespace aurora::standin
