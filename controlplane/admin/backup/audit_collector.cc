#include "controlplane/admin/backup/audit_collector.h"

#include <algorithm>

namespace aurora::backup {
namespace {

constexpr int kKnownLogsMax = 4000;  // so that a request fits into a frame

void AddKnownLog(const std::string& uid, int64_t last_seq, v1::AuditCopiesRequest& request) {
  v1::AuditCopy& known = *request.add_known();
  known.set_node_uid(uid);
  known.set_last_seq(last_seq);
}

}  // namespace

absl::StatusOr<v1::AuditCopiesResponse> AuditCollector::Round(const std::string& node_id,
                                                              const v1::AuditCopiesRequest& request) {
  AURORA_RETURN_IF_ERROR(out_.status());
  AURORA_ASSIGN_OR_RETURN(auto response, nodes_.Call(node_id, peers::kAuditCopies, request));
  const int64_t before = entries_;
  for (v1::AuditCopy& log : *response.mutable_logs()) {
    int64_t& last_seq = last_seq_[log.node_uid()];
    auto& entries = *log.mutable_entries();
    const auto is_new = [&last_seq](const v1::AuditCopyEntry& entry) { return entry.seq() > last_seq; };
    entries.erase(entries.begin(), std::find_if(entries.begin(), entries.end(), is_new));
    if (!entries.empty() && !log.node_uid().empty()) {
      last_seq = entries.rbegin()->seq();
      entries_ += entries.size();
      out_.Add(RecordKind::kAudit, log.SerializeAsString());
    }
  }
  if (response.logs().empty() || (response.more() && entries_ == before)) {
    return Internal("its response does not continue the audit log");
  }
  return response;
}

absl::Status AuditCollector::FetchOwn(const std::string& node_id) {
  v1::AuditCopiesRequest request;
  request.set_own_only(true);
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const v1::AuditCopiesResponse response, Round(node_id, request));
    const std::string& uid = response.logs(0).node_uid();
    if (!response.more()) {
      last_seq_[uid] = INT64_MAX;
      responders_[node_id] = {uid, response.gone_digest() != 0};
      return absl::OkStatus();
    }
    request.clear_known();
    AddKnownLog(uid, last_seq_[uid], request);
  }
}

absl::Status AuditCollector::FetchCopies(const Member& member) {
  const auto responder = responders_.find(member.node_id);
  if (responder == responders_.end() || (!member.hub && !responder->second.has_former_logs)) {
    return absl::OkStatus();
  }
  for (std::string after;;) {
    v1::AuditCopiesRequest request;
    request.set_all(true);
    request.mutable_range()->set_after(after);
    for (auto log = last_seq_.upper_bound(after); log != last_seq_.end() && request.range().until().empty(); ++log) {
      AddKnownLog(log->first, log->second, request);
      if (request.known_size() == kKnownLogsMax) {
        request.mutable_range()->set_until(log->first);
      }
    }
    AddKnownLog(responder->second.uid, INT64_MAX, request);
    AURORA_ASSIGN_OR_RETURN(const v1::AuditCopiesResponse response, Round(member.node_id, request));
    if (response.more()) {
      continue;
    }
    if (response.range().until() <= after) {  // the last range has no end
      return absl::OkStatus();
    }
    after = response.range().until();
  }
}

}  // namespace aurora::backup
