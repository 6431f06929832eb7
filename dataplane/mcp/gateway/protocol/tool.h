// Tool: the definition of a tool, as a server lists it. Thread: a value.
// Always: the hash covers every member except `_meta`, and does not depend on their order, on escapes or on spaces.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/mcp/gateway/protocol/message.h"

namespace aurora::mcp {

struct Tool {
  // An argument that a modern client repeats in the header Mcp-Param-NAME (`x-mcp-header`).
  struct HeaderParam {
    std::vector<std::string> path;
    std::string name;
  };

  std::string name;
  std::string sha256;  // 64 hex digits; "": the server lists two tools of this name
  std::string description;
  std::string members;         // JSON members, without `name` and `modern_members`
  std::string modern_members;  // those that a legacy client would reject
  std::vector<HeaderParam> header_params;
};

// Empty: it has no name, or one that two parsers could read differently.
std::optional<Tool> ReadTool(Json definition);
// Appends the definition under another name.
void AppendTool(const Tool& tool, std::string_view name, bool modern, std::string& out);
// Appends the Mcp-Param header lines of a call.
void AppendParamHeaders(const Tool& tool, Json arguments, std::string& out);

}  // namespace aurora::mcp
