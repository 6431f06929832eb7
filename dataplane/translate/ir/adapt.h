// Adapts a request to the capabilities of its model, as far as that is the same in every protocol. A writer then
// writes what is left.
// Thread: pure. Errors: what is removed or rejected is named in Losses.
// Always: a conversation that grows keeps its adapted beginning, because providers match their prompt cache by prefix.
#pragma once

#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"

namespace aurora::dialect {

// `to` is the protocol in which the request will be written.
void AdaptRequest(Request& request, Protocol to, const Capabilities& capabilities, memory::Arena& arena,
                  Losses& losses);

}  // namespace aurora::dialect
