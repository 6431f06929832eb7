// aurora-ctl people, and how other commands name a team. Thread: one.
#pragma once

#include <functional>
#include <string>

#include "tools/aurora-ctl/field_flags.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

void AddPeople(CLI::App& group, ListFlags& list, std::function<int(Session&)>& action);
// "sales" and "/sales/" are "/sales".
std::string PathOfTeam(std::string typed);
// --team sets the user path of a key.
void AddTeamFlag(CLI::App& command, FlagValues& values);

}  // namespace aurora::ctl
