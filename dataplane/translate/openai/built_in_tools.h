// The tools of the Responses API that a client runs and that have item types of their own. Other providers get them as
// functions, named by their type. Source: the types of OpenAI's SDK. Thread: constants.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "dataplane/base/json/json.h"

namespace aurora::dialect {

struct BuiltInTool {
  std::string_view type;
  std::string_view call;       // the type of the item
  std::string_view output;     // the same for its result
  std::string_view arguments;  // the member of the call
};

// The position is Tool::built_in.
inline constexpr std::array<BuiltInTool, 5> kBuiltInTools = {{
    {"function", "function_call", "function_call_output", "arguments"},
    {"tool_search", "tool_search_call", "tool_search_output", "arguments"},
    {"apply_patch", "apply_patch_call", "apply_patch_call_output", "operation"},
    {"shell", "shell_call", "shell_call_output", "action"},
    {"local_shell", "local_shell_call", "local_shell_call_output", "action"},
}};
inline constexpr uint8_t kToolSearch = 1;

// The position of the tool that has this value in a column; 0 = none.
uint8_t FindBuiltIn(std::string_view BuiltInTool::* column, std::string_view value);
// An object with `description` and `parameters`.
Json DefinitionOf(const BuiltInTool& tool);

}  // namespace aurora::dialect
