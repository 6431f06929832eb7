// Checks the lines of a server-sent event that are not its data: comments, its id and its name.
// Thread: pure. Bounds: linear in the size of the event.
#pragma once

#include <optional>
#include <string>

#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/plan.h"

namespace aurora::guard {

// The event without the lines that a guardrail would block or change. Empty: it keeps all of its lines.
// Such a line does not end the response, because a pattern that matches a provider's keep-alive would end every stream.
std::optional<std::string> WithoutRejectedLines(const Checks& checks, const steps::Event& event);

}  // namespace aurora::guard
