// aurora-ctl models retiring, and aliases compare. Source: docs/reference/retirements.md. Thread: one.
#pragma once

#include <functional>

#include "tools/aurora-ctl/field_flags.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

void AddModelChanges(CLI::App& models, CLI::App& aliases, ListFlags& list, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
