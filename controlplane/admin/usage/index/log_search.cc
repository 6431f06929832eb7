#include "controlplane/admin/usage/index/log_search.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <google/protobuf/util/time_util.h>

#include "shared/base/status.h"
#include "shared/schema/traffic_index_db.h"

namespace aurora::traffic {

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
    if (std::optional<Terms> callers = uses_terms_ ? std::nullopt : search.TermsOfCallers(query)) {
      conditions_.push_back(*std::move(callers));
    }
    if (query.only_failed) {
      conditions_.push_back(Terms::OfFailures());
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
  absl::Status ReadSegment(const Segment& segment, int64_t last_id) {
    if (ended_ || last_id < segment.first_id || segment.newest_start_us < query_.since_us ||
        segment.oldest_start_us >= query_.until_us) {
      return absl::OkStatus();
    }
    last_id = std::min(last_id - segment.longest_us, query_.until_us) + segment.longest_us;
    if (const std::vector<const Terms*> lookups = LookupsIn(segment); !lookups.empty()) {
      if (auto ids = FindIds(segment, lookups); ids.ok()) {
        std::erase_if(*ids, [&](int64_t id) { return id > last_id || id < first_id_; });
        return schema::ForUsageRows(*search_.log_.db(), *ids, std::bind_front(&Pass::Visit, this), proceed_);
      }
    } else if (SumsSuffice(segment) && OfferSums(segment).value_or(false)) {
      return absl::OkStatus();
    }
    return Scan({segment.first_id - 1, last_id});
  }

  // Each wanted row is in the result of each lookup.
  std::vector<const Terms*> LookupsIn(const Segment& segment) const {
    std::vector<const Terms*> lookups;
    if (path_terms_.has_value() && PostingReader::HasPaths(*search_.index_, segment).value_or(false)) {
      lookups.push_back(&*path_terms_);
    }
    if (uses_terms_) {
      lookups.push_back(&query_.terms);
    } else if (!conditions_.empty() && PostingReader::HasCallers(*search_.index_, segment).value_or(false)) {
      for (const Terms& terms : conditions_) {
        lookups.push_back(&terms);
      }
    }
    return lookups;
  }

  absl::StatusOr<std::vector<int64_t>> FindIds(const Segment& segment, const std::vector<const Terms*>& lookups) {
    AURORA_ASSIGN_OR_RETURN(std::vector<int64_t> ids, postings_.Find(*search_.index_, segment, *lookups.front()));
    for (size_t i = 1; i < lookups.size() && !ids.empty(); ++i) {
      AURORA_ASSIGN_OR_RETURN(const std::vector<int64_t> others, postings_.Find(*search_.index_, segment, *lookups[i]));
      std::erase_if(ids, [&others](int64_t id) { return !std::ranges::binary_search(others, id, std::greater()); });
    }
    return ids;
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
  std::vector<Terms> conditions_;  // of the callers and of failures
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

std::optional<Terms> LogSearch::TermsOfCallers(const LogQuery& query) {
  constexpr size_t kCallersMax = 256;
  if (index_ == nullptr || (query.only_key.empty() && query.is_only_path == nullptr)) {
    return std::nullopt;
  }

  std::vector<std::pair<std::string, std::string>> callers;
  const auto find = [&]() -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(
        sqlite::Statement s,
        index_->Prepare(query.only_key.empty() ? "SELECT auth_key_id, user_path FROM caller"
                                               : "SELECT auth_key_id, user_path FROM caller WHERE auth_key_id = ?1"));
    if (!query.only_key.empty()) {
      s.BindText(1, query.only_key);
    }
    while (callers.size() <= kCallersMax) {
      AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
      if (!more) {
        break;
      }
      if (query.is_only_path == nullptr || query.is_only_path(s.Text(1))) {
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
