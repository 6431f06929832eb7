// TalkOf: whether a request is a conversation, so that it has a place for a system prompt. Thread: pure.
#pragma once

#include <cstdint>

#include "dataplane/base/json/json.h"
#include "dataplane/base/types/types.h"
#include "dataplane/http/routes/route_info.h"
#include "dataplane/translate/ir/message.h"
#include "shared/provider/types.h"

namespace aurora::guard {

enum class Talk : uint8_t { kNone, kYes, kUnclear };

// `there`: what the provider speaks. `protocol`: with kYes, that of the body.
Talk TalkOf(const routes::RouteInfo& route, model::Dialect there, dialect::Json body, dialect::Protocol& protocol);

// Whether some provider may read a conversation in the request, in any protocol. Mistral generates on routes of stored
// objects, and a provider may ignore the end of "/v1/responses/". `body`: `text` as JSON, or null.
bool MayConverse(const routes::RouteInfo& route, std::string_view text, dialect::Json body);

}  // namespace aurora::guard
