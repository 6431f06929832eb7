// Where the policy names models that retire. Source: docs/reference/retirements.md. Thread: that of the arguments.
// Errors: a value that does not parse names nothing.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/handlers/retirements/dates.h"
#include "controlplane/policy/store/reader.h"

namespace aurora::admin {

inline constexpr int32_t kRetirementListedDays = 90;

// The warnings for a write of this row, such as "targets[1].model: openai/o1 retires on …".
std::vector<std::string> RetirementWarnings(RetirementDates& dates, const KnownPolicy& policy, std::string_view kind,
                                            std::string_view value, int64_t now_s);

struct RetiringQuery {
  int32_t days = kRetirementListedDays;
  bool all = false;                      // also the models that are only listed
  std::vector<std::string> called = {};  // "provider/model" of those that had requests
  NameSet requested_aliases = {};        // as clients have named them
};

// The models that aliases and guardrails use or that were called, by date. They have no callers yet.
absl::StatusOr<v1::ListRetiringModelsResponse> FindRetiringModels(RetirementDates& dates, const KnownPolicy& policy,
                                                                  store::Reader& reader, const RetiringQuery& query,
                                                                  int64_t now_s);

// Returns "openai/o1 retires on 2026-10-23, in 5 days; its successor is gpt-6-sol".
std::string DescribeRetirement(const v1::RetiringModel& model);

}  // namespace aurora::admin
