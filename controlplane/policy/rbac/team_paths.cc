#include "controlplane/policy/rbac/team_paths.h"

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "controlplane/policy/rbac/rights.h"

namespace aurora::access {

std::vector<std::string> TeamPaths(std::string_view paths) {
  return absl::StrSplit(std::string(paths), kTeamSeparator);
}

std::string WithTeamPath(std::string_view paths, std::string_view added) {
  std::string out;
  for (const std::string& path : TeamPaths(paths)) {
    if (!Covers(added, path)) {
      out += path + kTeamSeparator;
    }
  }
  out += added;
  return Covers(paths, added) || out.size() > kTeamPathsBytesMax ? std::string(paths) : out;
}

std::string TeamPathsText(std::string_view paths) {
  return absl::StrJoin(TeamPaths(paths), ", ");
}

}  // namespace aurora::access
