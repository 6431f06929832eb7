// UsageCollector: reads the usage blocks of nodes into a backup, through the feed that hubs poll.
// Source: docs/protocols/usage.md#copying. Thread: the backup thread. Bounds: all headers and one block are in memory.
// Errors: the node's; what it has sent until then stays. Always: the blocks in the backup do not overlap.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "controlplane/admin/backup/nodes.h"
#include "controlplane/admin/usage/blocks.h"
#include "controlplane/policy/backup/records.h"

namespace aurora::backup {

class UsageCollector {
 public:
  UsageCollector(Nodes& nodes, RecordWriter& out) : nodes_(nodes), out_(out) {}

  absl::Status Fetch(const std::string& node_id);
  int64_t requests() const { return requests_; }

 private:
  // True: nothing more is needed of the block.
  bool Take(const v1::UsageBlockOffer& offer);
  std::vector<traffic::Block> MayOverlap(const traffic::Block& block);

  Nodes& nodes_;
  RecordWriter& out_;
  // By day and source. The id of a block is that of its record.
  std::map<int64_t, std::map<std::string, std::vector<traffic::Block>>> held_;
  v1::UsageBlockOffer partial_;
  int64_t requests_ = 0;
};

}  // namespace aurora::backup
