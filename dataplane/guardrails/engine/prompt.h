// AddPrompts: puts the texts of the system_prompt guardrails into a request, in the protocol of its client.
// Thread: pure. Always: the request's own system prompt stays as it came, unless a guardrail replaces it.
#pragma once

#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/guardrails/content/edits.h"
#include "dataplane/guardrails/engine/guardrail.h"
#include "dataplane/translate/ir/message.h"

namespace aurora::guard {

// False: the body has a form in which no place for a system prompt is sure. `edits` is unchanged then.
bool AddPrompts(const std::vector<const Guardrail*>& prompts, dialect::Protocol protocol, dialect::Json body,
                Edits& edits);
// The same for a request of Google's Interactions API.
bool AddInteractionPrompts(const std::vector<const Guardrail*>& prompts, dialect::Json body, Edits& edits);

}  // namespace aurora::guard
