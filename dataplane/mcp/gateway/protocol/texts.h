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
// What must be the same before and after WithTexts, because a replacement can spell a handle that was not verified or a
// file that was not read.
std::string HandlesAndFilesOf(const Message& message, std::string_view texts);

}  // namespace aurora::mcp
