// Postings: which rows of a segment have a request id, a session, a conversation on a user path, a caller, or a result.
// Source: docs/internals/request-log.md#the-index. Thread: that of the database. Errors: those of SQLite.
// Always: a lookup returns every matching row, and may return others, because terms are shortened.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "controlplane/admin/usage/index/segments.h"
#include "shared/base/string_map.h"
#include "shared/schema/usage_batch.h"

namespace aurora::traffic {

// Collects rows, and writes their terms in order, so that each page of the index is changed once.
class PostingWriter {
 public:
  void Add(const schema::UsageRow& row);
  absl::Status Write(sqlite::Database& index, const Segment& segment) const;

 private:
  absl::Status WriteCallers(sqlite::Database& index, const Segment& segment) const;

  StringMap<std::vector<int64_t>> ids_;  // by term
  int64_t rows_ = 0;
  StringMap<StringSet> paths_;  // by key
};

// The terms of one lookup.
struct Terms {
  static Terms OfSession(std::string_view session);  // none for ""
  static Terms OfSample(uint32_t one_in);            // of the rows for which IsInSample holds
  static Terms OfConversationsOn(const StringSet& paths);
  static Terms OfCallers(const std::vector<std::pair<std::string, std::string>>& keys_and_paths);
  static Terms OfRequestId(std::string_view id);
  static Terms OfRequestIdPrefix(std::string_view prefix);

  enum class Kind : uint8_t { kNone, kSession, kRequestId, kRequestIdPrefix };
  Kind kind = Kind::kNone;
  std::string value;
  std::vector<std::pair<std::string, std::string>> ranges;  // of the index, with both ends
};

// Chooses one session in `one_in`, with all its rows. A conversation without a session counts as one.
// Requires: `one_in` is from 1 to kSampleMax.
inline constexpr uint32_t kSampleMax = 4096;
bool IsInSample(const schema::UsageRow& row, uint32_t one_in);

// Where a request has gone and how it has ended. A segment has few distinct ones, so a filter can try them all.
struct RowResult {
  std::string_view provider;
  std::string_view model;
  std::string_view alias;
  int64_t status = 0;
  bool failed = false;
  bool has_findings = false;     // of guardrails, or secrets
  bool has_long_prompt = false;  // of kCachedTokensMin or more
};

// Every call must have the same `index`.
class PostingReader {
 public:
  // The row ids, in no particular order.
  absl::StatusOr<std::vector<int64_t>> Find(sqlite::Database& index, const Segment& segment, const Terms& terms);
  // The terms of those results of the segment that are wanted.
  absl::StatusOr<Terms> TermsOfResults(sqlite::Database& index, const Segment& segment,
                                       absl::FunctionRef<bool(const RowResult&)> is_wanted);
  // False if version 0.6.0, which has no terms for paths, has indexed any of the rows.
  static absl::StatusOr<bool> HasPaths(sqlite::Database& index, const Segment& segment);
  // The same for the terms of callers and results.
  static absl::StatusOr<bool> HasCallers(sqlite::Database& index, const Segment& segment);

 private:
  sqlite::Statement select_;
  sqlite::Statement terms_from_;
};

}  // namespace aurora::traffic
