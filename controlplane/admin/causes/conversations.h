// Finds the turn that each one continues, and whose prompt the provider should therefore have cached.
// Source: docs/internals/spend.md#conversations. Thread: pure. Bounds: n log n for n turns.
#pragma once

#include <vector>

#include "aurora/v1/spend.pb.h"

namespace aurora::causes {

struct Step {
  const v1::Turn* turn = nullptr;
  const v1::Turn* previous = nullptr;  // null: it is the first of its conversation
  bool has_hour_cache = false;         // The last write of the conversation was for one hour.
};

// Returns a step for each turn of a conversation. The turns may be in any order, and must outlive the result.
std::vector<Step> LinkTurns(const google::protobuf::RepeatedPtrField<v1::Turn>& turns);

}  // namespace aurora::causes
