#include "controlplane/bucket/log_archive/reader.h"

#include <algorithm>
#include <span>
#include <utility>

#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/bucket/log_archive/piece.h"
#include "shared/base/status.h"

namespace aurora::log_archive {
namespace {

// No request is expected to last longer, so the indexes of later days are not fetched.
constexpr int64_t kLongestRequestUs = traffic::kDayUs;
constexpr size_t kPrefetchedPiecesMax = 64;
constexpr size_t kPrefetchedIndexesMax = 8;

}  // namespace

// One walk through the days. If a piece has been merged meanwhile, it lists the bucket again and continues there.
class Reader::Pass {
 public:
  enum class Limit : uint8_t { kStopsInTime, kCompletes };

  Pass(Reader& reader, const traffic::LogQuery& query, Order order, Limit limit)
      : reader_(reader),
        objects_(*reader.objects_),
        query_(query),
        order_(order),
        limit_(limit),
        first_id_(std::max({query.first_id, query.since_us, reader.scope_.first_id})),
        last_id_(query.last_id) {}

  // Only the pieces for which this returns true are fetched.
  using Choice = absl::FunctionRef<bool(const v1::LogPieceInfo&)>;

  // Returns what RequestLog::ForEach does.
  absl::StatusOr<int64_t> Run(Choice chooses, RowVisitor visit) {
    if (!reader_.days_.has_value()) {
      AURORA_RETURN_IF_ERROR(reader_.List(Objects::Age::kRecent));
    }
    while (true) {
      const absl::Status status = ReadDays(chooses, visit);
      if (absl::IsDeadlineExceeded(status) && MayStop()) {
        return last_id_;
      }
      if (!absl::IsAborted(status)) {
        return status.ok() ? absl::StatusOr<int64_t>(0) : status;
      }
      AURORA_RETURN_IF_ERROR(reader_.List(Objects::Age::kFresh));
    }
  }

 private:
  using Day = ListedDays::value_type;

  absl::Status ReadDays(Choice chooses, RowVisitor visit) {
    std::vector<const Day*> days;
    for (const Day& day : *reader_.days_) {
      const int64_t begins = day.first * traffic::kDayUs;
      if (begins + traffic::kDayUs > first_id_ && begins <= last_id_ && begins - kLongestRequestUs < query_.until_us) {
        days.push_back(&day);
      }
    }
    if (order_ == Order::kNewestFirst) {
      std::ranges::reverse(days);
    }

    for (size_t i = 0; i < days.size() && !has_ended_; ++i) {
      // Most queries end on their first day, so the number of indexes that are fetched ahead grows.
      for (size_t ahead = i + 1; ahead < days.size() && ahead <= i + std::min(i, kPrefetchedIndexesMax); ++ahead) {
        if (const auto& [day, listed] = *days[ahead]; !listed.index_etag.empty()) {
          objects_.Prefetch(reader_.layout_.IndexName(day), listed.index_etag);
        }
      }
      AURORA_RETURN_IF_ERROR(ReadDay(*days[i], chooses, visit));
    }
    return absl::OkStatus();
  }

  absl::Status ReadDay(const Day& day, Choice chooses, RowVisitor visit) {
    Reach({day.first * traffic::kDayUs - 1, (day.first + 1) * traffic::kDayUs - 1});
    AURORA_ASSIGN_OR_RETURN(const v1::LogDay index, ReadIndex(day));
    const bool has_caller = query_.is_wanted_caller != nullptr && HasWantedCaller(index);

    std::vector<const v1::LogPieceInfo*> pieces;
    const auto consider = [&](const v1::LogPieceInfo& piece) {
      int64_t& last_id = reader_.findings_.last_ids[piece.node_id()];
      last_id = std::max(last_id, piece.last_id());
      if (IsInRange(piece) && (has_caller || MayHave(piece, query_.terms)) && chooses(piece)) {
        pieces.push_back(&piece);
      }
    };
    std::ranges::for_each(index.pieces(), consider);
    std::ranges::for_each(day.second.added, consider);

    const auto visit_in_range = [&](const schema::UsageRow& row, const v1::LogPieceInfo& piece, int64_t revision) {
      const bool is_in_ids = row.id >= first_id_ && row.id <= last_id_ && row.id < EndOf(piece);
      const bool is_in_time = row.started_at_us >= query_.since_us && row.started_at_us < query_.until_us;
      has_ended_ = is_in_ids && is_in_time && !visit(row, piece, revision);
      return !has_ended_;
    };
    const auto load = [this](PieceInfos next) { return Load(next); };
    return MergeRows(std::move(pieces), order_, query_.text, load, visit_in_range);
  }

  // Without its index, the nodes of a day are unknown, so they are reported as gone.
  absl::StatusOr<v1::LogDay> ReadIndex(const Day& day) {
    if (day.second.index_etag.empty()) {
      return v1::LogDay();
    }
    const std::string name = reader_.layout_.IndexName(day.first);
    const absl::StatusOr<std::string> bytes = Get(name, day.second.index_etag);
    absl::StatusOr<v1::LogDay> index = bytes.ok() ? DecryptIndex(reader_.vault_, name, *bytes) : bytes.status();
    if (IsUnreadable(index.status())) {
      reader_.findings_.problem = index.status();
      return v1::LogDay();
    }
    return index;
  }

  bool HasWantedCaller(const v1::LogDay& index) const {
    return index.has_more_callers() || std::ranges::any_of(index.callers(), [this](const v1::LogDay::Caller& caller) {
             return query_.is_wanted_caller(caller.auth_key_id(), caller.user_path());
           });
  }

