// What an erasure leaves of a usage row: the amounts from which totals, budgets and new prices are computed.
// Source: docs/internals/erasure.md#erased-rows. Thread: pure functions.
// Always: an erased row adds the same to the usage totals as before, also after a repricing.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "shared/schema/usage_fields.h"

namespace aurora::erasure {

// The request id of an erased row begins with it. A client's request id cannot contain parentheses.
inline constexpr std::string_view kErasedMark = "(erased)";

inline bool IsErased(const schema::UsageRow& row) {
  return row.request_id.starts_with(kErasedMark);
}

// The result points into the texts of `row`, and into `request_id`, which it fills.
schema::UsageRow Erased(const schema::UsageRow& row, std::string& request_id);

// Returns the id of an exported record that these values identify.
std::string RecordId(int64_t number, std::initializer_list<std::string_view> texts);
// An erased row keeps this id, so that its record replaces the earlier one and no request counts twice.
std::string RecordId(const schema::UsageRow& row);

}  // namespace aurora::erasure
