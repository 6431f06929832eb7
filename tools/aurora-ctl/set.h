// The commands that write one entity by flags. Thread: one. Errors: as all commands, one line on stderr.
#pragma once

#include <functional>
#include <string>

#include "tools/aurora-ctl/session.h"

namespace CLI {
class App;
}  // namespace CLI

namespace aurora::ctl {

// Adds `set` to the commands of a kind that can be written by flags. A parsed command puts its work into `action`.
void AddSet(CLI::App& group, const std::string& kind, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