  // Returns the id from which the piece's node has its rows itself.
  int64_t EndOf(const v1::LogPieceInfo& piece) const {
    const auto present = reader_.scope_.present.find(piece.node_id());
    return present == reader_.scope_.present.end() ? INT64_MAX : present->second;
  }

  bool IsInRange(const v1::LogPieceInfo& piece) const {
    const std::string& wanted_node = reader_.scope_.node_id;
    const bool is_of_node = wanted_node.empty() || piece.node_id() == wanted_node;
    const bool has_ids = piece.last_id() >= first_id_ && piece.first_id() <= last_id_;
    return is_of_node && has_ids && piece.first_id() < EndOf(piece) && piece.oldest_start_us() < query_.until_us;
  }

  // Aborted: the bucket must be listed again.
  absl::StatusOr<v1::LogPiece> Load(PieceInfos next) {
    const v1::LogPieceInfo& info = *next.front();
    Reach({info.first_id() - 1, info.last_id()});
    ++loaded_;
    for (const v1::LogPieceInfo* const later : next.first(std::min({next.size(), 2 * loaded_, kPrefetchedPiecesMax}))) {
      objects_.Prefetch(later->name(), "");
    }

    const absl::StatusOr<std::string> bytes = Get(info.name(), "");
    if (absl::IsNotFound(bytes.status()) && missed_.insert(info.name()).second) {
      return absl::AbortedError("the piece may have been merged");
    }
    absl::StatusOr<v1::LogPiece> piece = bytes.ok() ? DecryptPiece(reader_.vault_, info, *bytes) : bytes.status();
    if (IsUnreadable(piece.status())) {
      reader_.findings_.damaged.insert(info.node_id());
      return v1::LogPiece();
    }
    return piece;
  }

  absl::StatusOr<std::string> Get(const std::string& name, const std::string& version) {
    if (MayStop() && objects_.IsTimeOut()) {
      return absl::DeadlineExceededError("the time is out");
    }
    return objects_.Get(name, version, MayStop() ? Objects::Wait::kUntilTimeIsOut : Objects::Wait::kLonger);
  }

  // All rows that come before these have been visited.
  void Reach(sums::Interval ids) {
    if (order_ == Order::kNewestFirst) {
      last_id_ = std::min(last_id_, ids.last);
    } else {
      first_id_ = std::max(first_id_, ids.after + 1);
    }
  }

  // A search may end for lack of time only once its next page would begin at an earlier row.
  bool MayStop() const { return limit_ == Limit::kStopsInTime && last_id_ < query_.last_id; }

  Reader& reader_;
  Objects& objects_;
  const traffic::LogQuery& query_;
  const Order order_;
  const Limit limit_;

  // The rows that remain to be visited.
  int64_t first_id_;
  int64_t last_id_;
  bool has_ended_ = false;
  size_t loaded_ = 0;
  std::set<std::string> missed_;  // the pieces that were not found once
};

Reader::Reader(std::unique_ptr<Objects> objects, const bucket::Vault& vault, Layout layout, traffic::FormerScope scope)
    : objects_(std::move(objects)), vault_(vault), layout_(std::move(layout)), scope_(std::move(scope)) {}

absl::Status Reader::List(Objects::Age age) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed,
                          objects_->List(layout_.ListPrefix(), scope_.is_polled ? age : Objects::Age::kFresh));
  days_ = layout_.Parse(listed);
  return absl::OkStatus();
}

absl::StatusOr<int64_t> Reader::ForEach(const traffic::LogQuery& query, schema::UsageVisitor visit) {
  return Pass(*this, query, Order::kNewestFirst, Pass::Limit::kStopsInTime)
      .Run([](const v1::LogPieceInfo& /*piece*/) { return true; },
           [visit](const schema::UsageRow& row, const v1::LogPieceInfo&, int64_t) { return visit(row); });
}

absl::StatusOr<std::set<std::string>> Reader::Regions(sums::Interval ids) {
  std::set<std::string> regions;
  const auto note = [&regions](const v1::LogPieceInfo& piece) {
    regions.insert(piece.region());
    return false;
  };
  const traffic::LogQuery query = {.first_id = ids.after + 1, .last_id = ids.last};
  Pass pass(*this, query, Order::kNewestFirst, Pass::Limit::kCompletes);
  AURORA_RETURN_IF_ERROR(pass.Run(note, [](const auto&, const auto&, int64_t) { return true; }).status());
  return regions;
}

absl::Status Reader::ScanRegion(const std::string& region, sums::Interval ids, bool newest_first,
                                schema::UsageVisitor visit) {
  const traffic::LogQuery query = {.first_id = ids.after + 1, .last_id = ids.last};
  return Pass(*this, query, newest_first ? Order::kNewestFirst : Order::kOldestFirst, Pass::Limit::kCompletes)
      .Run([&region](const v1::LogPieceInfo& piece) { return piece.region() == region; },
           [visit](const schema::UsageRow& row, const v1::LogPieceInfo&, int64_t) { return visit(row); })
      .status();
}

absl::Status Reader::Scan(const traffic::LogQuery& query, RowVisitor visit) {
  return Pass(*this, query, Order::kOldestFirst, Pass::Limit::kCompletes)
      .Run([](const v1::LogPieceInfo& /*piece*/) { return true; }, visit)
      .status();
}

}  // namespace aurora::log_archive
