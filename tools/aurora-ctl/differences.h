// Prints what the dry run of an apply has found, and words its rows. Internal to the commands. Thread: one.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "tools/aurora-ctl/apply.h"

namespace aurora::ctl {

// Returns "Alias chat".
std::string Title(const policyfile::Document& document);
// The same for a row of the node's response, in which the pruned rows follow the documents.
std::string TitleOf(const Source& source, const v1::ApplyResponse& response, int index);
void PrintWarning(const Session& session, const std::string& title, const std::string& warning);

// Returns the result of a row of the JSON output for people, such as "changed, adopted".
std::string ResultText(const nlohmann::ordered_json& row);

// Prints the differences, the warnings and the plan of `request`. Returns the exit code of `diff`.
int PrintDiff(Session& session, const Source& source, const v1::ApplyRequest& request,
              const v1::ApplyResponse& response);

}  // namespace aurora::ctl
