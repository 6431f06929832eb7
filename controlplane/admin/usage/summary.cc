#include "controlplane/admin/usage/summary.h"

#include <algorithm>
#include <set>
#include <utility>

#include "controlplane/admin/usage/former_nodes.h"
#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/log_report.h"
#include "controlplane/admin/usage/weeks.h"
#include "shared/base/status.h"
#include "shared/schema/sums_db.h"

namespace aurora::traffic {
namespace {

using sums::TimeUnit;
using Gaps = v1::UsageGapsRequest::Gaps;

constexpr int64_t kTimeMaxUs = sums::kTimeMaxS * kSecondUs;

int64_t RoundUp(int64_t value, int64_t unit) {
  return (value + unit - 1) / unit * unit;
}

void SetSeconds(int64_t unix_s, google::protobuf::Timestamp* time) {
  time->set_seconds(unix_s);
  time->set_nanos(0);
}

void SetUnixMs(int64_t unix_ms, google::protobuf::Timestamp* time) {
  time->set_seconds(unix_ms / 1000);
  time->set_nanos(static_cast<int32_t>(unix_ms % 1000) * 1'000'000);
}

// When the requests of a block may have started.
sums::TimeRange StartsOf(const Block& block) {
  return {(block.day * kDayUs - block.header.longest_us()) / kSecondUs - 1, block.last_id / kSecondUs + 1};
}

absl::Status TooManyGroups() {
  return ResourceExhausted("the report has more than " + std::to_string(kCellsMax) +
                           " groups; use fewer groupings, a filter or a shorter time range");
}

// What a node needs to know of the question's sender.
struct Summed {
  sums::Intervals ids;
  int64_t floor_id = 0;
  bool stale = false;  // the prices have changed since
};

Summed SummedOf(const Gaps& gaps, const OwnState& own, UsageLog& log) {
  Summed summed{{}, own.floor_id};
  for (const v1::UsageCoverage& coverage : gaps.covered()) {
    if (coverage.source() != own.node_id) {
      continue;
    }
    summed.floor_id = std::clamp(coverage.folded_id(), own.floor_id, std::max(own.floor_id, kTimeMaxUs));
    summed.stale = coverage.priced_at_ms() < own.priced_at_ms;
    for (int i = 0; i + 1 < coverage.bounds_size(); i += 2) {
      const int64_t last_id = std::clamp<int64_t>(coverage.bounds(i + 1), 1, kTimeMaxUs);
      if (!summed.stale) {
        summed.ids.Add({coverage.bounds(i), last_id});
      } else if (log.FirstId({last_id - 1, last_id}).value_or(last_id) == 0) {
        // The log has lost rows that the sender has, so it cannot stand in for the blocks up to there.
        summed.floor_id = std::max(summed.floor_id, last_id);
      }
    }
  }
  return summed;
}

absl::Status AddGaps(UsageLog& log, const v1::GetUsageSummaryRequest& request, const Gaps& gaps, const Summed& summed,
                     sums::Cells* cells) {
  const int64_t since = MicrosOf(request.since());
  const int64_t until = MicrosOf(request.until());
  const int64_t inner_since = std::clamp(gaps.inner_since_us(), int64_t{0}, kTimeMaxUs);
  const int64_t inner_until = std::clamp(gaps.inner_until_us(), int64_t{0}, kTimeMaxUs);
  const int64_t longest = std::clamp(gaps.longest_us(), int64_t{0}, kTimeMaxUs);
  sums::Intervals read;
  for (const sums::Interval gap : summed.ids.Gaps({since - 1, INT64_MAX})) {
    read.Add(gap);
  }
  read.Add(since < inner_since ? sums::Interval{since - 1, inner_since + longest} : sums::Interval());
  read.Add(inner_until < until ? sums::Interval{inner_until - 1, until + longest} : sums::Interval());
  const std::string text(TextOfMatches(FilterOf(request.filter()), request.filter().session()));
  RowAdder adder(FilterOf(request.filter()), cells);
  const auto add = [&](const schema::UsageRow& row) {
    const int64_t start = row.started_at_us;
    if (start >= since && start < until &&
        (start < inner_since || start >= inner_until || !summed.ids.Contains(row.id))) {
      adder.Add(row);
    }
    return cells->size() <= kCellsMax;
  };
  for (const sums::Interval ids : read.all()) {
    AURORA_RETURN_IF_ERROR(log.ForEach({std::max(ids.after, summed.floor_id), ids.last}, false, add, text));
  }
  return absl::OkStatus();
}

}  // namespace

int64_t MicrosOf(const google::protobuf::Timestamp& time) {
  return std::clamp<int64_t>(time.seconds(), 0, sums::kTimeMaxS) * kSecondUs + std::max(time.nanos(), 0) / 1000;
}

sums::Filter FilterOf(const v1::UsageFilter& filter) {
  return {filter.auth_key_id(), filter.user_path(), filter.provider(),
          filter.model(),       filter.alias(),     filter.errors(),
          filter.tag(),         filter.person(),    {filter.namesakes().begin(), filter.namesakes().end()}};
}

absl::Status SetRange(int64_t now_ms, int64_t hours_since_ms, v1::GetUsageSummaryRequest* request) {
  if (!request->period().empty()) {
    if (request->has_since() || request->has_until()) {
      return InvalidArgument("period: is not allowed together with since or until");
    }
    AURORA_ASSIGN_OR_RETURN(const sums::TimeRange range, sums::ParsePeriod(request->period(), now_ms / 1000));
    SetSeconds(range.since_s, request->mutable_since());
    SetSeconds(range.until_s, request->mutable_until());
    request->clear_period();
  }
  if (!request->has_until()) {
    SetUnixMs(now_ms, request->mutable_until());
  }
  if (!request->has_since()) {
    SetUnixMs(now_ms - kDayMs, request->mutable_since());
  }
  const int64_t since = MicrosOf(request->since());
  const int64_t until = MicrosOf(request->until());
  if (since > until) {
    return InvalidArgument("since: is after until");
  }
  if (!request->time_zone().empty()) {
    return absl::OkStatus();
  }
  if (since < hours_since_ms * 1000 && since < until) {
    SetSeconds(since / kDayUs * sums::kDayS, request->mutable_since());
  }
  if (until < hours_since_ms * 1000 && since < until) {
    SetSeconds(RoundUp(until, kDayUs) / kSecondUs, request->mutable_until());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> AnswerSummary(const std::string& traffic_path, const OwnState& own,
                                          const std::string& question) {
  v1::GetUsageSummaryRequest request;
  v1::UsageGapsRequest asked;
  if (!request.ParseFromString(question) || !asked.ParseFromString(question)) {
    return InvalidArgument("the query cannot be read");
  }
  AURORA_ASSIGN_OR_RETURN(const sums::Grouping grouping,
                          sums::Grouping::Parse(request.group_by(), request.filter().user_path()));
  AURORA_ASSIGN_OR_RETURN(UsageLog log, UsageLog::Open(traffic_path, kQueryWithin));
  const Summed summed = grouping.needs_log() ? Summed() : SummedOf(asked.gaps(), own, log);
  sums::Cells cells(grouping.selection());
  int64_t unread_id = 0;
  if (grouping.needs_log()) {
    AURORA_ASSIGN_OR_RETURN(unread_id, SumLog(traffic_path, request, grouping, kQueryWithin, &cells));
  } else {
    AURORA_RETURN_IF_ERROR(AddGaps(log, request, asked.gaps(), summed, &cells));
  }
  if (cells.size() > kCellsMax) {
    return TooManyGroups();
  }
  AURORA_ASSIGN_OR_RETURN(const int64_t first_id, log.FirstId());
  v1::UsageGapsResponse response;
  response.mutable_gaps()->set_unread_id(unread_id);
  response.mutable_gaps()->set_cells(cells.Encode());
  response.mutable_gaps()->set_first_id(first_id == 0 ? 0 : std::max(first_id, summed.floor_id + 1));
  response.mutable_gaps()->set_whole_log(summed.stale);
  response.mutable_gaps()->set_knows_tags(true);
  response.mutable_gaps()->set_knows_people(true);
  return response.SerializeAsString();
}

Summary::Summary(const v1::GetUsageSummaryRequest& request, const sums::Grouping& grouping,
                 const sums::Selection& selection)
    : request_(request), grouping_(grouping), filter_(FilterOf(request.filter())), cells_(selection) {}

absl::StatusOr<std::unique_ptr<Summary>> Summary::Begin(const v1::GetUsageSummaryRequest& request,
                                                        const Sources& sources) {
  AURORA_ASSIGN_OR_RETURN(const sums::Grouping grouping,
                          sums::Grouping::Parse(request.group_by(), request.filter().user_path()));
  sums::Selection selection = grouping.selection();
  selection.latencies = sources.latencies;
  std::unique_ptr<Summary> summary(new Summary(request, grouping, selection));
  summary->omitted_ = sources.omitted;
  const int64_t since = MicrosOf(request.since());
  const int64_t until = MicrosOf(request.until());
  const bool by_minute = selection.unit == TimeUnit::kMinute;
  if (by_minute && until - since > kDayUs + kHourUs) {
    return InvalidArgument("group_by: minute needs a time range of at most one day");
  }
  summary->outer_ = {since / kHourUs * sums::kHourS, RoundUp(until, kHourUs) / kSecondUs};
  // No block has later rows than those of now, so the current hour is as good as a whole one.
  const int64_t inner_since = RoundUp(since, kHourUs) / kSecondUs;
  const int64_t inner_until = until >= sources.now_ms * 1000 ? summary->outer_.until_s : until / kHourUs * sums::kHourS;
  summary->inner_ = {inner_since, std::max(inner_since, inner_until)};
  v1::UsageGapsRequest asked;
  Gaps* const gaps = asked.mutable_gaps();
  gaps->set_accepts_partial(true);
  gaps->set_inner_since_us(summary->inner_.since_s * kSecondUs);
  gaps->set_inner_until_us(summary->inner_.until_s * kSecondUs);
  if (!sources.sums_path.empty() && !grouping.needs_log() && since < until) {
    AURORA_RETURN_IF_ERROR(summary->ReadHeaders(sources, gaps));
  }
  summary->question_ = request.SerializeAsString() + asked.SerializeAsString();
  return summary;
}

bool Summary::Selects(const std::string& node_id) const {
  return (request_.node_id().empty() || request_.node_id() == node_id) && !omitted_.contains(node_id);
}

absl::Status Summary::ReadHeaders(const Sources& sources, Gaps* gaps) {
  AURORA_ASSIGN_OR_RETURN(db_, schema::OpenSumsForRead(sources.sums_path));
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction snapshot, sqlite::Transaction::BeginRead(*db_));
  snapshot_.emplace(std::move(snapshot));
  read_ = sources.members;
  AURORA_ASSIGN_OR_RETURN(blocks_, FindWithSpansOf(*db_, outer_.since_s / sums::kDayS, &read_));
  std::map<std::string, v1::UsageCoverage> known;
  for (const Block& block : blocks_) {
    AddSpans(block.header, &coverage_);
    for (const v1::UsageSpan& span : block.header.spans()) {
      v1::UsageCoverage& node = known[span.source()];
      node.set_folded_id(block.header.folded() ? std::max(node.folded_id(), span.last_id()) : node.folded_id());
      node.set_priced_at_ms(block.header.priced_at_ms());
    }
    if (block.day * kDayUs - block.header.longest_us() < outer_.until_s * kSecondUs) {
      gaps->set_longest_us(std::max(gaps->longest_us(), block.header.longest_us()));
    }
  }
  const NodeIds latest = LatestFormerNodes(coverage_, sources.members, kFormerNodesAskedMax);
  for (auto& [source, node] : known) {
    const std::span<const sums::Interval> ids = coverage_[source].all();
    const bool recent = latest.contains(source) || ids.back().last / 1000 > sources.now_ms - kMayBeMemberMs;
    if (!sources.members.contains(source) && (node.folded_id() == ids.back().last || !recent)) {
      continue;
    }
    asked_.insert(source);
    node.set_source(source);
    for (const sums::Interval interval : ids) {
      node.add_bounds(interval.after);
      node.add_bounds(interval.last);
    }
    *gaps->add_covered() = std::move(node);
  }
  return absl::OkStatus();
}

absl::StatusOr<sums::Intervals> Summary::SummedRows(const std::string& node_id) {
  if (!db_.has_value() || read_.contains(node_id)) {
    return coverage_[node_id];
  }
  return ReadFoldedRows(*db_, outer_.since_s / sums::kDayS, node_id);
}

absl::Status Summary::Accept(const std::string& node_id, const std::string& response) {
  v1::UsageGapsResponse parsed;
  if (!parsed.ParseFromString(response) || !parsed.has_gaps()) {
    return Internal("its response cannot be read");
  }
  const int64_t first_id = parsed.gaps().first_id() > 0 ? parsed.gaps().first_id() : INT64_MAX;
  AURORA_ASSIGN_OR_RETURN(const sums::Intervals summed, SummedRows(node_id));
  if (!asked_.contains(node_id) && summed.Overlaps({first_id - 1, INT64_MAX})) {
    return Unavailable("it has just rejoined");
  }
  // An empty time range only checks the cells, so that all or none of them are added.
  AURORA_RETURN_IF_ERROR(cells_.AddEncoded(parsed.gaps().cells(), {}, {0, 0}));
  AURORA_RETURN_IF_ERROR(cells_.AddEncoded(parsed.gaps().cells()));
  responded_[node_id] = {first_id, parsed.gaps().whole_log()};
  if (const int64_t unread_s = std::min(parsed.gaps().unread_id(), kTimeMaxUs) / kSecondUs; unread_s > 0) {
    return Unavailable("its requests before " + sums::TimeLabel(TimeUnit::kMinute, unread_s + 60) +
                       " were not all read in time; try again, or use a shorter time range");
  }
  return absl::OkStatus();
}

void Summary::AddResponse(const std::string& node_id, const absl::StatusOr<std::string>& response) {
  const absl::Status status =
      response.ok() && !omitted_.contains(node_id) ? Accept(node_id, *response) : response.status();
  v1::NodePart& part = report_.nodes.emplace_back();
  part.set_node_id(node_id);
  // This node has accepted the request, so only an older version rejects it.
  part.set_trouble(absl::IsInvalidArgument(status) ? "its version does not support this query"
                                                   : std::string(Std(status.message())));
  part.set_error(part.trouble());
  if (const auto node = responded_.find(node_id); node != responded_.end() && grouping_.needs_log()) {
    SetLogStart(node->second.first_id == INT64_MAX ? 0 : node->second.first_id, &part);
  }
}

FormerScope Summary::ScopeOfFormerRows() const {
  return FormerScope::Beside({report_.nodes.begin(), report_.nodes.end()}, request_.node_id());
}

absl::Status Summary::AddFormerRows(RequestLog& log) {
  AURORA_ASSIGN_OR_RETURN(const int64_t unread_id, SumLog(log, request_, grouping_, &cells_));
  if (cells_.size() > kCellsMax) {
    return TooManyGroups();
  }
  if (unread_id > 0) {
    return Unavailable("the time ran out at " + sums::TimeLabel(TimeUnit::kMinute, unread_id / kSecondUs) +
                       "; try again, or use a shorter time range");
  }
  return absl::OkStatus();
}

std::optional<sums::TimeRange> Summary::RangeOf(const Block& block) const {
  const auto node = responded_.find(block.source);
  const bool in_log = node != responded_.end() && block.last_id >= node->second.first_id;
  const sums::TimeRange range = in_log ? inner_ : outer_;
  const sums::TimeRange starts = StartsOf(block);
  const bool ends_earlier = block.last_id < MicrosOf(request_.since());
  if (!Selects(block.source) || (in_log && node->second.whole_log) || ends_earlier ||
      range.since_s >= std::min(starts.until_s, range.until_s) || range.until_s <= starts.since_s) {
    return std::nullopt;
  }
  return range;
}

absl::Status Summary::AddWeeks(sums::WeeklyRollup rollup) {
  // Weekly cells are by month, so only the start of a month may divide a block.
  const auto is_month = [](int64_t inner_s, int64_t outer_s) {
    return inner_s == outer_s && sums::StartOf(TimeUnit::kMonth, inner_s) == inner_s;
  };
  const bool since_month = is_month(inner_.since_s, outer_.since_s);
  const bool until_month = is_month(inner_.until_s, outer_.until_s);
  const sums::TimeRange months = {since_month ? inner_.since_s : 0, until_month ? inner_.until_s : sums::kTimeMaxS};
  std::map<int64_t, const Block*> usable;
  for (const Block& block : blocks_) {
    // The shards of one key are smaller than a week of all keys.
    if (!filter_.key.empty() && HasShardOfKey(*db_, block, filter_.key).value_or(false)) {
      continue;
    }
    const sums::TimeRange starts = StartsOf(block);
    if (RangeOf(block).has_value() && (since_month || starts.since_s >= inner_.since_s) &&
        (until_month || starts.until_s <= inner_.until_s)) {
      usable[block.id] = &block;
    }
  }
  std::set<int64_t> added;
  const auto take = [&](const std::vector<int64_t>& ids) {
    if (!std::ranges::all_of(ids, [&usable](int64_t id) { return usable.contains(id); })) {
      return false;
    }
    for (const int64_t id : ids) {
      added.insert(id);
      with_sums_.insert(usable[id]->source);
    }
    return true;
  };
  AURORA_RETURN_IF_ERROR(ReadWeeks(*db_, rollup, take, [&](std::string_view bytes) -> absl::Status {
    AURORA_RETURN_IF_ERROR(cells_.AddEncoded(bytes, filter_, months));
    return cells_.size() <= kCellsMax ? absl::OkStatus() : TooManyGroups();
  }));
  std::erase_if(blocks_, [&added](const Block& block) { return added.contains(block.id); });
  return absl::OkStatus();
}

absl::Status Summary::AddBlock(const Block& block) {
  const std::optional<sums::TimeRange> counted = RangeOf(block);
  if (!counted.has_value()) {
    return absl::OkStatus();
  }
  with_sums_.insert(block.source);
  const sums::TimeRange range = *counted;
  const sums::TimeRange starts = StartsOf(block);
  const auto cuts = [&](int64_t s) { return s % sums::kDayS != 0 && s > starts.since_s && s < starts.until_s; };
  const bool by_hour = grouping_.selection().unit == TimeUnit::kHour || cuts(range.since_s) || cuts(range.until_s);
  const auto read_days = [&] {
    return filter_.key.empty() ? ReadRollup(*db_, block, sums::CoarsestRollup(grouping_.selection(), filter_))
                               : ReadCellsOfKey(*db_, block, filter_.key);
  };
  AURORA_ASSIGN_OR_RETURN(const std::string bytes, by_hour ? ReadCells(*db_, block, true) : read_days());
  AURORA_ASSIGN_OR_RETURN(const TimeUnit unit, sums::UnitOfEncoded(bytes));
  if (unit == TimeUnit::kDay && !request_.time_zone().empty() && (cuts(range.since_s) || cuts(range.until_s))) {
    return FailedPrecondition("time_zone: the hours of " + sums::TimeLabel(unit, block.day * sums::kDayS) +
                              " are no longer kept, so this month is only available in UTC");
  }
  AURORA_RETURN_IF_ERROR(cells_.AddEncoded(bytes, filter_, {sums::StartOf(unit, range.since_s), range.until_s}));
  return cells_.size() <= kCellsMax ? absl::OkStatus() : TooManyGroups();
}

// A node whose kept sums are used gets `as_of` instead of `trouble`.
absl::Status Summary::NoteAbsent(absl::FunctionRef<int64_t(const std::string&)> caught_up_ms) {
  NodeIds listed = {""};  // folded blocks belong to no node
  for (const v1::NodePart& part : report_.nodes) {
    listed.insert(part.node_id());
  }
  Coverage counted;
  for (const std::string& node_id : with_sums_) {
    counted.emplace(node_id, coverage_[node_id]).first->second.Add({0, 1});
  }
  for (const std::string& node_id : LatestFormerNodes(counted, listed, kFormerNodesListedMax)) {
    report_.nodes.emplace_back().set_node_id(node_id);
    report_.nodes.back().set_trouble("it is no longer a member");
  }
  for (v1::NodePart& part : report_.nodes) {
    if (part.trouble().empty()) {
      continue;
    }
    AURORA_ASSIGN_OR_RETURN(const std::vector<Block> newest,
                            FindBlocks(*db_, "source = ?2 ORDER BY last_id DESC LIMIT ?1", 1, &part.node_id()));
    const int64_t as_of_ms = std::max(caught_up_ms(part.node_id()), newest.empty() ? 0 : newest.front().last_id / 1000);
    if (as_of_ms > 0) {
      part.mutable_as_of()->set_seconds(as_of_ms / 1000);
      part.set_silent(part.trouble());
      part.clear_trouble();
      part.clear_error();
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Report> Summary::Finish(absl::FunctionRef<int64_t(const std::string&)> caught_up_ms) {
  if (const auto rollup = sums::WeeklyRollupFor(grouping_.selection(), filter_);
      rollup.has_value() && !blocks_.empty()) {
    AURORA_RETURN_IF_ERROR(AddWeeks(*rollup));
  }
  for (const Block& block : blocks_) {
    AURORA_RETURN_IF_ERROR(AddBlock(block));
  }
  if (db_.has_value()) {
    AURORA_RETURN_IF_ERROR(NoteAbsent(caught_up_ms));
  }
  cells_.ForEach([this](const sums::Cell&, const sums::Sums& sums) { report_.total.Add(sums); });
  const size_t groups_max = grouping_.selection().names[sums::kTags] ? kCellsMax : SIZE_MAX;
  report_.groups = grouping_.Apply(cells_, groups_max);
  if (report_.groups.size() > groups_max) {
    return TooManyGroups();
  }
  report_.since = request_.since();
  report_.until = request_.until();
  return std::move(report_);
}

}  // namespace aurora::traffic
