// Whether another program's parser finds the same members in a JSON object as this gateway's. Parsers differ in which
// of two equal names they take, and some ignore case. Thread: pure.
#pragma once

#include "dataplane/translate/ir/json.h"

namespace aurora::dialect {

inline constexpr size_t kUnambiguousMembersMax = 96;

// True: the names are printable ASCII without escapes, and differ in more than their case.
bool HasUnambiguousMembers(Json object);

}  // namespace aurora::dialect
