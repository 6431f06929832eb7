#include "dataplane/mcp/gateway/protocol/methods.h"

#include <algorithm>
#include <array>

#include "dataplane/mcp/gateway/protocol/message.h"

namespace aurora::mcp {
namespace {

constexpr auto kMethodRules = std::to_array<MethodRule>({
    {"", MethodNeeds::kAnyTool},
    {kCallTool, MethodNeeds::kAnyTool},
    {kListTools, MethodNeeds::kAnyTool},
    {kInitialize, MethodNeeds::kAnyTool},
    {kDiscover, MethodNeeds::kAnyTool},
    {kListen, MethodNeeds::kAnyTool},
    {kCancelled, MethodNeeds::kAnyTool},
    {"ping", MethodNeeds::kAnyTool},
    {"logging/setLevel", MethodNeeds::kAnyTool},
    {"notifications/initialized", MethodNeeds::kAnyTool},
    {"notifications/progress", MethodNeeds::kAnyTool},
    {"notifications/roots/list_changed", MethodNeeds::kAnyTool},
    {"notifications/tasks/status", MethodNeeds::kAnyTool},
    {"tasks/get", MethodNeeds::kOwnTask},
    {"tasks/result", MethodNeeds::kOwnTask},
    {"tasks/update", MethodNeeds::kOwnTask},
    {"tasks/cancel", MethodNeeds::kOwnTask},
    {"resources/list", MethodNeeds::kWholeServer, "resources"},
    {"resources/templates/list", MethodNeeds::kWholeServer, "resourceTemplates"},
    {"prompts/list", MethodNeeds::kWholeServer, "prompts"},
    {"resources/read", MethodNeeds::kWholeServer},
    {"resources/subscribe", MethodNeeds::kWholeServer},
    {"resources/unsubscribe", MethodNeeds::kWholeServer},
    {"prompts/get", MethodNeeds::kWholeServer},
    {"completion/complete", MethodNeeds::kWholeServer},
    // It lists the tasks of all callers, and no node stores whose they are.
    {kListTasks, MethodNeeds::kGrantByName},
});

}  // namespace

MethodRule RuleOfMethod(std::string_view method) {
  const auto* const found = std::ranges::find(kMethodRules, method, &MethodRule::method);
  return found == kMethodRules.end() ? MethodRule{method, MethodNeeds::kGrantByName} : *found;
}

}  // namespace aurora::mcp
