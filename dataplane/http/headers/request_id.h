// Request ids: the caller's X-Request-ID if it is valid, otherwise a new one of 32 hexadecimal digits.
// Thread: pure. Bounds: a valid id has at most 64 letters, digits, '-', '_' and '.'.
#pragma once

#include "dataplane/base/types/usage_record.h"
#include "shared/base/rng.h"
#include "shared/http/message.h"

namespace aurora::heads {

void ChooseRequestId(const http::Head& head, Rng& rng, model::FixedString<64>& out);

}  // namespace aurora::heads
