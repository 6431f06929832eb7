// Copies a request between a client and a provider of the same protocol, without thinking that another protocol's
// provider has signed, and with the bytes of fetched files in place of their addresses.
// Thread: pure. Always: everything else stays as it was written, unknown fields too.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/files.h"
#include "dataplane/translate/ir/json.h"
#include "dataplane/translate/ir/models.h"

namespace aurora::dialect {

// The name of the target's model replaces the member `model`.
void CopyRequest(Json body, Protocol protocol, const Target& target, const Files& files, memory::Arena& arena,
                 std::string& out);

}  // namespace aurora::dialect
