// aurora-ctl usage export: a month by team, person, model and provider, as one CSV file.
// Source: docs/reference/spend.md#charge-back.
#pragma once

#include <functional>

#include "tools/aurora-ctl/session.h"

namespace CLI {
class App;
}

namespace aurora::ctl {

void AddMonthlyExport(CLI::App& usage, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
