#include "controlplane/admin/usage/index/postings.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/admin/usage/turns.h"
#include "controlplane/admin/usage/usage_log.h"
#include "shared/base/status.h"
#include "shared/erasure/rows.h"

namespace aurora::traffic {
namespace {

// A term is a letter for its kind, and a request id or the hash of a session or a path. A request id is cut to the
// first of these sizes that distinguishes it from those written with it: eight characters of a random id are enough.
constexpr std::array<size_t, 3> kTermSizes = {1 + 8, 1 + 16, 1 + 32};

// SQLite reads all of a longer record, with its overflow pages, whenever a lookup compares with it.
constexpr size_t kIdsPerPosting = 100;

std::string RequestTerm(std::string_view id) {
  return std::string("r").append(id);
}

std::string SessionTerm(std::string_view session) {
  const uint64_t hash = schema::UsageBatchChecksum(session);
  return std::string("s").append(reinterpret_cast<const char*>(&hash), sizeof hash);
}

std::string PathTerm(std::string_view path) {
  return SessionTerm(path).replace(0, 1, "p");
}

std::string CallerTerm(std::string_view key, std::string_view path) {
  return SessionTerm(std::string(key).append("\n").append(path)).replace(0, 1, "c");
}

// The term of a result is this letter, a ResultHead, and the three names. It is never shortened.
constexpr char kResultLetter = 'k';
// With this letter, a segment has each of its results once more without rows. So one page lists them all.
constexpr char kListedResultLetter = 'l';

constexpr uint16_t kResultFailed = 1;
constexpr uint16_t kResultHasFindings = 2;
constexpr uint16_t kResultHasLongPrompt = 4;

struct ResultHead {
  uint16_t status = 0;
  uint16_t flags = 0;
  uint32_t provider_size = 0;
  uint32_t model_size = 0;
};

std::string ResultTerm(const schema::UsageRow& row) {
  ResultHead head{.status = static_cast<uint16_t>(row.status),
                  .provider_size = static_cast<uint32_t>(row.provider.size()),
                  .model_size = static_cast<uint32_t>(row.model.size())};
  const bool has_findings = !row.findings.empty() || !row.secrets.empty();
  head.flags = static_cast<uint16_t>((IsFailed(row) ? kResultFailed : 0) | (has_findings ? kResultHasFindings : 0) |
                                     (row.input_tokens >= kCachedTokensMin ? kResultHasLongPrompt : 0));

  std::string term(1, kResultLetter);
  term.append(reinterpret_cast<const char*>(&head), sizeof head);
  return term.append(row.provider).append(row.model).append(row.alias);
}

absl::StatusOr<RowResult> ResultOfTerm(std::string_view term) {
  ResultHead head;
  if (term.size() > sizeof head) {
    std::memcpy(&head, term.data() + 1, sizeof head);
  }
  if (term.size() < 1 + sizeof head + head.provider_size + head.model_size) {
    return DataLoss("traffic_index.db has a malformed term");
  }

  const std::string_view names = term.substr(1 + sizeof head);
  return RowResult{.provider = names.substr(0, head.provider_size),
                   .model = names.substr(head.provider_size, head.model_size),
                   .alias = names.substr(size_t{head.provider_size} + head.model_size),
                   .status = head.status,
                   .failed = (head.flags & kResultFailed) != 0,
                   .has_findings = (head.flags & kResultHasFindings) != 0,
                   .has_long_prompt = (head.flags & kResultHasLongPrompt) != 0};
}

// These two count the rows that were indexed with the terms of paths, and with those of callers and results.
constexpr std::string_view kRowsWithPathsTerm = "n";
constexpr std::string_view kRowsWithCallersTerm = "mr";

absl::StatusOr<bool> CountsAllRows(sqlite::Database& index, const Segment& segment, std::string_view term) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          index.Prepare("SELECT total(more_ids) FROM posting WHERE segment = ?1 AND term = ?2"));
  AURORA_RETURN_IF_ERROR(s.Bind(1, segment.id).BindBlob(2, term).Step().status());
  return s.Int64(0) == segment.rows;
}

// Returns "" for a row of no conversation.
std::string ConversationTerm(const schema::UsageRow& row) {
  if (!row.session.empty()) {
    return SessionTerm(row.session);
  }
  return row.opening_hash == 0 ? "" : SessionTerm(std::to_string(row.opening_hash));
}

