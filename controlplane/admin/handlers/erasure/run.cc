#include "controlplane/admin/handlers/erasure/run.h"

#include <algorithm>
#include <mutex>
#include <set>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/erasure/remains.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/admin/usage_copies/erasure_counts.h"
#include "shared/base/utf8.h"
#include "shared/crypto/random.h"
#include "shared/erasure/selection.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// This outlasts the claim of a killed hub, whose successor then erases in the bucket.
constexpr int64_t kErasureWaitMsDefault = 30'000;
constexpr Duration kErasureClockLead = Duration::Seconds(2);
constexpr Duration kCountInBucketWithin = Duration::Seconds(3);

// Returns "" for a node that has finished.
std::string WhyErasureIsPending(const absl::StatusOr<v1::ErasureProgress>& progress) {
  if (absl::IsUnimplemented(progress.status())) {
    return "runs an earlier release, and erases its part once it is upgraded";
  }
  if (!progress.ok()) {
    return absl::StrCat("has not responded, and erases its part when it returns: ", progress.status().message());
  }
  if (!progress->finished_ids().empty()) {
    return "";
  }
  return progress->obstacle().empty() ? "is still erasing, or waits for the erasure in the bucket"
                                      : "keeps trying: " + progress->obstacle();
}

}  // namespace

ErasureRun::ErasureRun(const Deps& deps, ErasureKeeper& keeper, ErasureOrder order, Reply<Result> reply)
    : deps_(deps), keeper_(keeper), order_(std::move(order)), reply_(std::move(reply)) {
  *result_.mutable_report() = order_.report;
  result_.mutable_report()->set_has_bucket(deps_.former_logs != nullptr);
}

void ErasureRun::Start() {
  // A node whose clock is ahead must count all that it has, so that the erasure then covers it.
  order_.erasure.set_id(crypto::UuidV4());
  order_.erasure.set_until_us(INT64_MAX);
  CallAllNodes(Ask::kCount, &ErasureRun::OnNodesCounted);
}

void ErasureRun::CallAllNodes(Ask ask, void (ErasureRun::*then)(const NodeResponses&)) {
  v1::ErasureCall call;
  *call.add_erasures() = order_.erasure;
  call.set_count_only(ask == Ask::kCount);

  // This node and the others work at the same time.
  struct Halves {
    std::mutex mutex;
    NodeResponses responses;
    int missing = 2;
  };
  const auto join = [self = shared_from_this(), then, halves = std::make_shared<Halves>()](const NodeResponses& half) {
    std::unique_lock lock(halves->mutex);
    halves->responses.insert(halves->responses.end(), half.begin(), half.end());
    if (--halves->missing > 0) {
      return;
    }
    lock.unlock();
    std::ranges::sort(halves->responses, {}, &NodeResponses::value_type::first);
    (*self.*then)(halves->responses);
  };

  keeper_.Handle(call, [join, node_id = deps_.config->cluster.node_id](const absl::StatusOr<v1::ErasureProgress>& own) {
    join({{node_id, own}});
  });
  if (deps_.cluster == nullptr) {
    join({});
    return;
  }
  deps_.cluster->CallNodes("", peers::kErase, call, [join](const peers::Responses& encoded) {
    NodeResponses responses;
    for (const auto& [node_id, bytes] : encoded) {
      responses.emplace_back(node_id, peers::kErase.Decode(bytes));
    }
    join(responses);
  });
}

void ErasureRun::NoteNodes(const NodeResponses& responses) {
  result_.clear_nodes();
  for (const auto& [node_id, progress] : responses) {
    v1::NodePart& part = *result_.add_nodes();
    part.set_node_id(node_id);
    part.set_error(std::string(progress.status().message()));
    part.set_trouble(part.error());
  }
}

void ErasureRun::OnNodesCounted(const NodeResponses& responses) {
  NoteNodes(responses);
  traffic::FormerScope scope;
  for (const auto& [node_id, progress] : responses) {
    if (!progress.ok()) {
      result_.mutable_report()->add_warnings(
          absl::StrCat("the counts lack what only node ", node_id, " has: ", progress.status().message()));
      continue;
    }
    AddErasureCounts(progress->counts(), counts_);
    scope.present[node_id] = progress->first_id() == 0 ? INT64_MAX : progress->first_id();
  }

  const auto count = [self = shared_from_this()](traffic::FormerLog& log) {
    erasure::Selection selection;
    selection.Add(self->order_.erasure);
    return CountErasedRequests(log, selection, self->counts_, self->order_.serving_nodes);
  };
  const auto counted = [self = shared_from_this()](const traffic::ArchivedNodes& archived) {
    if (!archived.problem.ok()) {
      self->result_.mutable_report()->add_warnings(
          absl::StrCat("the counts lack what only the bucket has: ", archived.problem.message()));
    }
    self->OnCounted();
  };
  const bool erases_rows = !order_.erasure.person().empty();
  traffic::ReadFormerLogs(erases_rows ? deps_.former_logs : nullptr, std::move(scope), kCountInBucketWithin, count,
                          counted);
}

