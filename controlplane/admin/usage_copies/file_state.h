// The state of usage_sums.db, for the status of a node. Thread: a value.
#pragma once

#include <string>

namespace aurora::admin {

// What is wrong with usage_sums.db.
struct UsageFileState {
  std::string error;  // why new usage is not summed; "": it is
  bool lost = false;  // it was deleted within the last hour, and no other node had copies
};

}  // namespace aurora::admin
