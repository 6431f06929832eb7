// Finds and adds members of a JSON object without parsing it into a tree.
// Thread: pure. Bounds: linear in the text, times the members of the defaults. Names are compared as they are written.
// Errors: none; reading stops where the text is malformed or ends.
#pragma once

#include <string>
#include <string_view>

namespace aurora::llm {

// The text of the first member with this name; "": there is none. `name` may be a path: "reasoning.effort".
std::string_view FindMember(std::string_view object, std::string_view name);

// `object` with those members of `defaults` that it lacks or that are null in it. Objects in both are merged.
// Requires: `defaults` is a valid JSON object.
std::string MergeDefaults(std::string_view object, std::string_view defaults);

// Whether a letter or an underscore may be written as an escape, so that a search for a name would miss it.
bool HasEscapedLetter(std::string_view json);

}  // namespace aurora::llm
