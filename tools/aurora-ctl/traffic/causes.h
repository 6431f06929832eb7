// aurora-ctl usage why and usage cache-misses. Source: docs/reference/spend.md.
#pragma once

#include <functional>

#include "tools/aurora-ctl/session.h"

namespace CLI {
class App;
}

namespace aurora::ctl {

void AddCauseReports(CLI::App& usage, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