void ErasureRun::OnCounted() {
  v1::ErasureReport& report = *result_.mutable_report();
  report.set_requests(counts_.requests());
  report.set_texts(std::max(report.texts(), counts_.texts()));
  if (counts_.last_start_us() > 0) {
    SetMillis(counts_.first_start_us() / 1000, report.mutable_first_request_at());
    SetMillis(counts_.last_start_us() / 1000, report.mutable_last_request_at());
  }
  std::ranges::sort(*counts_.mutable_user_paths());
  for (const std::string& path : counts_.user_paths()) {
    report.add_user_paths(ValidUtf8(path));
  }

  if (counts_.is_partial()) {
    report.add_warnings("the logs are too long to be counted in time, so more is erased than these counts show");
  }
  if (counts_.other_texts() > 0) {
    report.add_warnings(absl::StrCat("other requests have the same id, and their ", counts_.other_texts(),
                                     " logged texts stay; `aurora-ctl requests list --search ", report.request_id(),
                                     "` shows their log ids"));
  }

  // A node that has left the cluster is not called, but may still have its disk.
  std::set<std::string> former_nodes(order_.serving_nodes.begin(), order_.serving_nodes.end());
  for (const v1::NodePart& member : result_.nodes()) {
    former_nodes.erase(member.node_id());
  }
  AddFormerNodes(former_nodes, report);
  AddRemains(deps_.config->storage, deps_.unix_ms() / 1000, report);

  if (report.dry_run()) {
    reply_(std::move(result_));
  } else {
    Store();
  }
}

void ErasureRun::Store() {
  // A row that a wrong clock has dated far ahead must not keep the person's next requests out of the log.
  const int64_t now_us = deps_.unix_ms() * 1000;
  order_.erasure.set_until_us(std::clamp(counts_.last_start_us(), now_us, now_us + kErasureClockLead.micros()));

  const v1::ErasureReport& report = result_.report();
  store::Attribution audit = AuditOf(order_.caller, report.person().empty() ? "erase_text" : "erase");
  audit.journal = nullptr;  // An erasure is no change of policy, and nothing undoes it.
  audit.detail = report.person().empty()
                     ? absl::StrCat("request ", report.request_id(), " (", report.log_id(), ")")
                     : absl::StrCat("person ", report.person(), ", ", report.requests(), " requests");

  const auto edit = [value = order_.erasure.SerializeAsString()](const store::EditContext& /*context*/) {
    replication::Write write;
    write.spec = value;
    return absl::StatusOr<std::optional<replication::Write>>(std::move(write));
  };
  const auto stored = [self = shared_from_this()](const absl::StatusOr<store::WriteResult>& written) {
    if (!written.ok()) {
      self->reply_(written.status());
      return;
    }
    const v1::WriteOptions& options = self->order_.options;
    const int64_t wait_ms = options.timeout_ms() == 0 ? kErasureWaitMsDefault : options.timeout_ms();
    self->wait_until_ms_ = self->deps_.unix_ms() + (options.wait() == v1::WAIT_FOR_LOCAL ? 0 : wait_ms);
    self->stored_ = written->entry;
    self->CallAllNodes(Ask::kErase, &ErasureRun::OnProgress);
  };
  deps_.store->Submit({std::string(schema::kErasure), order_.erasure.id(), edit, std::move(audit)}, stored);
}

void ErasureRun::OnProgress(const NodeResponses& responses) {
  // A node that is still erasing has held the call for a second, so this is no busy loop.
  const auto is_working = [](const NodeResponses::value_type& response) {
    const absl::StatusOr<v1::ErasureProgress>& progress = response.second;
    return progress.ok() && progress->finished_ids().empty() && progress->obstacle().empty();
  };
  if (std::ranges::any_of(responses, is_working) && deps_.unix_ms() < wait_until_ms_) {
    CallAllNodes(Ask::kErase, &ErasureRun::OnProgress);
    return;
  }

  NoteNodes(responses);
  v1::ErasureReport& report = *result_.mutable_report();
  for (const auto& [node_id, progress] : responses) {
    if (const std::string why = WhyErasureIsPending(progress); !why.empty()) {
      report.add_pending(absl::StrCat("node ", node_id, " ", why));
    }
  }
  report.set_complete(report.pending().empty());
  ReplyEnforced(deps_.enforcement, stored_, v1::WriteOptions(), v1::WAIT_FOR_LOCAL, std::move(result_), reply_);
}

}  // namespace aurora::admin
