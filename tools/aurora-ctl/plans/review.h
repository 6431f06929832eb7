// Plans a command's write before it is sent, and decides whether it is. Source: docs/reference/plans.md. Thread: one.
// Always: without --plan or --max-affected, a script makes no additional call and prints nothing more.
#pragma once

#include <optional>
#include <string_view>

#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

// Returns the exit code with which the command ends instead of sending `write`.
std::optional<int> ReviewWrite(Session& session, const google::protobuf::Message& write);

// Asks on stderr, and returns true if the next line of stdin is "y" or "yes".
bool Confirms(Session& session, std::string_view question);

// Tells a person at a terminal how to undo what the command has written.
void OfferUndo(Session& session);

// For commands that show a plan beside output of their own.
bool WantsPlan(const Session& session);
grpc::Status FetchPlan(Session& session, const google::protobuf::Message& write, v1::PlanChangeResponse* plan);
// Applies --plan and --max-affected to the result of FetchPlan. Anything but kOk has been explained on stderr.
int CheckPlan(const Session& session, const grpc::Status& status, const v1::PlanChangeResponse& plan);

}  // namespace aurora::ctl
