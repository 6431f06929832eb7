#include "controlplane/admin/usage/index/log_search.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <google/protobuf/util/time_util.h>

#include "shared/base/status.h"
#include "shared/schema/traffic_index_db.h"

namespace aurora::traffic {
namespace {

sums::Filter FilterOfResults(const sums::Filter& filter) {
  sums::Filter part;
  part.provider = filter.provider;
  part.model = filter.model;
  part.alias = filter.alias;
  part.only_failed = filter.only_failed;
  return part;
}

sums::Filter FilterOfCallers(const sums::Filter& filter) {
  sums::Filter part;
  part.key = filter.key;
  part.path = filter.path;
  part.person = filter.person;
  return part;
}

bool NarrowsResults(const LogQuery& query) {
  const sums::Filter& filter = query.filter;
  const bool names_target = !filter.provider.empty() || !filter.model.empty() || !filter.alias.empty();
  const bool needs_flag = filter.only_failed || query.only_with_findings || query.only_long_prompts;
  return names_target || needs_flag || query.statuses.has_value();
}

// Returns the SQL condition that the callers of the filter meet, and its parameter. "" if it has all callers.
std::pair<std::string, std::string_view> ConditionOnCallers(const sums::Filter& filter) {
  if (!filter.person.empty()) {
    return {std::string(schema::kPersonOfCaller) + " IN (?1, '')", filter.person};
  }
  if (filter.path.size() > 1 && !filter.path.contains('\n')) {
    return {"user_path >= ?1 AND user_path < ?1 || '0'", filter.path};  // '0' follows '/'.
  }
  if (!filter.key.empty()) {
    return {"auth_key_id = ?1", filter.key};
  }
  // The administrator of several teams has a path on each line.
  return {filter.path.size() > 1 ? "instr(?1, char(10))" : "", filter.path};
}

}  // namespace

// One call of ForEach.
class LogSearch::Pass {
 public:
  Pass(LogSearch& search, const LogQuery& query, schema::UsageVisitor visit)
      : search_(search),
        query_(query),
        visit_(visit),
        // No id is below the start of its request.
        first_id_(std::max(query.first_id, query.since_us)),
        uses_terms_(!query.terms.ranges.empty() && (query.is_wanted_caller == nullptr ||
                                                    search.PathsOfCallers(query.is_wanted_caller) == StringSet())) {
    if (query.is_only_caller != nullptr) {
      path_terms_ = search.PathsOfCallers(query.is_only_caller).transform(Terms::OfConversationsOn);
    }
    if (!uses_terms_) {
      caller_terms_ = search.TermsOfCallers(query.filter);
    }
  }

  absl::StatusOr<int64_t> Run() {
    int64_t last_id = query_.last_id;
    for (auto segment = search_.segments_.rbegin(); segment != search_.segments_.rend(); ++segment) {
      AURORA_RETURN_IF_ERROR(Scan({segment->reach_id, last_id}));
      AURORA_RETURN_IF_ERROR(ReadSegment(*segment, std::min(last_id, segment->last_id)));
      last_id = std::min(last_id, segment->first_id - 1);
    }
    AURORA_RETURN_IF_ERROR(Scan({-1, last_id}));
    return unread_id_;
  }

 private:
  using Ids = std::optional<std::vector<int64_t>>;  // in descending order; absent if the index does not help

  absl::Status ReadSegment(const Segment& segment, int64_t last_id) {
    if (ended_ || last_id < segment.first_id || segment.newest_start_us < query_.since_us ||
        segment.oldest_start_us >= query_.until_us) {
      return absl::OkStatus();
    }
    last_id = std::min(last_id - segment.longest_us, query_.until_us) + segment.longest_us;
    absl::StatusOr<Ids> ids = FindIds(segment);
    if (ids.ok() && ids->has_value()) {
      std::erase_if(**ids, [&](int64_t id) { return id > last_id || id < first_id_; });
      return schema::ForUsageRows(*search_.log_.db(), **ids, std::bind_front(&Pass::Visit, this), proceed_);
    }
    if (ids.ok() && SumsSuffice(segment) && OfferSums(segment).value_or(false)) {
      return absl::OkStatus();
    }
    return Scan({segment.first_id - 1, last_id});
  }

