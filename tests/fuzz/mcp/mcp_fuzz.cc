// MCP messages: whatever this node makes of an accepted message is JSON, and names the same method and tool.
#include <cstdint>
#include <string>
#include <vector>

#include "dataplane/mcp/gateway/exchange/bridge.h"
#include "dataplane/mcp/gateway/protocol/handles.h"
#include "dataplane/mcp/gateway/protocol/texts.h"
#include "dataplane/mcp/gateway/protocol/tool.h"
#include "dataplane/proxy/handler/event_reader.h"
#include "shared/base/check.h"

namespace aurora::mcp {
namespace {

bool IsJson(const std::string& text) {
  aurora::dialect::JsonTree tree;
  return tree.Parse(text);
}

void CheckMessage(std::string_view text) {
  Message message;
  if (!message.Parse(text).text.empty()) {
    return;
  }
  Message again;
  if (const std::string texts = TextsOf(message); !texts.empty() && IsJson(texts)) {
    const std::string same = WithTexts(message, texts);
    AURORA_CHECK(again.Parse(same).text.empty() && again.method() == message.method());
    AURORA_CHECK(again.name() == message.name());
  }
  std::vector<Handle> handles = HandlesOf(message);
  for (Handle& handle : handles) {
    handle.replacement = "signed";
  }
  const std::string replaced = WithHandles(message, handles);
  AURORA_CHECK(again.Parse(replaced).text.empty() && HandlesOf(again).size() == handles.size());
  if (const Json id = message.root()["id"]) {
    const std::optional<ToolId> read = ToolId::Read(ToolId::Write(message.name(), id));
    AURORA_CHECK(read.has_value() && read->tool == message.name() && IsJson(WithValue(message, id, read->id)));
    (void)ToolId::Read(TextOf(id));
  }
  for (const bool modern : {false, true}) {
    AURORA_CHECK(IsJson(message.is_response() ? BridgeResponse(message, "1", modern)
                                              : BridgeCall(message, "1", "tool", modern)));
  }
  for (const Json definition : message.payload()["tools"]) {
    if (const std::optional<Tool> tool = ReadTool(definition)) {
      std::string out;
      AppendTool(*tool, "renamed", true, out);
      AURORA_CHECK(IsJson(out));
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  CheckMessage(bytes);
  aurora::exchange::EventReader reader(true);
  reader.Append(bytes);
  for (aurora::exchange::Event event; reader.Next(event);) {
    CheckMessage(event.data);
  }
  return 0;
}

}  // namespace aurora::mcp
