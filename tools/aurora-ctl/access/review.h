// aurora-ctl access: who can use what. Source: docs/reference/access-review.md. Thread: one.
#pragma once

#include <functional>

#include "tools/aurora-ctl/field_flags.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

void AddAccessReview(CLI::App& app, ListFlags& list, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