// The terms of a sample are those up to this one.
std::string LastTermOfSample(uint32_t one_in) {
  const uint32_t first_bytes = 0x10000 / one_in - 1;
  return std::string{'s', static_cast<char>(first_bytes >> 8), static_cast<char>(first_bytes)}.append(8, '\xff');
}

std::string_view Shortened(std::string_view term, std::string_view previous, std::string_view next) {
  for (const size_t size : kTermSizes) {
    if (const std::string_view start = term.substr(0, size); !previous.starts_with(start) && !next.starts_with(start)) {
      return start;
    }
  }
  return term;
}

}  // namespace

void PostingWriter::Add(const schema::UsageRow& row) {
  if (!erasure::IsErased(row)) {
    ids_[RequestTerm(row.request_id)].push_back(row.id);
  }
  if (std::string term = ConversationTerm(row); !term.empty()) {
    ids_[std::move(term)].push_back(row.id);
    ids_[PathTerm(row.user_path)].push_back(row.id);
  }
  ids_[CallerTerm(row.auth_key_id, row.user_path)].push_back(row.id);
  ids_[ResultTerm(row)].push_back(row.id);
  ++rows_;
  if (const auto key = paths_.find(row.auth_key_id); key == paths_.end() || !key->second.contains(row.user_path)) {
    paths_[std::string(row.auth_key_id)].insert(std::string(row.user_path));
  }
}

absl::Status PostingWriter::Write(sqlite::Database& index, const Segment& segment) const {
  std::vector<std::pair<std::string_view, std::span<const int64_t>>> sorted(ids_.begin(), ids_.end());
  std::sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement insert, index.Prepare("INSERT INTO posting VALUES (?1, ?2, ?3, ?4)"));
  for (size_t i = 0; i < sorted.size(); ++i) {
    auto [term, ids] = sorted[i];
    // A repeated id stays whole, or a lookup of a similar one would read all its rows.
    if (ids.size() == 1 && term.front() != kResultLetter) {
      term = Shortened(term, i > 0 ? sorted[i - 1].first : "", i + 1 < sorted.size() ? sorted[i + 1].first : "");
    }
    for (size_t at = 0; at < ids.size(); at += kIdsPerPosting) {
      const std::span<const int64_t> more = ids.subspan(at + 1, std::min(kIdsPerPosting, ids.size() - at) - 1);
      insert.Bind(1, segment.id).BindBlob(2, term).Bind(3, ids[at]);
      AURORA_RETURN_IF_ERROR(insert.BindBlob(4, {reinterpret_cast<const char*>(more.data()), more.size_bytes()}).Run());
    }
  }

  AURORA_ASSIGN_OR_RETURN(sqlite::Statement list,
                          index.Prepare("INSERT OR IGNORE INTO posting VALUES (?1, ?2, 0, x'')"));
  for (const auto& [term, ids] : sorted) {
    if (term.front() == kResultLetter) {
      const std::string listed = kListedResultLetter + std::string(term.substr(1));
      AURORA_RETURN_IF_ERROR(list.Bind(1, segment.id).BindBlob(2, listed).Run());
    }
  }
  for (const std::string_view term : {kRowsWithPathsTerm, kRowsWithCallersTerm}) {
    AURORA_RETURN_IF_ERROR(insert.Bind(1, segment.id).BindBlob(2, term).Bind(3, segment.last_id).Bind(4, rows_).Run());
  }
  return WriteCallers(index, segment);
}

absl::Status PostingWriter::WriteCallers(sqlite::Database& index, const Segment& segment) const {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement insert,
                          index.Prepare("INSERT INTO caller VALUES (?1, ?2, ?3) ON CONFLICT (auth_key_id, user_path) "
                                        "DO UPDATE SET day = ?3 WHERE day < ?3"));
  for (const auto& [key, paths] : paths_) {
    for (const std::string& path : paths) {
      AURORA_RETURN_IF_ERROR(insert.BindText(1, key).BindText(2, path).Bind(3, segment.last_id / kDayUs).Run());
    }
  }
  return absl::OkStatus();
}

Terms Terms::OfSession(std::string_view session) {
  Terms terms;
  if (!session.empty()) {
    terms.kind = Kind::kSession;
    terms.value = session;
    terms.ranges.emplace_back(SessionTerm(session), SessionTerm(session));
  }
  return terms;
}

