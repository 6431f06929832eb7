// Tool results that answer no call. Agents send them after they have shortened a conversation, and as notifications.
// Most providers reject them. Thread: pure. Bounds: nothing changes once more than kToolsMax calls are unanswered.
#pragma once

#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/message.h"

namespace aurora::dialect {

// Turns each of them into the user's text, after a line that says what it is.
void TellStrayResultsAsText(Request& request, memory::Arena& arena);

}  // namespace aurora::dialect
