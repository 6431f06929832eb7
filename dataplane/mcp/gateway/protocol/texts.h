// The texts of a message as a document that guardrails read, and the message with their changes.
// Thread: pure. Always: a member that is not known to belong to the protocol is a text, whatever the method.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/mcp/gateway/protocol/message.h"

namespace aurora::mcp {

// "": the message has no texts.
std::string TextsOf(const Message& message);
// `texts`: the result of TextsOf, with changes. "": they have broken its structure.
std::string WithTexts(const Message& message, std::string_view texts);

}  // namespace aurora::mcp
