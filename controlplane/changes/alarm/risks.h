// What a changed row can break, judged by its values when it is written. A hub later holds this against the failures.
// Source: docs/internals/change-history.md#clearing-a-change. Thread: pure.
// Always: the option `loosens` in proto/aurora/v1/policy.proto says which edits of a field are harmless. A field that
// has neither the option nor a rule here can fail any request, and so can a row without risks.
#pragma once

#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "aurora/v1/changes.pb.h"

namespace aurora::changes {

// Entities as the admin API shows them. An empty object stands for one that does not exist.
struct RowValues {
  nlohmann::json before;  // for a new price, the one that it replaces
  nlohmann::json after;
  // For a workflow, the active ones of all scopes. For a price, and if RemovesModels, the aliases.
  const std::vector<nlohmann::json>& related;
};

// Whether the write disables or deletes models, so that an alias may lose a target.
bool RemovesModels(std::string_view kind, const nlohmann::json& before, const nlohmann::json& after);

// Sets the row's `risks`, if its values tell more than its action does. Requires: its other fields are set.
void DescribeRisks(const RowValues& values, v1::ChangedRow& row);

}  // namespace aurora::changes
