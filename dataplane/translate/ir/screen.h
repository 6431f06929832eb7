// Applies a protocol's decisions (decisions.h) and the operator's settings to a request. Readers skip what they do not
// know, so this is what keeps a part from vanishing silently.
// Thread: pure. Bounds: linear in the request. An unknown name is reported once, and only while Losses has room for it.
#pragma once

#include "dataplane/base/json/json.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/request_fields.h"

namespace aurora::dialect {

void ScreenRequest(Json body, const RequestFields& fields, Losses& losses);

// Whether server.allow_unsupported has the name.
bool IsAllowed(std::string_view name, Losses& losses);

}  // namespace aurora::dialect
