// Omits the optional members of a request that are null. OpenAI takes them for absent, and some other servers reject
// them. Source: docs/reference/capabilities.md#members-that-are-null. Thread: pure. Bounds: linear in the body.
// Always: a null that is the client's own data stays, such as one in a schema or in the input of a tool.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "shared/provider/protocol.h"

namespace aurora::dialect {

// A quick search of a body, or of llm::RequestScan::abridged. False: OmitNulls would change nothing.
bool MayHaveNulls(provider::Protocol protocol, std::string_view body);

// Returns the first few different names of the members that OmitNulls would remove.
std::vector<std::string> NamesOfNulls(std::string_view body);

void OmitNulls(std::string& body);

}  // namespace aurora::dialect
