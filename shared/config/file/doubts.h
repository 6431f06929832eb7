// Values in YAML policy that would mean something else than they seem to.
// Source: docs/reference/policy-files.md#rejected-mistakes. Thread: pure. Errors: none.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "shared/yaml/tree.h"

namespace aurora::config {

// Returns true for a value such as 004711, which is another text once it has been read as a number.
bool LosesDigitsAsNumber(const yaml::Node& node);
// Turns such values into text. A field's own type then decides, so 004711 stays in a name, and is a number in a limit.
void KeepSpellings(yaml::Node& spec);

bool IsRestriction(std::string_view field);

// The API shows an unset field as null, so a document may say that. The short form may not.
enum class SpelledNull : uint8_t { kAllowed, kRejected };

// Removes and returns the fields that restrict something but have no value, as when all entries are commented out.
std::vector<yaml::Node> TakeEmptyRestrictions(yaml::Node& spec, SpelledNull spelled_null);
std::string EmptyRestrictionText(const yaml::Node& field);

}  // namespace aurora::config
