#include "dataplane/mcp/gateway/exchange/bridge.h"

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/errors.h"

namespace aurora::mcp {

std::string BridgeCall(const Message& call, std::string_view id, std::string_view tool, bool modern_server) {
  const bool both_modern = modern_server && call.Meta(kMetaVersion);
  std::string params;
  dialect::JsonWriter writer(params);
  llm::AppendJsonString(writer.Object().Name("name").out(), tool);
  for (const Json member : call.payload()) {
    // A task could not be fetched later, because this node does not know which server has it.
    if (member.name() != "name" && member.name() != "_meta" && member.name() != "task") {
      writer.Raw(member.name(), member.raw());
    }
  }
  writer.Object("_meta");
  for (const Json member : call.payload()["_meta"].is_object() ? call.payload()["_meta"] : Json()) {
    if (both_modern || !NameOf(member).starts_with(kMetaPrefix)) {
      writer.Raw(member.name(), member.raw());
    }
  }
  if (modern_server && !both_modern) {
    writer.Text(kMetaVersion, kModernVersion).Raw(kMetaCapabilities, "{}");
  }
  writer.EndObject().EndObject();
  return RequestText(id, kCallTool, params);
}

std::string BridgeResponse(const Message& response, std::string_view id, bool modern_client) {
  const Json payload = response.payload();
  std::string out;
  dialect::JsonWriter writer(out);
  writer.Object().Text("jsonrpc", "2.0").Raw("id", id);
  if (response.is_error()) {
    writer.Raw("error", payload.raw()).EndObject();
    return out;
  }
  const Json type = payload["resultType"];
  if (!modern_client && type && type.text() != "complete") {
    return ToolErrorText(id, "The tool needs further input, which this client's protocol version cannot give.", false);
  }
  writer.Object("result");
  for (const Json member : payload) {
    const bool modern = member.name() == "resultType" || (member.name() == "structuredContent" && !member.is_object());
    if (member && (modern_client || !modern)) {
      writer.Raw(member.name(), member.raw());
    }
  }
  if (modern_client && !type) {
    writer.Text("resultType", "complete");
  }
  writer.EndObject().EndObject();
  return out;
}

bool BelongsToCall(const Message& notification) {
  return notification.method() == "notifications/progress" || notification.method() == "notifications/message";
}

}  // namespace aurora::mcp
