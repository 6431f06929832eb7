// aurora-ctl objects. Thread: one.
#pragma once

#include <functional>

#include "tools/aurora-ctl/field_flags.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

void AddObjects(CLI::App& group, ListFlags& list, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
