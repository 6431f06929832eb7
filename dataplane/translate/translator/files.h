// Puts the bytes of fetched files into requests for providers that take no addresses.
// Thread: pure. Errors: a file that cannot be used, and more than kFilesMax files, are refused with the message that
// names them. Always: an address that is not http or https is left as it is, so the writers refuse it.
#pragma once

#include "dataplane/base/json/json.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/files.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"

namespace aurora::dialect {

// False: the request needs files that were not fetched yet. They were added to `files`.
bool PutFiles(Request& request, Protocol provider, const Target& target, Files& files, Losses& losses);

// The same for a Messages request that is copied to Claude on Vertex AI. CopyRequest writes the bytes.
bool FindFiles(Json body, Files& files, memory::Arena& arena, Losses& losses);

// The fetched file of a Messages source, {"type":"url","url":…}; null: it is none, or was not fetched.
const File* FileOf(Json source, const Files& files, memory::Arena& arena);
// The bytes of the files that the sources in `value` name, each counted as often as it is named.
size_t CopiedFileBytes(Json value, const Files& files, memory::Arena& arena);

}  // namespace aurora::dialect
