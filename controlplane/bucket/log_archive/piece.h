// Builds the pieces of the request log, and turns them into objects and back.
// Source: proto/aurora/v1/log_archive.proto. Thread: one at a time. Bounds: a piece has at most kPieceRowsMax rows,
// and about kPieceBytesMax before it is compressed. Errors: those of Vault.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "aurora/v1/log_archive.pb.h"
#include "controlplane/admin/usage/index/postings.h"
#include "controlplane/bucket/archive/vault.h"
#include "controlplane/bucket/log_archive/layout.h"
#include "shared/base/string_map.h"
#include "shared/schema/usage_batch.h"

namespace aurora::log_archive {

// A reader holds one piece for each node that ran at the same time.
inline constexpr size_t kPieceRowsMax = 8192;
inline constexpr size_t kPieceBytesMax = size_t{1} << 20;

struct Piece {
  v1::LogPieceInfo info;
  v1::LogPiece rows;
};

class PieceBuilder {
 public:
  bool empty() const { return rows_ == 0; }
  // Returns false if the row must begin another piece.
  bool Takes(const schema::UsageRow& row) const;
  // Requires: Takes, and ascending ids. The row is copied.
  void Add(const schema::UsageRow& row, int64_t revision, std::string_view region);
  // Returns the piece with its filter, but without a name and a key. The builder is empty afterwards.
  Piece Finish();

 private:
  std::string_view CopyOf(std::string_view name);
  void EndBatch();

  Piece piece_;
  size_t rows_ = 0;
  size_t bytes_ = 0;
  std::vector<uint64_t> terms_;

  schema::UsageBatchEncoder batch_;
  int64_t revision_ = 0;
  // The encoder refers to the names until the batch ends.
  absl::flat_hash_set<std::string_view, TransparentHash> names_;
  std::pmr::monotonic_buffer_resource name_bytes_;
};

// Returns false only if the piece has no row with these terms.
bool MayHave(const v1::LogPieceInfo& piece, const traffic::Terms& terms);

std::string Compress(const google::protobuf::MessageLite& message);
absl::Status Decompress(std::string_view bytes, google::protobuf::MessageLite& message);

// Stores the piece as one that is not merged yet.
absl::Status AddPiece(bucket::Vault& vault, const Layout& layout, const Piece& piece);
absl::StatusOr<v1::LogPiece> DecryptPiece(const bucket::Vault& vault, const v1::LogPieceInfo& info,
                                          std::string_view bytes);
absl::StatusOr<v1::LogDay> DecryptIndex(const bucket::Vault& vault, const std::string& name, std::string_view bytes);

// Returns true for an error which says that an object is missing, damaged or encrypted with an unknown key.
bool IsUnreadable(const absl::Status& status);

}  // namespace aurora::log_archive
