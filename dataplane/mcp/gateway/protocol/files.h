// The files in base64 that a message holds: blobs of resources, data URIs, and media outside of content blocks.
// Guardrails know none of these forms, so the document of texts gets a list `files` in a form that they decode.
// Thread: pure. Bounds: linear in the document.
// Always: a string below the member `free` only looks like a file, so guardrails also read it as it is.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/mcp/gateway/protocol/message.h"

namespace aurora::mcp {

// False: no part of the value has a file.
bool HasFiles(Json value);
// `document`: a JSON object. It is returned as it is if it has no file or cannot be parsed.
std::string ListFiles(std::string document, std::string_view free);
// `checked`: what guardrails made of ListFiles(document). Returns it with the files in their places; "" if it is not
// JSON, or no longer has these places.
std::string RestoreFiles(std::string_view document, std::string_view checked, std::string_view free);
// Whether every file that `document` lists is also in the list of `checked`.
bool ListsNoNewFile(std::string_view checked, std::string_view document);

}  // namespace aurora::mcp
