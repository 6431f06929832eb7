#include "controlplane/admin/backup/restore.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "aurora/v1/backup.pb.h"
#include "aurora/v1/limits.pb.h"
#include "controlplane/admin/backup/audit_merge.h"
#include "controlplane/admin/usage/blocks.h"

namespace aurora::backup {
namespace {

constexpr size_t kBatchBytes = 400'000;
// New nodes may still be starting.
constexpr int kDeliveryAttempts = 20;
constexpr Duration kDeliveryPause = Duration::Millis(500);

template <class Message, class Visit>
absl::Status ForEachParsed(const RecordReader& records, RecordKind kind, const Visit& visit) {
  return records(kind, [&visit](std::string_view data) -> absl::Status {
    Message message;
    return message.ParseFromArray(data.data(), static_cast<int>(data.size())) ? visit(message)
                                                                              : DataLoss("a record is malformed");
  });
}

// Sends the records of one kind in batches, to the hubs that have stored all earlier ones.
class Delivery {
 public:
  Delivery(Nodes& nodes, std::string what) : nodes_(nodes), what_(std::move(what)) {}

  absl::Status Add(const v1::RestoreRecordsRequest& part) {
    const size_t size = part.ByteSizeLong();
    AURORA_RETURN_IF_ERROR(bytes_ + size > kBatchBytes ? Flush() : absl::OkStatus());
    batch_.MergeFrom(part);
    bytes_ += size;
    return absl::OkStatus();
  }
  absl::Status Flush() {
    absl::Status status = bytes_ == 0 ? absl::OkStatus() : Send();
    for (int attempt = 1; !status.ok() && attempt < kDeliveryAttempts; ++attempt) {
      AURORA_RETURN_IF_ERROR(nodes_.Pause(kDeliveryPause));
      status = Send();
    }
    batch_.Clear();
    bytes_ = 0;
    return status.ok() ? status
                       : FailedPrecondition(what_ + " cannot be restored: " + std::string(Std(status.message())) +
                                            "; the policy is unchanged, restore again when that is fixed");
  }
  int64_t added() const { return added_; }

 private:
  absl::Status Send() {
    std::vector<Member> hubs = hubs_;
    if (hubs.empty()) {
      AURORA_ASSIGN_OR_RETURN(hubs, nodes_.Members());
      std::erase_if(hubs, [](const Member& member) { return !member.hub || !member.reached.ok(); });
    }
    absl::Status error = Unavailable("this node reaches no hub");
    std::vector<Member> stored;
    int64_t added = 0;
    for (const Member& hub : hubs) {
      const auto response = nodes_.Call(hub.node_id, peers::kRestoreRecords, batch_);
      if (response.ok()) {
        stored.push_back(hub);
        added = stored.size() == 1 ? response->added() : added;
      } else {
        error = WithContext("node " + hub.node_id, response.status());
      }
    }
    if (stored.empty()) {
      return error;
    }
    hubs_ = std::move(stored);
    added_ += added;
    return absl::OkStatus();
  }

  Nodes& nodes_;
  const std::string what_;
  std::vector<Member> hubs_;  // empty before the first batch
  v1::RestoreRecordsRequest batch_;
  size_t bytes_ = 0;
  int64_t added_ = 0;
};

// What a first pass learns of the records, while it checks them.
class Outline {
 public:
  absl::Status Read(const RecordReader& records) {
    AURORA_RETURN_IF_ERROR(
        ForEachParsed<v1::ClaimsFrame>(records, RecordKind::kTotals, [](const auto&) { return absl::OkStatus(); }));
    const auto add = [this](const auto& record) { return this->Add(record); };
    AURORA_RETURN_IF_ERROR(ForEachParsed<v1::UsageBlockOffer>(records, RecordKind::kUsage, add));
    return ForEachParsed<v1::AuditCopy>(records, RecordKind::kAudit, add);
  }
  // v1::RestoredUsage::run_after_id. Two busy nodes may end a day in the same microsecond.
  int64_t RunOf(const v1::UsageBlockHeader& header) {
    if (header.folded() || header.spans().empty()) {
      return 0;
    }
    const v1::UsageSpan& span = header.spans(0);
    Day& day = days_[span.last_id() / traffic::kDayUs];
    for (const auto& run : day.coverage[span.source()].all()) {
      if (run.last >= span.last_id()) {
        return day.spans_after[run.after] == 1 ? run.after : 0;
      }
    }
    return 0;
  }
  const v1::RestoredAudit& EndsOf(const std::string& uid) { return logs_[uid]; }

