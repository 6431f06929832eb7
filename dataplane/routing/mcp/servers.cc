#include "dataplane/routing/mcp/servers.h"

#include <algorithm>

namespace aurora::mcp {
namespace {

constexpr std::string_view kSeparator = "__";

bool Covers(std::string_view above, std::string_view path) {
  return above == "/" || (path.starts_with(above) && (path.size() == above.size() || path[above.size()] == '/'));
}

// Whether `test` holds for one of the caller's patterns of this server's tools.
template <class Test>
bool AnyPattern(const Caller& caller, const Server& server, Test test) {
  const size_t slash = server.name.size();
  const auto of_key = [&](std::string_view entry) {
    if (entry == "*") {
      return test(entry);
    }
    return entry.size() > slash && entry[slash] == '/' && entry.starts_with(server.name) &&
           test(entry.substr(slash + 1));
  };
  const auto of_path = [&](const Grant& grant) {
    return Covers(grant.user_path, caller.user_path) && std::ranges::any_of(grant.tools, test);
  };
  return std::ranges::any_of(caller.key.tools, of_key) || std::ranges::any_of(server.grants, of_path);
}

// The tool that was renamed to `name`; "": none.
std::string_view RenamedTo(const Server& server, std::string_view name) {
  const auto found = std::ranges::find_if(server.renames, [name](const auto& each) { return each.second == name; });
  return found == server.renames.end() ? std::string_view() : found->first;
}

}  // namespace

std::string Server::MergedName(std::string_view tool) const {
  if (const auto renamed = renames.find(tool); renamed != renames.end()) {
    tool = renamed->second;
  } else if (!RenamedTo(*this, tool).empty()) {
    return "";
  }
  return std::string(name).append(kSeparator).append(tool);
}

bool Server::ReportRejectedToken() const {
  if (token_rejected != nullptr) {
    *token_rejected = true;
    return true;
  }
  if (address.credentials.empty() || address.credentials.front().account == nullptr) {
    return false;
  }
  *address.credentials.front().account->rejected = true;
  return true;
}

const Server* Servers::Find(std::string_view name) const {
  const auto found = std::ranges::lower_bound(list, name, std::less<>(), &Server::name);
  return found != list.end() && found->name == name ? &*found : nullptr;
}

MergedTool Servers::FindMerged(std::string_view merged_name) const {
  const size_t split = merged_name.find(kSeparator);
  const Server* const server = split == std::string_view::npos ? nullptr : Find(merged_name.substr(0, split));
  if (server == nullptr) {
    return {};
  }
  const std::string_view tool = merged_name.substr(split + kSeparator.size());
  if (const std::string_view original = RenamedTo(*server, tool); !original.empty()) {
    return {server, original};
  }
  return server->renames.contains(tool) ? MergedTool() : MergedTool{server, tool};
}

Access AccessTo(const Caller& caller, const Server& server) {
  if (AnyPattern(caller, server, [](std::string_view pattern) { return pattern == "*"; })) {
    return Access::kAll;
  }
  return AnyPattern(caller, server, [](std::string_view) { return true; }) ? Access::kSomeTools : Access::kNone;
}

bool IsGranted(const Caller& caller, const Server& server, std::string_view tool) {
  return AnyPattern(caller, server, [tool](std::string_view pattern) {
    return pattern.ends_with('*') ? tool.starts_with(pattern.substr(0, pattern.size() - 1)) : tool == pattern;
  });
}

bool IsMethodGranted(const Caller& caller, const Server& server, std::string_view method) {
  const std::string entry = "method:" + std::string(method);
  return AnyPattern(caller, server, [&entry](std::string_view pattern) { return pattern == entry; });
}

bool IsApproved(const Server& server, std::string_view tool, std::string_view sha256) {
  if (!server.pinned) {
    return true;
  }
  const auto pin = server.pins.find(tool);
  return pin != server.pins.end() && pin->second == sha256;
}

}  // namespace aurora::mcp
