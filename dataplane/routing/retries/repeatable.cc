#include "dataplane/routing/retries/repeatable.h"

#include <algorithm>

#include "dataplane/base/json/json.h"

namespace aurora::exchange {

namespace {

bool RunsAtClient(dialect::Json tool) {
  const std::string_view type = tool["type"].text();
  const dialect::Json functions =
      tool["functionDeclarations"] ? tool["functionDeclarations"] : tool["function_declarations"];
  return type == "function" || type == "custom" || tool["toolSpec"] || tool["cachePoint"] ||
         (type.empty() && tool["input_schema"]) || (functions && tool.values() == functions.values() + 1);
}

}  // namespace

bool IsRepeatable(std::string_view body) {
  constexpr std::string_view kStateful[] = {
      "previous_response_id", "conversation", "background",        "store", "container",
      "cachedContent",        "mcp_servers",  "web_search_options"};
  dialect::JsonTree tree;
  if (!tree.Parse(body)) {
    return false;
  }
  const dialect::Json root = tree.root();
  for (const dialect::Json tool : root["tools"] ? root["tools"] : root["toolConfig"]["tools"]) {
    if (!RunsAtClient(tool)) {
      return false;
    }
  }
  return std::ranges::none_of(kStateful,
                              [root](std::string_view name) { return root[name] && !root[name].is_false(); });
}

}  // namespace aurora::exchange
