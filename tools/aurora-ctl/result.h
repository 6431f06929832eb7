// Prints the response to an operation on the cluster. Thread: one. Errors: none.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "aurora/v1/verdict.pb.h"
#include "tools/aurora-ctl/commands/commands.h"

namespace aurora::ctl {

// `result` is that of `body`. If the operation has not done all that was expected, it goes to stderr too.
void PrintResult(Session& session, nlohmann::ordered_json body, const v1::Verdict& result);

}  // namespace aurora::ctl
