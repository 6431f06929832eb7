// The allow list: which of the request headers that may leave this node (forwarded.h) a provider gets.
// Source: docs/reference/api.md#forwarded-headers. Thread: pure. Memory: nothing is allocated.
// Always: a hosted provider gets no header that neither this list nor its policy names.
#pragma once

#include <span>
#include <string_view>

#include "dataplane/base/types/types.h"
#include "shared/http/encoder.h"
#include "shared/http/message.h"

namespace aurora::heads {

// Whether every provider gets it. This holds for all that the usual agents and SDKs send, so their requests need no
// further check.
bool IsForEveryProvider(const http::Header& header);

// Requires: ToProvider has passed the header.
bool IsAllowedAt(const model::Provider& provider, std::string_view name);

// In these two, each line ends with CRLF.
void AppendAllowedLines(const model::Provider& provider, std::string_view lines, http::Buffer& out);
// Writes the names of the other lines into `room`, as many as fit. They are in lower case, and separated by commas.
std::string_view OmittedNames(const model::Provider& provider, std::string_view lines, std::span<char> room);

}  // namespace aurora::heads
