// aurora-ctl cluster invite and cluster invitations. Thread: one.
#pragma once

#include <functional>

#include "tools/aurora-ctl/commands/commands.h"

namespace aurora::ctl {

void AddInvitations(CLI::App& cluster, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
