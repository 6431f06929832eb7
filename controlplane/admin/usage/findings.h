// The report of what guardrails have found, from the usage rows. Source: docs/reference/usage.md. Thread: any that may
// wait.
// Bounds: a node reads its log from the newest row back, for a limited time. Its report fits into one message between
// nodes, because the paths of further groups become "(other)". Errors: InvalidArgument names the parameter.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/usage/request_log.h"
#include "shared/base/time.h"
#include "shared/schema/usage_findings.h"

namespace aurora::traffic {

// Empty fields match all. It must not outlive its request.
struct FindingFilter {
  template <class Request>
  static FindingFilter Of(const Request& request) {
    return {request.guardrail(), request.rule(), request.effect()};
  }

  bool empty() const { return guardrail.empty() && rule.empty() && effect.empty(); }
  absl::Status Check() const;
  bool Matches(const schema::UsageFinding& finding) const;
  // `findings`: of a usage row.
  bool MatchesAny(std::string_view findings) const;
  // Returns a text that each matching row holds.
  std::string Text() const;

  std::string_view guardrail;
  std::string_view rule;
  std::string_view effect;
};

// Checks the request, and sets its time range.
absl::Status CompleteFindingsRequest(int64_t now_ms, v1::ListFindingsRequest* request);
// Requires: CompleteFindingsRequest.
absl::StatusOr<v1::ListFindingsResponse> CountFindings(const std::string& traffic_path,
                                                       const v1::ListFindingsRequest& request, Duration time_limit);
absl::StatusOr<v1::ListFindingsResponse> CountFindings(RequestLog& log, const v1::ListFindingsRequest& request);
void MergeFindings(v1::ListFindingsResponse part, v1::ListFindingsResponse* all);

}  // namespace aurora::traffic
