// How long a provider wants to get no request. Source: docs/retries.md. Thread: pure.
#pragma once

#include <cstdint>

#include "shared/base/time.h"
#include "shared/http/message.h"

namespace aurora::exchange {

// The pause that a response asks for in its headers, else `fallback`.
Duration PauseOf(const http::Head& head, int64_t unix_us, Duration fallback);

}  // namespace aurora::exchange
