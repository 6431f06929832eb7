// Which requests may be hedged. Source: docs/routing.md#hedging. Thread: pure.
#pragma once

#include <string_view>

namespace aurora::exchange {

// Whether running it twice has no effect but its cost: it names no stored state, and no tool that a provider runs.
bool IsRepeatable(std::string_view body);

}  // namespace aurora::exchange