Terms Terms::OfSample(uint32_t one_in) {
  Terms terms;
  terms.ranges.emplace_back("s", LastTermOfSample(one_in));
  return terms;
}

Terms Terms::OfConversationsOn(const StringSet& paths) {
  Terms terms;
  for (const std::string& path : paths) {
    terms.ranges.emplace_back(PathTerm(path), PathTerm(path));
  }
  return terms;
}

Terms Terms::OfCallers(const std::vector<std::pair<std::string, std::string>>& keys_and_paths) {
  Terms terms;
  for (const auto& [key, path] : keys_and_paths) {
    terms.ranges.emplace_back(CallerTerm(key, path), CallerTerm(key, path));
  }
  return terms;
}

bool IsInSample(const schema::UsageRow& row, uint32_t one_in) {
  const std::string term = ConversationTerm(row);
  return !term.empty() && term <= LastTermOfSample(one_in);
}

Terms Terms::OfRequestId(std::string_view id) {
  const std::string term = RequestTerm(id);
  Terms terms;
  terms.kind = Kind::kRequestId;
  terms.value = id;
  for (const size_t size : kTermSizes) {
    if (size < term.size()) {
      terms.ranges.emplace_back(term.substr(0, size), term.substr(0, size));
    }
  }
  terms.ranges.emplace_back(term, term);
  return terms;
}

Terms Terms::OfRequestIdPrefix(std::string_view prefix) {
  Terms terms = OfRequestId(prefix);
  terms.kind = Kind::kRequestIdPrefix;
  terms.ranges.back().second += '\xff';  // No request id has this byte.
  return terms;
}

absl::StatusOr<bool> PostingReader::HasPaths(sqlite::Database& index, const Segment& segment) {
  return CountsAllRows(index, segment, kRowsWithPathsTerm);
}

absl::StatusOr<bool> PostingReader::HasCallers(sqlite::Database& index, const Segment& segment) {
  return CountsAllRows(index, segment, kRowsWithCallersTerm);
}

absl::StatusOr<std::vector<int64_t>> PostingReader::Find(sqlite::Database& index, const Segment& segment,
                                                         const Terms& terms) {
  if (!select_.prepared()) {
    AURORA_ASSIGN_OR_RETURN(
        select_, index.Prepare("SELECT row_id, more_ids FROM posting WHERE segment = ?1 AND term BETWEEN ?2 AND ?3"));
  }
  std::vector<int64_t> ids;
  for (const auto& [first, last] : terms.ranges) {
    const sqlite::ResetGuard guard(select_);
    select_.Bind(1, segment.id).BindBlob(2, first).BindBlob(3, last);
    while (true) {
      AURORA_ASSIGN_OR_RETURN(const bool found, select_.Step());
      if (!found) {
        break;
      }
      ids.push_back(select_.Int64(0));
      for (std::string_view more = select_.Blob(1); more.size() >= sizeof(int64_t);
           more.remove_prefix(sizeof(int64_t))) {
        std::memcpy(&ids.emplace_back(), more.data(), sizeof(int64_t));
      }
    }
  }
  return ids;
}

absl::StatusOr<Terms> PostingReader::TermsOfResults(sqlite::Database& index, const Segment& segment,
                                                    absl::FunctionRef<bool(const RowResult&)> is_wanted) {
  if (!terms_from_.prepared()) {
    AURORA_ASSIGN_OR_RETURN(terms_from_,
                            index.Prepare("SELECT term FROM posting WHERE segment = ?1 AND term > ?2 ORDER BY term"));
  }
  const sqlite::ResetGuard guard(terms_from_);
  terms_from_.Bind(1, segment.id).BindBlob(2, {&kListedResultLetter, 1});

  Terms terms;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool found, terms_from_.Step());
    if (!found || !terms_from_.Blob(0).starts_with(kListedResultLetter)) {
      return terms;
    }

    const std::string term = kResultLetter + std::string(terms_from_.Blob(0).substr(1));
    AURORA_ASSIGN_OR_RETURN(const RowResult result, ResultOfTerm(term));
    if (is_wanted(result)) {
      terms.ranges.emplace_back(term, term);
    }
  }
}

}  // namespace aurora::traffic
