// Layout: the names of the objects that hold a cluster's request log.
// Source: docs/internals/request-log.md#in-the-bucket. Thread: a value. Units: a day counts from 1970, in UTC.
// Always: the added pieces are listed before the indexes. A piece is deleted only after an index has its rows, so a
// list of several pages misses no row.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "aurora/v1/log_archive.pb.h"
#include "shared/s3/object_store.h"

namespace aurora::log_archive {

struct ListedDay {
  std::vector<v1::LogPieceInfo> added;  // the pieces that are not merged yet
  std::string index_etag;               // It is empty if the day has no index.
};
using ListedDays = std::map<int64_t, ListedDay>;

class Layout {
 public:
  explicit Layout(std::string_view cluster_id);

  // One list of this prefix finds all added pieces and all indexes.
  std::string ListPrefix() const;
  ListedDays Parse(std::span<const s3::Listed> listed) const;

  // `key_id`: of the key that encrypts the piece.
  std::string NewAddedName(const v1::LogPieceInfo& piece, std::string_view key_id) const;
  static bool IsAddedWithKey(const v1::LogPieceInfo& piece, std::string_view key_id);
  std::string IndexName(int64_t day) const;
  std::string MergedFolder(int64_t day) const;

  // The names of the marks of repriced rows, and those of one node. Each ends with the range of its rows.
  std::string RepricedFolder() const;
  std::string RepricedPrefix(std::string_view node_id) const;

  // The record of the erasures that are carried out in the whole log.
  std::string ErasedName() const;

  std::string PromptsFolder() const;
  // Returns the beginning of the names of one node's prompts on one day.
  std::string PromptsPrefix(int64_t day, std::string_view node_id) const;
  std::optional<int64_t> DayOfPrompts(std::string_view name) const;

 private:
  std::string cluster_;
};

}  // namespace aurora::log_archive
