// The texts of a message as a document that guardrails read, and the message with their changes.
// Thread: pure. Always: a member that is not known to belong to the protocol is a text, whatever the method.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/mcp/gateway/protocol/message.h"

namespace aurora::mcp {

// "": the message has no texts. `asked`: for a server's message, the method of the client's request.
std::string TextsOf(const Message& message, std::string_view asked = "");
// `texts`: the result of TextsOf, with changes. "": they have broken its structure.
std::string WithTexts(const Message& message, std::string_view texts, std::string_view asked = "");
// Stores the result of WithTexts in `json`, and parses that into the message. False: it is invalid, or a replacement
// has spelled a file that was not read.
[[nodiscard]] bool ApplyTexts(Message& message, std::string& json, std::string_view texts, std::string_view asked);
// Also false if the handles have changed, because they were verified before.
[[nodiscard]] bool ApplyClientTexts(Message& message, std::string& json, std::string_view texts);

}  // namespace aurora::mcp
