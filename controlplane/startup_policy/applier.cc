#include "controlplane/startup_policy/applier.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "shared/base/status.h"
#include "shared/config/reload.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "shared/policyfile/request.h"
#include "shared/schema/kinds.h"
#include "shared/schema/probe_findings.h"

namespace aurora::startup_policy {
namespace {

// It stands for the hash of the documents while only some edits of the file are stored, and equals that of no file.
constexpr const char* kPartlyApplied = "partly-applied";
constexpr size_t kEarlierVersionsMax = 64;

void DescribeWrites(const v1::ApplyResponse& response, std::vector<std::string>& lines) {
  for (const v1::AppliedDocument& row : response.documents()) {
    const std::string title = absl::StrCat(row.kind(), " ", row.name(), ": ");
    const bool is_written = row.result() != "unchanged";
    if (is_written) {
      lines.push_back(title + row.result());
    }

    // The status shows the warnings about other kinds for as long as they hold.
    const bool is_key = row.kind() == schema::kAuthKey;
    for (const std::string& warning : row.warnings()) {
      if (is_key) {
        log::Warn(title + warning);
      }
      if (is_key || is_written) {
        lines.push_back(absl::StrCat(title, "warning: ", warning));
      }
    }
  }

  const v1::Propagation& propagation = response.propagation();
  if (propagation.has_not_in_bucket()) {
    lines.push_back("warning: the change is not in the bucket yet: " + propagation.not_in_bucket());
  }

  std::vector<std::string> lacking(propagation.pending().begin(), propagation.pending().end());
  lacking.append_range(propagation.unreachable());
  lacking.append_range(propagation.gone());
  if (propagation.revocation() && !lacking.empty()) {
    lines.push_back(std::string(config::kLacksRevocation) + absl::StrJoin(lacking, ", "));
  }
}

}  // namespace

absl::StatusOr<Situation> Applier::Observe(const Declared& file, Occasion occasion) {
  Situation situation{.standing = config_.cluster.enabled ? Standing::kMember : Standing::kAlone,
                      .previous = record_.fingerprint,
                      .current = file.fingerprint};
  // Without a provider, the key `first` alone serves nothing.
  AURORA_ASSIGN_OR_RETURN(situation.has_policy, node_.HasPolicy(/*counts_first_key=*/!config_.providers.empty()));
  AURORA_ASSIGN_OR_RETURN(situation.has_file_policy, node_.HasFilePolicy());
  if (config_.cluster.enabled && record_.is_new_in_cluster) {
    AURORA_ASSIGN_OR_RETURN(const bool created, node_.CreatedCluster());
    situation.standing = created ? Standing::kCreator : Standing::kJoiner;
  }
  if (!has_bucket()) {
    return situation;
  }

  // With a bucket, nodes come and go with empty disks, so it does not matter which of them has created the cluster.
  AURORA_RETURN_IF_ERROR(ReadShared());
  const bool brings_first_file = situation.standing == Standing::kJoiner && !situation.has_file_policy;
  if (shared_.has_value() || brings_first_file) {
    situation.standing = Standing::kMember;
  }
  situation.needs_agreement = shared_.has_value() && occasion == Occasion::kStart;
  return situation;
}

absl::Status Applier::ReadShared() {
  if (const schema::Position head = node_.store().head(); head != shared_read_at_) {
    AURORA_ASSIGN_OR_RETURN(shared_, node_.ReadShared());
    shared_read_at_ = head;
  }
  return absl::OkStatus();
}

bool Applier::MustWrite(const Situation& situation) const {
  const bool lacks_record = has_bucket() && (!shared_.has_value() || shared_->has_previous_key);
  return Decide(situation) != Action::kReport || lacks_record;
}

// Only the first file sets the agreed version here. A record that exists is encrypted again with the current key.
absl::Status Applier::ShareRecord(const Declared& file, Action action) {
  if (shared_.has_value()) {
    return shared_->has_previous_key ? node_.WriteShared(*shared_) : absl::OkStatus();
  }

  Record first{.fingerprint = file.fingerprint, .baseline = record_.baseline};
  if (action == Action::kReport) {
    // The policy is older than the bucket, and later files are compared with this one.
    AURORA_ASSIGN_OR_RETURN(const v1::ApplyResponse plan, DryRun(file));
    first.baseline = BaselineOf(file, plan);
  }
  return node_.WriteShared({.record = std::move(first), .superseded = {}});
}

absl::StatusOr<std::vector<std::string>> Applier::Settle(const Declared& file, const Situation& situation) {
  absl::StatusOr<std::vector<std::string>> lines = std::vector<std::string>();
  const Action action = Decide(situation);
  if (action != Action::kReport) {
    lines = ApplyEdits(record_, file, action);
  } else if (ArrivesLate(situation)) {
    // NoteStored adds the baseline, so that the node is ready without a dry run.
    record_.fingerprint = situation.current;
    record_.baseline.reset();
  }

  if (lines.ok() && has_bucket()) {
    AURORA_RETURN_IF_ERROR(ShareRecord(file, action));
  }
  if (lines.ok() || absl::IsInvalidArgument(lines.status())) {
    record_.is_new_in_cluster = false;
  }
  return lines;
}

absl::StatusOr<std::string> Applier::AgreedVersion() {
  AURORA_RETURN_IF_ERROR(ReadShared());
  return shared_.has_value() ? VersionOf(shared_->record.fingerprint) : "";
}

// The earlier versions decide nothing here. They only show that a smaller file is a rollback, and not truncated.
absl::Status Applier::ApplyAgreed(const Declared& file) {
  SharedRecord next = shared_.value_or(SharedRecord());
  AURORA_RETURN_IF_ERROR(ApplyEdits(next.record, file, Action::kApplyEdits).status());
  if (next.record.fingerprint.documents != file.fingerprint.documents) {
    next.superseded.push_back(next.record.fingerprint.documents);
  }
  if (next.superseded.size() > kEarlierVersionsMax) {
    next.superseded.erase(next.superseded.begin(), next.superseded.end() - kEarlierVersionsMax);
  }
  next.record = record_;
  return node_.WriteShared(next);
}

absl::StatusOr<std::string> Applier::FindRejectedCredential(const Declared& file) {
  AURORA_RETURN_IF_ERROR(ReadShared());
  if (!shared_.has_value() || shared_->record.fingerprint == file.fingerprint) {
    return "";
  }
  const Record agreed = shared_->record;
  AURORA_ASSIGN_OR_RETURN(const v1::ApplyResponse plan, DryRun(file));
  const auto changes_provider = [](const v1::AppliedDocument& row) {
    return row.kind() == schema::kProvider && row.result() == "changed";
  };
  if (std::ranges::none_of(plan.documents(), changes_provider)) {
    return "";
  }

  // Only the edits count. A secret that has stayed in the file may have been rotated by hand since.
  const Baseline applied = WithRotatedDocuments(LastApplied(agreed, file, plan), file, plan);
  AURORA_ASSIGN_OR_RETURN(const Edits edits, PrepareEdits(applied, file, plan));
  AURORA_ASSIGN_OR_RETURN(const v1::PlanChangeResponse probed,
                          node_.Plan(SettingsRequest(edits.documents, /*dry_run=*/true)));
  for (const v1::PlanProblem& problem : probed.problems()) {
    if (problem.message().ends_with(schema::kStoredCredentialWorks)) {
      return absl::StrCat(problem.kind(), " ", problem.name(), ": ", problem.message());
    }
  }
  return "";
}

absl::StatusOr<v1::ApplyResponse> Applier::DryRun(const Declared& file) {
  AURORA_RETURN_IF_ERROR(file.status);
  absl::StatusOr<v1::ApplyResponse> response = node_.Apply(file.Request(/*dry_run=*/true));
  AURORA_RETURN_IF_ERROR(file.WithLine(response.status()));
  if (static_cast<size_t>(response->documents_size()) < file.documents.size()) {
    return Internal("the hub's response is incomplete");
  }
  return response;
}

Baseline Applier::LastApplied(const Record& record, const Declared& file, const v1::ApplyResponse& plan) const {
  if (record.baseline.has_value()) {
    return *record.baseline;
  }
  return InferBaseline(record.fingerprint, RecordTimeMs(config_.storage.state_dir), file, plan);
}

absl::StatusOr<Edits> Applier::PrepareEdits(const Baseline& applied, const Declared& file,
                                            const v1::ApplyResponse& plan) {
  const Baseline current = BaselineOf(file, plan);
  // A rollback must remove all that the deployment has added, however much that is.
  const bool is_rollback =
      shared_.has_value() && std::ranges::contains(shared_->superseded, file.fingerprint.documents);
  if (!is_rollback) {
    AURORA_RETURN_IF_ERROR(CheckNotTruncated(applied, current, file, plan));
  }
  AURORA_ASSIGN_OR_RETURN(Edits edits, EditsSince(applied, file, plan));

  // Edits that neither add nor remove an entity have nothing to prune, and no secret to generate before a check. The
  // plan has further rows for the budgets of teams, which the edits describe only if they have changed.
  const auto stays = [](const auto& row) { return row.result() == "unchanged" || row.result() == "changed"; };
  const bool has_all_rows = std::cmp_equal(edits.documents.size(), plan.documents_size());
  if (has_all_rows && std::ranges::all_of(plan.documents(), stays)) {
    return edits;
  }
  AURORA_ASSIGN_OR_RETURN(const v1::ApplyResponse merged, Send(file, edits, /*dry_run=*/true));
  AURORA_RETURN_IF_ERROR(SpareFromPruning(applied, current, merged, edits));
  return edits;
}

absl::StatusOr<std::vector<std::string>> Applier::ApplyEdits(const Record& since, const Declared& file, Action action) {
  AURORA_ASSIGN_OR_RETURN(const v1::ApplyResponse plan, DryRun(file));
  const Baseline applied = action == Action::kApplyAll
                               ? EmptyBaseline(plan)
                               : WithRotatedDocuments(LastApplied(since, file, plan), file, plan);
  Baseline current = BaselineOf(file, plan);

  // The first call also marks the policy as one that a file has brought, even if the file has no document.
  std::vector<std::string> lines;
  if (action == Action::kApplyAll || applied != current) {
    AURORA_ASSIGN_OR_RETURN(Edits edits, PrepareEdits(applied, file, plan));
    std::vector<std::string> generated;
    AURORA_RETURN_IF_ERROR(GenerateSecrets(plan, edits, generated));
    AURORA_ASSIGN_OR_RETURN(const v1::ApplyResponse written, Send(file, edits, /*dry_run=*/false));
    DescribeWrites(written, lines);
    lines.insert(lines.end(), generated.begin(), generated.end());
    log::Info("applied the policy of the settings file", {{"path", file.file->path}});
  }

  record_.fingerprint = file.fingerprint;
  record_.baseline = std::move(current);
  return lines;
}

// The secret of a new key is on disk before the key exists, so that no crash can lose it.
absl::Status Applier::GenerateSecrets(const v1::ApplyResponse& plan, Edits& edits,
                                      std::vector<std::string>& lines) const {
  for (size_t i = 0; i < edits.origins.size(); ++i) {
    policyfile::Document& document = edits.documents[i];
    const v1::AppliedDocument& planned = plan.documents(static_cast<int>(edits.origins[i]));
    const bool is_new_key = document.kind == schema::kAuthKey && planned.result() == "created";
    if (!is_new_key || document.spec.contains("sha256")) {
      continue;
    }

    const std::string secret = "sk_aur_" + crypto::Base64UrlEncode(crypto::RandomBytes(32));
    const std::string path = absl::StrCat(config_.storage.state_dir, "/keys/", planned.name(), ".key");
    AURORA_RETURN_IF_ERROR(WriteStateFile(path, secret));
    document.spec["sha256"] = policyfile::HexSha256(secret);
    document.spec["overlap_seconds"] = 0;
    log::Info("generated the secret of a key", {{"path", path}});
    lines.push_back(absl::StrCat("AuthKey ", planned.name(), ": its secret is in ", path));
  }
  return absl::OkStatus();
}

absl::StatusOr<v1::ApplyResponse> Applier::Send(const Declared& file, const Edits& edits, bool dry_run) {
  absl::StatusOr<v1::ApplyResponse> response = node_.Apply(SettingsRequest(edits.documents, dry_run));
  if (response.ok()) {
    return response;
  }

  // The node numbers the documents of the call, and the lines are those of the file.
  const absl::Status& error = response.status();
  const auto mistake = policyfile::ReadMistake(Std(error.message()), edits.origins.size());
  if (!mistake.has_value()) {
    return absl::IsInvalidArgument(error) ? WithContext(file.file->path, error) : error;
  }
  const std::string message = absl::StrCat("documents[", edits.origins[mistake->document], "]: ", Absl(mistake->text));
  return file.WithLine(absl::Status(error.code(), message));
}

void Applier::NoteStored(const Declared& file, const v1::ApplyResponse& plan) {
  if (Differences(plan).empty()) {
    record_.fingerprint = file.fingerprint;
    record_.baseline = BaselineOf(file, plan);
    return;
  }

  // Without a baseline, only the file that the fingerprint describes can tell what was applied.
  if (!record_.baseline.has_value() && record_.fingerprint.documents != file.fingerprint.documents) {
    return;
  }
  const Baseline before = LastApplied(record_, file, plan);
  record_.baseline = WithStoredDocuments(before, file, plan);
  if (*record_.baseline == BaselineOf(file, plan)) {
    record_.fingerprint = file.fingerprint;
  } else if (*record_.baseline != before) {
    record_.fingerprint.documents = kPartlyApplied;
  }
}

bool Applier::IsEdited(const Declared& file, const absl::StatusOr<v1::ApplyResponse>& plan) const {
  if (plan.ok() && record_.baseline.has_value()) {
    return *record_.baseline != BaselineOf(file, *plan);
  }
  return file.fingerprint.documents != record_.fingerprint.documents;
}

absl::Status Applier::SaveRecord() const {
  const std::string& state_dir = config_.storage.state_dir;
  return record_ == ReadRecord(state_dir) ? absl::OkStatus() : WriteRecord(state_dir, record_);
}

}  // namespace aurora::startup_policy
