// Pages of the audit log: one of a single log, and those of several logs as one.
// Source: docs/reference/admin-api.md#lists.
// Internal to controlplane/admin/handlers. Thread: that of the database. Errors: InvalidArgument for a page token.
// Always: following the tokens returns each matching entry once, although a page of a search may be short or empty.
#pragma once

#include <cstddef>
#include <string>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/policy/audit/query.h"
#include "shared/people/directory.h"
#include "shared/people/directory_reader.h"

namespace aurora::admin {

// For the log of this node id.
absl::StatusOr<audit::Filter> FilterOf(const v1::ListAuditRequest& r, const std::string& node_id);
void ToProto(const audit::Entry& entry, const std::string& node_id, v1::AuditRecord* out);

struct AuditPageQuery {
  v1::ListAuditRequest request;
  size_t size = 0;
  people::SharedDirectory directory;  // names the API keys; never null
};

// `log` reads `db`.
absl::StatusOr<v1::ListAuditResponse> ListPage(sqlite::Database& db, audit::Lister& log, const std::string& node_id,
                                               const AuditPageQuery& query);
void MergePage(v1::ListAuditResponse part, size_t size, v1::ListAuditResponse* all);

}  // namespace aurora::admin
