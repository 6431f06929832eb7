// The user paths that one caller administers. They are one text with a path on each line, because that text is passed
// on in session cookies and between nodes. No path has a control character.
// Source: docs/reference/admin-access.md. Thread: stateless. Pure. Always: no path of a list covers another.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace aurora::access {

inline constexpr char kTeamSeparator = '\n';
inline constexpr size_t kTeamPathsBytesMax = 2048;  // they must fit into a cookie

// Never empty. The first is the default for a call that names no path.
std::vector<std::string> TeamPaths(std::string_view paths);
// Returns `paths` unchanged if the result would exceed kTeamPathsBytesMax.
std::string WithTeamPath(std::string_view paths, std::string_view added);
// For messages: "/search, /ads".
std::string TeamPathsText(std::string_view paths);

}  // namespace aurora::access
