// A random history of a platform that deploys settings files to tasks without disks, rolls deployments back and
// replaces killed tasks, while the bucket has outages. Source: docs/internals/testing.md#the-simulator-of-the-cluster.
#pragma once

#include "tests/sim/cluster/world.h"

namespace aurora::clustersim {

void RunRandomDeployments(World& world);

}  // namespace aurora::clustersim
