#include "dataplane/websocket/sessions/responses/conversation.h"

#include <algorithm>
#include <array>

#include "dataplane/base/json/json_writer.h"

namespace aurora::websocket {

std::string SettingsOf(dialect::Json event) {
  constexpr auto kOwn = std::to_array<std::string_view>(
      {"type", "event_id", "stream_id", "generate", "stream", "background", "input", "previous_response_id"});
  std::string settings;
  dialect::JsonWriter writer(settings);
  for (const dialect::Json member : event) {
    if (std::ranges::find(kOwn, member.name()) == kOwn.end()) {
      writer.Raw(member.name(), member.raw());
    }
  }
  return settings;
}

std::string WithEncryptedReasoning(std::string_view settings) {
  constexpr std::string_view kEntry = "reasoning.encrypted_content";
  const std::string object = "{" + std::string(settings) + "}";
  dialect::JsonTree tree;
  const bool parsed = tree.Parse(object);
  const dialect::Json include = tree.root()["include"];
  if (!parsed || (include && !include.is_array()) || include.raw().find(kEntry) != std::string_view::npos) {
    return "";
  }
  std::string changed;
  dialect::JsonWriter writer(changed);
  for (const dialect::Json member : tree.root()) {
    if (member.name() != "include") {
      writer.Raw(member.name(), member.raw());
    }
  }
  writer.Array("include");
  for (const dialect::Json entry : include) {
    writer.Raw(entry.raw());
  }
  writer.Text(kEntry).EndArray();
  return changed;
}

void AppendInput(dialect::Json input, std::string& items) {
  dialect::JsonWriter writer(items);
  if (input.is_string()) {
    writer.Object().Text("type", "message").Text("role", "user").Raw("content", input.raw()).EndObject();
  }
  for (const dialect::Json item : input) {
    writer.Raw(item.raw());
  }
}

// Reasoning without its content is only a reference. A message or a call with its id would need that reasoning.
void AppendOutput(dialect::Json item, std::string& items) {
  const std::string_view type = item["type"].text();
  if (!item.is_object() || (type == "reasoning" && !item["encrypted_content"] && item["content"].empty())) {
    return;
  }
  const bool keeps_id = type != "message" && type != "function_call" && type != "custom_tool_call";
  dialect::JsonWriter writer(items);
  writer.Object();
  for (const dialect::Json member : item) {
    if (keeps_id || member.name() != "id") {
      writer.Raw(member.name(), member.raw());
    }
  }
  writer.EndObject();
}

std::string RequestBody(std::string_view settings, const Conversation& conversation) {
  std::string body;
  body.reserve(settings.size() + conversation.items.size() + 128);
  dialect::JsonWriter writer(body);
  writer.Object().Bool("stream", true);
  if (!settings.empty()) {
    writer.Raw(settings);
  }
  if (!conversation.stored_id.empty()) {
    writer.Text("previous_response_id", conversation.stored_id);
  }
  writer.Array("input").out() += conversation.items;
  writer.EndArray().EndObject();
  return body;
}

}  // namespace aurora::websocket
