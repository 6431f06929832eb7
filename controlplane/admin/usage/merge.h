// Joins what several nodes say about the traffic that each of them served.
// Thread: pure. Always: the order of the nodes does not matter.
#pragma once

#include <cstddef>

#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/usage/ranking.h"

namespace aurora::traffic {

// Merges a page of another node's log into this page of `size` entries.
void Merge(v1::ListUsageResponse part, size_t size, Ranking ranking, v1::ListUsageResponse* all);

}  // namespace aurora::traffic
