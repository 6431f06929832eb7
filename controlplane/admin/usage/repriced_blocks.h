// Gives the usage totals the new costs of rows that were repriced in the bucket. The bucket may lack a killed node's
// last rows, so the blocks are not counted again, but changed by the difference.
// Source: docs/internals/request-log.md#repricing. Thread: that of the blocks. Errors: those of Blocks.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "absl/status/status.h"

namespace aurora::traffic {

class Blocks;

// The same rows twice, as in shared/schema/usage_batch.h.
struct RepricedBatch {
  std::string before;
  std::string after;
};

// Rows that no block has are ignored.
absl::Status RepriceBlocks(Blocks& blocks, std::span<const RepricedBatch> changes, int64_t now_ms);

}  // namespace aurora::traffic