 private:
  struct Day {
    traffic::Coverage coverage;
    std::map<int64_t, int> spans_after;
  };

  absl::Status Add(const v1::UsageBlockOffer& offer) {
    const std::optional<traffic::Block> block = traffic::BlockOf(offer.header(), 0);
    if (!block.has_value() || offer.size() != std::ssize(offer.data())) {
      return DataLoss("a usage block is malformed");
    }
    traffic::AddSpans(block->header, &days_[block->day].coverage);
    for (const v1::UsageSpan& span : block->header.spans()) {
      ++days_[block->day].spans_after[span.after_id()];
    }
    return absl::OkStatus();
  }
  absl::Status Add(const v1::AuditCopy& log) {
    if (log.entries().empty() || log.node_uid().empty() || !ContinuationOf(log).ok()) {
      return DataLoss("an audit log is malformed");
    }
    const auto mark = [](const v1::AuditCopyEntry& entry, v1::AuditCopyEntry* out) {
      out->set_seq(entry.seq());
      out->set_hash(entry.hash());
    };
    v1::RestoredAudit& ends = logs_[log.node_uid()];
    if (!ends.has_first()) {
      mark(log.entries(0), ends.mutable_first());
    }
    mark(*log.entries().rbegin(), ends.mutable_last());
    return absl::OkStatus();
  }

  std::map<int64_t, Day> days_;
  std::map<std::string, v1::RestoredAudit> logs_;  // by uid
};

absl::Status DeliverBlock(const v1::UsageBlockOffer& block, int64_t run_after_id, Delivery& delivery) {
  v1::RestoreRecordsRequest part;
  part.add_usage()->set_run_after_id(run_after_id);
  v1::UsageBlockOffer& piece = *part.mutable_usage(0)->mutable_block();
  *piece.mutable_header() = block.header();
  piece.set_size(block.size());
  for (size_t offset = 0; offset < block.data().size(); offset += kBatchBytes) {
    piece.set_offset(static_cast<int64_t>(offset));
    piece.set_data(block.data().substr(offset, kBatchBytes));
    AURORA_RETURN_IF_ERROR(delivery.Add(part));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Added> RestoreRecords(Nodes& nodes, const RecordReader& records) {
  Outline outline;
  AURORA_RETURN_IF_ERROR(outline.Read(records));

  Delivery totals(nodes, "the spent totals");
  AURORA_RETURN_IF_ERROR(records(RecordKind::kTotals, [&totals](std::string_view page) -> absl::Status {
    v1::RestoreRecordsRequest part;
    part.set_totals(std::string(page));
    AURORA_RETURN_IF_ERROR(totals.Add(part));
    return totals.Flush();  // a request has room for one page
  }));

  Delivery usage(nodes, "the usage totals");
  AURORA_RETURN_IF_ERROR(ForEachParsed<v1::UsageBlockOffer>(records, RecordKind::kUsage, [&](const auto& block) {
    return DeliverBlock(block, outline.RunOf(block.header()), usage);
  }));
  AURORA_RETURN_IF_ERROR(usage.Flush());

  Delivery audit(nodes, "the audit log");
  AURORA_RETURN_IF_ERROR(ForEachParsed<v1::AuditCopy>(records, RecordKind::kAudit, [&](const auto& excerpt) {
    v1::RestoreRecordsRequest part;
    *part.add_audit() = outline.EndsOf(excerpt.node_uid());
    *part.mutable_audit(0)->mutable_excerpt() = excerpt;
    return audit.Add(part);
  }));
  AURORA_RETURN_IF_ERROR(audit.Flush());
  return Added{usage.added(), audit.added()};
}

}  // namespace aurora::backup
