// The list of the distinct secrets that guardrails have found, from the usage rows.
// Source: docs/reference/leaked-secrets.md. Thread: any that may wait. Errors: those of the log.
// Bounds: a node reads its log from the newest row back, for a limited time, and until its list fills a message
// between nodes. `complete_since` then says how far it has come.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/usage/request_log.h"

namespace aurora::traffic {

// Requires: the request has `since` and `until`, and a complete filter.
absl::StatusOr<v1::ListFoundSecretsResponse> ListSecrets(const std::string& traffic_path,
                                                         const v1::ListFoundSecretsRequest& request);
absl::StatusOr<v1::ListFoundSecretsResponse> ListSecrets(RequestLog& log, const v1::ListFoundSecretsRequest& request);
// The result has those that have reached a provider first, and then the latest.
void MergeSecrets(v1::ListFoundSecretsResponse part, v1::ListFoundSecretsResponse* all);

}  // namespace aurora::traffic
