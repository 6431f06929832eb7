#include "dataplane/mcp/gateway/protocol/texts.h"

#include <algorithm>
#include <array>

#include "dataplane/translate/ir/json_writer.h"

namespace aurora::mcp {
namespace {

constexpr auto kProtocolMembers = std::to_array<std::string_view>({"_meta",
                                                                   "cacheScope",
                                                                   "capabilities",
                                                                   "clientInfo",
                                                                   "code",
                                                                   "cursor",
                                                                   "isError",
                                                                   "level",
                                                                   "name",
                                                                   "nextCursor",
                                                                   "notifications",
                                                                   "progress",
                                                                   "progressToken",
                                                                   "protocolVersion",
                                                                   "requestId",
                                                                   "requestState",
                                                                   "resultType",
                                                                   "serverInfo",
                                                                   "supportedVersions",
                                                                   "taskId",
                                                                   "total",
                                                                   "ttlMs"});

// Guardrails read everything below this member, also the names.
constexpr std::string_view kFreeMembers = "json";

// Pins protect the definitions of tools, and a changed one would no longer match its pin.
bool IsProtocol(const Message& message, Json member) {
  return std::ranges::find(kProtocolMembers, member.name()) != kProtocolMembers.end() ||
         (member.name() == "tools" && message.is_response() && member.is_array());
}

// Guardrails know content blocks, and leave the media in them alone.
bool IsContent(Json member) {
  return member.is_array() &&
         (member.name() == "content" || member.name() == "contents" || member.name() == "messages");
}

}  // namespace

std::string TextsOf(const Message& message) {
  std::string out;
  dialect::JsonWriter writer(out);
  bool any = false;
  writer.Object();
  for (const Json member : message.payload()) {
    if (IsContent(member)) {
      writer.Raw(member.name(), member.raw());
      any = true;
    }
  }
  writer.Object(kFreeMembers);
  for (const Json member : message.payload()) {
    if (!IsContent(member) && !IsProtocol(message, member)) {
      writer.Raw(member.name(), member.raw());
      any = true;
    }
  }
  writer.EndObject().EndObject();
  return any ? out : std::string();
}

std::string WithTexts(const Message& message, std::string_view texts) {
  dialect::JsonTree tree;
  if (!tree.Parse(texts)) {
    return "";
  }
  std::string payload;
  dialect::JsonWriter writer(payload);
  writer.Object();
  for (const Json member : message.payload()) {
    if (IsProtocol(message, member)) {
      writer.Raw(member.name(), member.raw());
    }
  }
  for (const Json member : tree.root()) {
    if (IsContent(member)) {
      writer.Raw(member.name(), member.raw());
    }
  }
  for (const Json member : tree.root()[kFreeMembers]) {
    writer.Raw(member.name(), member.raw());
  }
  writer.EndObject();
  return WithPayload(message, payload);
}

}  // namespace aurora::mcp
