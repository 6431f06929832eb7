// What a node and `aurora reload` agree on. Thread: constants.
#pragma once

#include <string_view>

namespace aurora::config {

// Begins the line of a reload's result that names the nodes which still accept a key that the file has revoked.
inline constexpr std::string_view kLacksRevocation = "warning: these nodes may still serve a revoked key: ";

}  // namespace aurora::config