  // Returns the ids of all wanted rows and perhaps of others.
  absl::StatusOr<Ids> FindIds(const Segment& segment) {
    sqlite::Database& index = *search_.index_;
    Ids ids;
    if (path_terms_.has_value() && PostingReader::HasPaths(index, segment).value_or(false)) {
      AURORA_RETURN_IF_ERROR(Intersect(segment, *path_terms_, ids));
    }
    if (uses_terms_) {
      AURORA_RETURN_IF_ERROR(Intersect(segment, query_.terms, ids));
      return ids;
    }

    const bool has_conditions = caller_terms_.has_value() || NarrowsResults(query_);
    if (!has_conditions || !PostingReader::HasCallers(index, segment).value_or(false)) {
      return ids;
    }
    if (caller_terms_.has_value()) {
      AURORA_RETURN_IF_ERROR(Intersect(segment, *caller_terms_, ids));
    }
    if (NarrowsResults(query_) && (!ids.has_value() || !ids->empty())) {
      AURORA_ASSIGN_OR_RETURN(const Terms results,
                              postings_.TermsOfResults(index, segment, std::bind_front(&Pass::IsWanted, this)));
      AURORA_RETURN_IF_ERROR(Intersect(segment, results, ids));
    }
    // A scan reads most rows of a segment faster than a lookup of each.
    const bool has_most_rows = ids.has_value() && 4 * std::ssize(*ids) > 3 * segment.rows;
    return has_most_rows ? std::nullopt : std::move(ids);
  }

  absl::Status Intersect(const Segment& segment, const Terms& terms, Ids& ids) {
    AURORA_ASSIGN_OR_RETURN(std::vector<int64_t> found, postings_.Find(*search_.index_, segment, terms));
    if (ids.has_value()) {
      std::erase_if(found, [&ids](int64_t id) { return !std::ranges::binary_search(*ids, id, std::greater()); });
    }
    std::ranges::sort(found, std::greater());
    ids = std::move(found);
    return absl::OkStatus();
  }

  bool IsWanted(const RowResult& result) const {
    if ((query_.only_with_findings && !result.has_findings) || (query_.only_long_prompts && !result.has_long_prompt)) {
      return false;
    }

    sums::Cell cell;
    cell.names[sums::kProvider] = result.provider;
    cell.names[sums::kModel] = result.model;
    cell.names[sums::kAlias] = result.alias;
    cell.failed = result.failed;
    const auto [first, last] = query_.statuses.value_or(std::pair(result.status, result.status));
    return result.status >= first && result.status <= last && of_results_.Matches(cell);
  }

  bool SumsSuffice(const Segment& segment) const {
    return query_.take_sessions && segment.summed && segment.last_id <= query_.last_id &&
           segment.oldest_start_us >= query_.since_us && segment.newest_start_us < query_.until_us;
  }

  // False: the segment has none.
  absl::StatusOr<bool> OfferSums(const Segment& segment) {
    AURORA_ASSIGN_OR_RETURN(
        sqlite::Statement s,
        search_.index_->Prepare("SELECT cells FROM session_sums WHERE segment = ?1 AND cells IS NOT NULL"));
    AURORA_ASSIGN_OR_RETURN(const bool found, s.Bind(1, segment.id).Step());
    if (found && Proceed(segment.last_id)) {
      ended_ = !query_.take_sessions(s.Blob(0));
    }
    return found;
  }

  absl::Status Scan(sums::Interval ids) {
    ids.after = std::max(ids.after, first_id_ - 1);
    if (ended_ || ids.last <= ids.after) {
      return absl::OkStatus();
    }
    return schema::ForEachUsageRow(*search_.log_.db(), {ids.after + 1, ids.last, true},
                                   std::bind_front(&Pass::Visit, this), query_.text, proceed_);
  }

  bool Visit(const schema::UsageRow& row) {
    ended_ = row.started_at_us >= query_.since_us && row.started_at_us < query_.until_us && !visit_(row);
    return !ended_;
  }

  bool Proceed(int64_t id) {
    if (std::exchange(advanced_, true) && std::chrono::steady_clock::now() >= search_.deadline_) {
      unread_id_ = id;
      ended_ = true;
    }
    return !ended_;
  }

