// What plans and rehearsals share: they collect the grouped requests of all nodes for this node's data plane.
// The bucket supplies those of former nodes.
// Thread: any; a callback runs on that of the last response. Errors: a node that fails is listed as unknown.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "aurora/v1/replay.pb.h"
#include "controlplane/admin/handlers/deps.h"
#include "controlplane/admin/usage/worker.h"

namespace aurora::admin {

struct NodeTraffic {
  std::vector<std::string> parts;  // an encoded RecentTraffic for each node
  std::vector<std::string> unknown;
};

void ReadOwnTraffic(const Deps& deps, traffic::Worker& reader, const v1::RecentTrafficRequest& query,
                    Reply<v1::RecentTraffic> reply);
void CollectTraffic(const Deps& deps, traffic::Worker& reader, v1::RecentTrafficRequest query,
                    std::function<void(const NodeTraffic&)> done);

// Has requests grouped by whether they fit each target too. It blocks. If the data plane does not respond, a group's
// average size has to decide.
void AddContextWindows(const Deps& deps, const v1::ContextWindowsRequest& request, v1::RecentTrafficRequest& query);

}  // namespace aurora::admin
