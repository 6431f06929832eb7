#include "controlplane/bucket/log_archive/erasing.h"

#include <utility>

#include "controlplane/bucket/log_archive/row_merge.h"
#include "shared/base/status.h"
#include "shared/erasure/rows.h"

namespace aurora::log_archive {
namespace {

absl::Status EraseInAddedPiece(bucket::Vault& vault, const Layout& layout, const v1::LogPieceInfo& info,
                               const erasure::Selection& selection) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<Piece> copies, ErasedCopiesOf(vault, info, selection));
  for (const Piece& copy : copies) {
    AURORA_RETURN_IF_ERROR(AddPiece(vault, layout, copy));
  }
  return copies.empty() ? absl::OkStatus() : vault.store().Delete(info.name());
}

}  // namespace

absl::StatusOr<std::vector<Piece>> ErasedCopiesOf(bucket::Vault& vault, const v1::LogPieceInfo& info,
                                                  const erasure::Selection& selection) {
  std::vector<Piece> copies;
  if (info.oldest_start_us() > selection.people_until_us()) {
    return copies;
  }

  const auto load = [&](PieceInfos /*next*/) -> absl::StatusOr<v1::LogPiece> {
    AURORA_ASSIGN_OR_RETURN(const s3::Object object, vault.store().Get(info.name()));
    return DecryptPiece(vault, info, object.bytes);
  };
  PieceBuilder builder;
  bool has_erased = false;
  std::string request_id;
  const auto add = [&](const schema::UsageRow& row, const v1::LogPieceInfo& /*source*/, int64_t revision) {
    if (!builder.Takes(row)) {
      copies.push_back(builder.Finish());
    }
    const bool erases = selection.ErasesRow(row);
    has_erased = has_erased || erases;
    builder.Add(erases ? erasure::Erased(row, request_id) : row, revision, info.region());
    return true;
  };

  const absl::Status read = MergeRows({&info}, Order::kOldestFirst, /*text=*/"", load, add);
  AURORA_RETURN_IF_ERROR(IsUnreadable(read) ? absl::OkStatus() : read);
  if (!read.ok() || !has_erased) {
    return std::vector<Piece>();
  }
  copies.push_back(builder.Finish());
  return copies;
}

absl::Status EraseInAddedPieces(bucket::Vault& vault, const Layout& layout, std::string_view node_id,
                                const erasure::Selection& selection) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, vault.store().List(layout.ListPrefix()));
  for (const auto& [day, pieces] : layout.Parse(listed)) {
    for (const v1::LogPieceInfo& info : pieces.added) {
      if (info.node_id() == node_id) {
        AURORA_RETURN_IF_ERROR(EraseInAddedPiece(vault, layout, info, selection));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status WriteErasedIds(bucket::Vault& vault, const Layout& layout, const erasure::Selection& selection) {
  v1::LogErasures erased;
  for (const auto& [id, erasure] : selection.by_id()) {
    erased.add_ids(id);
  }
  return vault.Write(layout.ErasedName(), erased).status();
}

absl::StatusOr<std::set<std::string>> ReadErasedIds(bucket::Vault& vault, const Layout& layout) {
  v1::LogErasures erased;
  const absl::Status read = vault.Read(layout.ErasedName(), erased).status();
  AURORA_RETURN_IF_ERROR(IsUnreadable(read) ? absl::OkStatus() : read);
  return std::set<std::string>(erased.ids().begin(), erased.ids().end());
}

}  // namespace aurora::log_archive
