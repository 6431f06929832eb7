// Applies a protocol's decisions (decisions.h) and the operator's settings to a request. Readers skip what they do not
// know, so this is what keeps a part from vanishing silently.
// Thread: pure. Bounds: linear in the request. An unknown name is reported once, and only while Losses has room for it.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/json/json.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/request_fields.h"

namespace aurora::dialect {

// Returns the name of a hosted tool that it has dropped without the operator's permission, or "".
std::string ScreenRequest(Json body, const RequestFields& fields, Losses& losses);

// Agents offer hosted tools unasked beside their functions, and work without them. But a request with no other tool is
// made for that one, as are the web searches of Claude Code and Gemini CLI, and the model would invent its results.
void RejectLostTool(std::string_view name, const Request& request, Losses& losses,
                    std::string_view reason = "The provider does not run this tool, and the request has no other.");

// The message for a part that cannot be translated. `reason` is a sentence.
std::string RejectionOf(std::string_view name, std::string_view reason);

// Whether server.allow_unsupported has the name.
bool IsAllowed(std::string_view name, Losses& losses);

// Null, "" and [] say nothing. False and {} may turn something off or on.
inline bool SaysNothing(Json value) {
  return !value || (value.is_string() && value.text().empty()) || (value.is_array() && value.empty());
}

}  // namespace aurora::dialect
