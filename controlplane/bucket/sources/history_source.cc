#include "controlplane/bucket/sources/history_source.h"

#include <algorithm>
#include <utility>

#include "aurora/v1/backup.pb.h"
#include "aurora/v1/kept.pb.h"
#include "controlplane/changes/history/history.h"

namespace aurora::bucket {
namespace {

constexpr size_t kUsageBytesAtOnce = size_t{1} << 20;
// These calls wait behind reports, and the spending must not wait for them.
constexpr Duration kReadWithin = Duration::Seconds(1);
// The hub that has written may not have had the latest blocks of the others.
constexpr int64_t kUsageMarginMs = 3'600'000;

void AddExcerpt(v1::AuditCopy log, v1::RestoreRecordsRequest& request) {
  v1::RestoredAudit& restored = *request.add_audit();
  *restored.mutable_first() = *log.entries().begin();
  *restored.mutable_last() = *log.entries().rbegin();
  *restored.mutable_excerpt() = std::move(log);
}

}  // namespace

HistorySource::HistorySource(Waiter& waiter, const peers::Dispatcher& calls, const ClusterNode& node,
                             std::string node_id)
    : waiter_(waiter), calls_(calls), node_(node), node_id_(std::move(node_id)) {
  Seek({});
}

absl::Status HistorySource::Merge(const v1::BucketRecords& records) {
  v1::RestoreRecordsRequest usage;
  for (const std::string& bytes : records.usage()) {
    v1::UsageBlockOffer& block = *usage.add_usage()->mutable_block();
    if (!block.ParseFromString(bytes)) {
      return DataLoss("a usage block is malformed");
    }
    usage_->NoteHeld(block.header());
  }

  // One call takes one excerpt of a log, and it continues the entries that the node has before the call.
  std::map<std::string, v1::AuditCopy> logs;
  for (const std::string& bytes : records.audit()) {
    v1::AuditCopy excerpt;
    if (!excerpt.ParseFromString(bytes)) {
      return DataLoss("an audit log is malformed");
    }
    v1::AuditCopy& log = logs[excerpt.node_uid()];
    const int64_t newest = log.entries().empty() ? 0 : log.entries().rbegin()->seq();
    auto& entries = *excerpt.mutable_entries();
    entries.erase(entries.begin(), std::find_if(entries.begin(), entries.end(),
                                                [newest](const auto& entry) { return entry.seq() > newest; }));
    log.MergeFrom(excerpt);
  }

  v1::RestoreRecordsRequest request = std::move(usage);
  for (auto& [uid, log] : logs) {
    if (!log.entries().empty()) {
      newest_entries_[uid] = std::max(newest_entries_[uid], log.entries().rbegin()->seq());
      AddExcerpt(std::move(log), request);
    }
  }
  AURORA_RETURN_IF_ERROR(Call(node_id_, peers::kRestoreRecords, request).status());
  return MergeChanges(records);
}

absl::Status HistorySource::MergeChanges(const v1::BucketRecords& records) {
  const int64_t expired_ms = node_.UnixMs() - changes::kHistoryDays * traffic::kDayMs;
  for (const std::string& bytes : records.changes()) {
    v1::ChangesRequest delivery;
    if (!delivery.mutable_record()->ParseFromString(bytes)) {
      return DataLoss("the record of a change is malformed");
    }
    if (delivery.record().at_ms() >= expired_ms) {
      AURORA_RETURN_IF_ERROR(Call(node_id_, peers::kChanges, delivery).status());
      merged_changes_.insert(delivery.record().id());
    }
  }
  return absl::OkStatus();
}

void HistorySource::Seek(const v1::BucketCoverage& known) {
  const int64_t since_ms = std::max<int64_t>(known.usage_until_ms() - kUsageMarginMs, 0);
  usage_.emplace(static_cast<backup::Nodes&>(*this), static_cast<backup::RecordSink&>(*this), since_ms * 1000);
  newest_entries_ = {known.audit().begin(), known.audit().end()};
  logs_after_.clear();
  reads_own_log_only_ = known.usage_until_ms() > 0;
  changes_after_.Clear();
  changes_since_ms_ = since_ms;
  merged_changes_.clear();
}

absl::StatusOr<std::optional<v1::BucketCoverage>> HistorySource::Read(v1::BucketRecords& out) {
  v1::BucketCoverage coverage;
  coverage.set_usage_until_ms(node_.UnixMs());
  AURORA_ASSIGN_OR_RETURN(const bool has_all_usage, ReadUsage(out));
  AURORA_ASSIGN_OR_RETURN(const bool has_all_entries, ReadAudit(out));
  AURORA_ASSIGN_OR_RETURN(const bool has_all_changes, ReadChanges(out));
  if (!has_all_usage || !has_all_entries || !has_all_changes) {
    return std::optional<v1::BucketCoverage>();
  }

  for (const auto& [uid, seq] : newest_entries_) {
    if (node_.IsLiveHub(uid)) {
      (*coverage.mutable_audit())[uid] = seq;
    }
  }
  return std::optional(std::move(coverage));
}

absl::StatusOr<bool> HistorySource::ReadUsage(v1::BucketRecords& out) {
  const absl::Status fetched = usage_->Fetch(node_id_);
  out.MergeFrom(std::exchange(collected_, {}));
  if (!std::exchange(room_, absl::OkStatus()).ok()) {
    return false;
  }
  AURORA_RETURN_IF_ERROR(WithContext("the usage totals of this node", fetched));
  return true;
}

absl::StatusOr<bool> HistorySource::ReadAudit(v1::BucketRecords& out) {
  v1::AuditCopiesRequest request;
  request.set_all(true);
  request.set_own_only(reads_own_log_only_);
  request.mutable_range()->set_after(logs_after_);
  for (const auto& [uid, seq] : newest_entries_) {
    v1::AuditCopy& known = *request.add_known();
    known.set_node_uid(uid);
    known.set_last_seq(seq);
  }

  const absl::StatusOr<v1::AuditCopiesResponse> response = Call(node_id_, peers::kAuditCopies, request);
  AURORA_RETURN_IF_ERROR(WithContext("the audit logs of this node", response.status()));
  bool has_news = false;
  for (const v1::AuditCopy& log : response->logs()) {
    if (!log.entries().empty() && log.entries().rbegin()->seq() > newest_entries_[log.node_uid()]) {
      newest_entries_[log.node_uid()] = log.entries().rbegin()->seq();
      out.add_audit(log.SerializeAsString());
      has_news = true;
    }
  }
  if (response->more() && has_news) {
    return false;
  }

  // The last range of logs has no end.
  logs_after_ = response->range().until() > logs_after_ ? response->range().until() : "";
  return logs_after_.empty();
}

absl::StatusOr<bool> HistorySource::ReadChanges(v1::BucketRecords& out) {
  v1::ChangesRequest request;
  *request.add_cursors() = changes_after_;
  absl::StatusOr<v1::ChangesResponse> page = Call(node_id_, peers::kChanges, request);
  AURORA_RETURN_IF_ERROR(WithContext("the list of changes of this node", page.status()));
  changes_after_ = page->cursor();

  for (v1::ChangeRecord& record : *page->mutable_records()) {
    if (merged_changes_.erase(record.id()) > 0 || record.at_ms() < changes_since_ms_) {
      continue;
    }
    changes::LeaveOutSecrets(record);
    out.add_changes(record.SerializeAsString());
  }
  return page->records().empty();
}

absl::StatusOr<std::vector<backup::Member>> HistorySource::Members() {
  return std::vector<backup::Member>{{node_id_, /*hub=*/true}};
}

absl::StatusOr<std::string> HistorySource::Ask(const std::string& /*node_id*/, const std::string& method,
                                               const std::string& request) {
  const Duration timeout = method == peers::kRestoreRecords.name ? peers::kQueryTimeout : kReadWithin;
  return waiter_.Await<std::string>(
      timeout, [&calls = calls_, method, request](const auto& reply) { calls.Dispatch(method, request, reply); });
}

int64_t HistorySource::Add(backup::RecordKind /*kind*/, std::string_view data) {
  collected_.add_usage(std::string(data));
  if (collected_.ByteSizeLong() >= kUsageBytesAtOnce) {
    room_ = ResourceExhausted("the batch is full");
  }
  return 0;
}

}  // namespace aurora::bucket
