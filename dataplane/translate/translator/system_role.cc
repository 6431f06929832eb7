#include "dataplane/translate/translator/system_role.h"

#include <algorithm>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/scan/scan.h"

namespace aurora::dialect {
namespace {

std::string_view WithoutLastBlanks(std::string_view text) {
  return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

// Adds the tools that the message makes visible. False: it has more than those and text.
bool ReadAddedTools(Json message, std::vector<std::string_view>& names) {
  for (const Json block : message["content"]) {
    const std::string_view type = block["type"].text();
    if (type == "tool_addition" && block["tool"]["type"].text() == "tool_reference") {
      names.push_back(block["tool"]["name"].text());
    } else if (type != "text") {
      return false;
    }
  }
  return true;
}

void WriteAsUser(Json message, JsonWriter& writer) {
  const Json content = message["content"];
  const std::string label = R"([System message]\n)";
  std::string blocks;
  JsonWriter list(blocks);
  if (!content.text().empty()) {
    list.Object().Text("type", "text").Text("text", label + std::string(content.text())).EndObject();
  }
  for (const Json block : content) {
    if (const std::string_view text = block["text"].text(); !text.empty()) {
      list.Object().Text("type", "text").Text("text", label + std::string(text));
      list.Members(block, {"cache_control"}).EndObject();
    }
  }

  if (!blocks.empty()) {
    writer.Object().Text("role", "user").Array("content").Raw(blocks).EndArray().EndObject();
  }
}

void WriteWithoutSystemRole(Json messages, JsonWriter& writer, Losses& losses) {
  size_t later_of_user = 0;
  for (const Json message : messages) {
    later_of_user += message["role"].text() == "user" ? 1U : 0U;
  }

  writer.Array("messages");
  for (const Json message : messages) {
    const std::string_view role = message["role"].text();
    later_of_user -= role == "user" ? 1U : 0U;
    if (role != "system") {
      writer.Raw(message.raw());
      continue;
    }

    losses.Drop("messages.role");
    if (message["output_config"]) {
      losses.Drop("messages.output_config");
    }
    const bool cleared = later_of_user > 0 && message["clear_at"].text() == "next_user_message";
    if (!cleared) {
      WriteAsUser(message, writer);
    }
  }
  writer.EndArray();
}

// A deferred tool that a system message has added is visible from the start instead.
void WriteAddedTools(Json tools, const std::vector<std::string_view>& sorted_names, JsonWriter& writer) {
  writer.Array("tools");
  for (const Json tool : tools) {
    if (!tool.is_object() || !std::ranges::binary_search(sorted_names, tool["name"].text())) {
      writer.Raw(tool.raw());
      continue;
    }
    writer.Object();
    for (const Json member : tool) {
      if (member.name() != "defer_loading") {
        writer.Raw(member.name(), member.raw());
      }
    }
    writer.EndObject();
  }
  writer.EndArray();
}

}  // namespace

bool HasMemberWith(std::string_view json, std::string_view name, std::string_view value) {
  for (size_t at = scan::Find(json, value); at != scan::kNone; at = scan::Find(json, value, at + 1)) {
    const std::string_view before = WithoutLastBlanks(json.substr(0, at));
    if (before.ends_with(':') && WithoutLastBlanks(before.substr(0, before.size() - 1)).ends_with(name)) {
      return true;
    }
  }
  return false;
}

void RewriteSystemRole(std::string& body, Losses& losses) {
  JsonTree tree;
  if (!MayHaveSystemRole(body) || !tree.Parse(body) || !tree.root()["messages"].is_array()) {
    return;
  }
  std::vector<std::string_view> added;
  for (const Json message : tree.root()["messages"]) {
    if (message["role"].text() == "system" && !ReadAddedTools(message, added)) {
      return;
    }
  }
  std::ranges::sort(added);

  std::string out;
  JsonWriter writer(out);
  writer.Object();
  for (const Json member : tree.root()) {
    if (member.name() == "messages") {
      WriteWithoutSystemRole(member, writer, losses);
    } else if (member.name() == "tools" && member.is_array()) {
      WriteAddedTools(member, added, writer);
    } else {
      writer.Raw(member.name(), member.raw());
    }
  }
  writer.EndObject();
  body = std::move(out);
}

}  // namespace aurora::dialect
