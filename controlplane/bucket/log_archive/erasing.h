// The parts of an erasure in the bucket that need no index. Source: docs/internals/erasure.md#in-the-bucket.
// Thread: that of the vault. Bounds: one object is in memory. Errors: those of Vault. An object that no key decrypts
// stays. Always: an object is deleted only after its replacement is stored, so a call may be killed and repeated.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/bucket/log_archive/piece.h"
#include "shared/erasure/selection.h"

namespace aurora::log_archive {

// Returns the pieces that replace a stored one: none if it has no row to erase, or cannot be read.
absl::StatusOr<std::vector<Piece>> ErasedCopiesOf(bucket::Vault& vault, const v1::LogPieceInfo& info,
                                                  const erasure::Selection& selection);
// Erases in the pieces of one node that are not merged yet.
absl::Status EraseInAddedPieces(bucket::Vault& vault, const Layout& layout, std::string_view node_id,
                                const erasure::Selection& selection);

// Records which erasures are carried out in the whole log, and reads that record.
absl::Status WriteErasedIds(bucket::Vault& vault, const Layout& layout, const erasure::Selection& selection);
absl::StatusOr<std::set<std::string>> ReadErasedIds(bucket::Vault& vault, const Layout& layout);

}  // namespace aurora::log_archive
