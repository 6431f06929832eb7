// Row <-> aurora.v1.Row bytes: the content of the column `row.row` and of the sync streams. Source:
// proto/aurora/v1/row.proto.
// Thread: stateless. Errors: InvalidArgument for bytes that are no row; the caller turns it into DataLoss if the bytes
// came from its own disk.
// Always: decode(encode(r)) == r, and equal rows encode to equal bytes (entries are sorted).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/policy/replication/row.h"
#include "controlplane/policy/store/feed.h"

namespace aurora::v1 {
class Row;
}  // namespace aurora::v1

namespace aurora::store {

std::string EncodeRow(const replication::Row& row);
absl::StatusOr<replication::Row> DecodeRow(std::string_view bytes);
// The same for a parsed message.
absl::StatusOr<replication::Row> RowFrom(const v1::Row& in);
// Decodes a row as stored in aurora.db, with its checksum (shared/schema/sum.h). DataLoss names the row: its bytes
// changed or are no row.
absl::StatusOr<replication::Row> DecodeStored(std::string_view kind, std::string_view id, std::string_view stored);
// Decodes all rows; an error names the row.
absl::StatusOr<std::vector<RemoteRow>> DecodeRows(std::span<const WireRow> rows);

}  // namespace aurora::store
