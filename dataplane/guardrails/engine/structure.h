// What a guardrail must leave as it is when it replaces the texts of a request. A client can choose a text so that its
// replacement spells a boundary, the name of a member or a file, which no guardrail has read as such.
// Source: docs/guardrails.md#webhook. Thread: one at a time.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "dataplane/guardrails/engine/body_check.h"
#include "dataplane/guardrails/engine/plan.h"

namespace aurora::guard {

// Whether a request still has as many files, messages and parts, the same model, and nothing new that is unreadable.
// Its text files must have been checked.
bool KeepsShape(const Checks& checks, const Report& report, std::string_view before, std::string_view after,
                Workspace& work);
// Whether a response that is one JSON object has nothing new that is unreadable, and its text files were checked.
bool KeepsResponseShape(const Checks& checks, const Report& report, Form form, std::string_view before,
                        std::string_view after, Workspace& work);

// Whether the request that a webhook's `changes` have made is read in the same way as the one that it has seen.
bool KeepsStructure(std::string_view before, std::string_view after,
                    const std::map<std::string, std::string, std::less<>>& changes, Workspace& work);

// The same for a response that is one JSON object. It may lose members, such as signatures, so only its files count.
bool GainsNoFile(Form form, std::string_view before, std::string_view after,
                 const std::map<std::string, std::string, std::less<>>& changes, Workspace& work);

}  // namespace aurora::guard
