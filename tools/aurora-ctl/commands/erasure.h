// aurora-ctl people erase, and requests erase-text. Source: docs/reference/erasure.md. Thread: one.
// Always: nothing is erased without --yes or a "y" on stdin.
#pragma once

#include <functional>

#include "tools/aurora-ctl/field_flags.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

void AddErasure(CLI::App& people, CLI::App& requests, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
