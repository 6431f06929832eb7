// Reprices rows in the bucket: it adds copies of them with the new costs and a higher revision. It also leaves
// marks, from which a node that returns with its log learns what to reprice.
// Source: docs/internals/request-log.md#repricing. Thread: that of the vault. Bounds: one call takes about
// kRepricedBytes of rows. Errors: see traffic::FormerRepricing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/bucket/log_archive/reader.h"

namespace aurora::log_archive {

inline constexpr size_t kRepricedBytes = size_t{2} << 20;

absl::StatusOr<traffic::FormerRepricing> Reprice(Reader& reader, bucket::Vault& vault, const Layout& layout,
                                                 const traffic::LogQuery& rows, const traffic::PriceBatches& price,
                                                 int64_t now_ms);

// Returns the range of start times that covers the node's marks, if it has any.
absl::StatusOr<std::optional<sums::Interval>> FindRepriced(s3::ObjectStore& store, const Layout& layout,
                                                           std::string_view node_id);
// Deletes the marks with this prefix whose rows have all ended before `id`.
absl::Status DeleteMarks(s3::ObjectStore& store, const std::string& prefix, int64_t id);

}  // namespace aurora::log_archive