  LogSearch& search_;
  const LogQuery& query_;
  const schema::UsageVisitor visit_;
  const int64_t first_id_;
  const bool uses_terms_;
  std::optional<Terms> path_terms_;
  std::optional<Terms> caller_terms_;
  const sums::Filter of_results_ = FilterOfResults(query_.filter);
  const schema::UsageProgress proceed_ = [this](int64_t id) { return Proceed(id); };
  PostingReader postings_;
  bool advanced_ = false;
  bool ended_ = false;
  int64_t unread_id_ = 0;
};

absl::StatusOr<LogSearch> LogSearch::Open(const std::string& traffic_path, Duration time_limit) {
  LogSearch search;
  AURORA_ASSIGN_OR_RETURN(search.log_, UsageLog::Open(traffic_path, std::nullopt));
  if (search.log_.db() != nullptr) {
    AURORA_RETURN_IF_ERROR(search.log_.db()->Execute("BEGIN"));  // Closing the connection ends the snapshot.
    search.OpenIndex(schema::TrafficIndexPath(traffic_path)).IgnoreError();
  }
  search.deadline_ = std::chrono::steady_clock::now() + std::chrono::microseconds(time_limit.micros());
  return search;
}

absl::Status LogSearch::OpenIndex(const std::string& path) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database index, schema::OpenTrafficIndexForRead(path));
  AURORA_RETURN_IF_ERROR(index.Execute("BEGIN"));
  AURORA_ASSIGN_OR_RETURN(segments_, ReadSegments(index, *log_.db()));
  std::erase_if(segments_, [](const Segment& segment) { return !segment.valid; });
  index_ = std::make_unique<sqlite::Database>(std::move(index));
  return absl::OkStatus();
}

absl::StatusOr<int64_t> LogSearch::ForEach(const LogQuery& query, schema::UsageVisitor visit) {
  return log_.db() == nullptr ? 0 : Pass(*this, query, visit).Run();
}

std::optional<StringSet> LogSearch::PathsOfCallers(
    absl::FunctionRef<bool(std::string_view, std::string_view)> matches) {
  StringSet paths;
  const auto find = [&]() -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, index_->Prepare("SELECT auth_key_id, user_path FROM caller"));
    while (true) {
      AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
      if (!more) {
        return absl::OkStatus();
      }
      if (matches(s.Text(0), s.Text(1))) {
        paths.emplace(s.Text(1));
      }
    }
  };
  return index_ != nullptr && find().ok() ? std::optional(std::move(paths)) : std::nullopt;
}

std::optional<Terms> LogSearch::TermsOfCallers(const sums::Filter& filter) {
  constexpr size_t kCallersMax = 256;
  const auto [condition, parameter] = ConditionOnCallers(filter);
  if (index_ == nullptr || condition.empty()) {
    return std::nullopt;
  }

  const sums::Filter wanted = FilterOfCallers(filter);
  std::vector<std::pair<std::string, std::string>> callers;
  const auto find = [&]() -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                            index_->Prepare("SELECT auth_key_id, user_path FROM caller WHERE " + condition));
    s.BindText(1, parameter);
    while (callers.size() <= kCallersMax) {
      AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
      if (!more) {
        break;
      }
      sums::Cell cell;
      cell.names[sums::kKey] = s.Text(0);
      cell.names[sums::kPath] = s.Text(1);
      if (wanted.Matches(cell)) {
        callers.emplace_back(s.Text(0), s.Text(1));
      }
    }
    return absl::OkStatus();
  };
  return find().ok() && callers.size() <= kCallersMax ? std::optional(Terms::OfCallers(callers)) : std::nullopt;
}

absl::Status LogSearch::Describe(v1::NodePart* part) {
  const absl::StatusOr<int64_t> first_id = log_.FirstId();
  if (first_id.ok()) {
    SetLogStart(*first_id, part);
  }
  // A damaged oldest batch must not fail a query that does not need it.
  return absl::IsDataLoss(first_id.status()) ? absl::OkStatus() : first_id.status();
}

void SetLogStart(int64_t first_id, v1::NodePart* part) {
  using google::protobuf::util::TimeUtil;
  const auto now = std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1);
  *part->mutable_log_starts_at() = TimeUtil::MicrosecondsToTimestamp(first_id > 0 ? first_id : now);
}

}  // namespace aurora::traffic
