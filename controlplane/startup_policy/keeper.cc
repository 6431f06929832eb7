#include "controlplane/startup_policy/keeper.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "shared/policyfile/request.h"
#include "shared/schema/kinds.h"

namespace aurora::startup_policy {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A disk with a restored aurora.db has a cluster id, but its node is as new as one with an empty disk.
bool IsNewInCluster(const identity::NodeIdentity& identity) {
  return identity.cluster_id.empty() ||
         std::ranges::any_of(identity.events, [](const auto& event) { return event.type == "election_db_missing"; });
}

// The status shows the warnings about other kinds for as long as they hold.
void LogKeyWarnings(const v1::ApplyResponse& response) {
  for (const v1::AppliedDocument& document : response.documents()) {
    if (document.kind() != schema::kAuthKey) {
      continue;
    }
    for (const std::string& warning : document.warnings()) {
      log::Warn(absl::StrCat("AuthKey ", document.name(), ": ", warning));
    }
  }
}

}  // namespace

absl::Status Keeper::Start(uv::Loop& loop, admin::Handlers& handlers, const identity::OpenedIdentity& identity) {
  const bool has_work = config_.policy != nullptr || config_.admin.create_first_key;
  if (!has_work || config_.cluster.role == config::ClusterRole::kWitness) {
    may_serve_ = true;
    return absl::OkStatus();
  }

  // A node that crashes just after it has joined must not look like a member whose file has changed.
  record_ = ReadRecord(config_.storage.state_dir);
  if (config_.policy != nullptr && config_.cluster.enabled && IsNewInCluster(identity.identity)) {
    record_.is_new_in_cluster = true;
    AURORA_RETURN_IF_ERROR(SaveRecord());
  }
  node_ = std::make_unique<NodeCalls>(handlers, identity);
  thread_ = std::thread([this] { Run(); });

  // With a disk that hangs, the admin API must still open and say so.
  const Instant deadline = uv::Loop::Now() + Duration::Seconds(20);
  while (!config_.cluster.enabled && !may_serve_ && failure().ok() && uv::Loop::Now() < deadline) {
    loop.RunOnce(/*wait=*/false);
    std::this_thread::sleep_for(milliseconds(2));
  }
  return failure();
}

void Keeper::Stop() {
  if (thread_.joinable()) {
    node_->Stop();
    thread_.join();
  }
}

absl::Status Keeper::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

void Keeper::AddWarning(std::vector<std::string>& warnings) const {
  const std::lock_guard lock(mutex_);
  if (!warning_.empty()) {
    warnings.push_back(warning_);
  }
}

void Keeper::Run() {
  node_->store().WaitOpened();
  if (!AwaitCatchUp()) {
    return;
  }

  if (config_.policy != nullptr) {
    declared_ = Declared::Read(config_.policy, environment_);
    if (!Retry(&Keeper::SettlePolicy) || !failure().ok() || !Retry(&Keeper::SaveRecord)) {
      return;
    }
  }
  if (!Retry(&Keeper::SettleFirstKey)) {
    return;
  }

  may_serve_ = true;
  Warn("");
  if (config_.policy != nullptr) {
    Watch();
  }
}

// A node that reaches no member serves the policy on its disk meanwhile.
bool Keeper::AwaitCatchUp() {
  while (config_.cluster.enabled) {
    const v1::GetSyncStatusResponse sync = node_->SyncStatus().value_or(v1::GetSyncStatusResponse());
    if (sync.caught_up()) {
      break;
    }
    if (sync.admission() == "stale") {
      may_serve_ = true;
    }
    if (!node_->Sleep(milliseconds(50))) {
      return false;
    }
  }
  return true;
}

// Returns false if the node stops before the step has succeeded.
bool Keeper::Retry(absl::Status (Keeper::*step)()) {
  while (true) {
    const absl::Status status = (this->*step)();
    if (status.ok() || !node_->Sleep({})) {
      return status.ok();
    }

    Warn(absl::StrCat("the policy or the first key of the settings is not stored yet: ", status.message()));
    may_serve_ = true;
    if (!node_->Sleep(seconds(2))) {
      return false;
    }
  }
}

absl::Status Keeper::SettlePolicy() {
  AURORA_ASSIGN_OR_RETURN(const Situation situation, Observe());
  absl::Status status;
  switch (Decide(situation)) {
    case Action::kApply:
      status = ApplyAll();
      break;
    case Action::kRenewSecrets:
      status = RenewSecrets(situation);
      break;
    case Action::kReport:
      if (ArrivesLate(situation)) {
        record_.fingerprint = situation.current;
      }
      break;
  }
  if (!status.ok() && !absl::IsInvalidArgument(status)) {
    return status;
  }

  // A rejected policy is not recorded, so the next start tries it again. Until then, Watch reports it.
  record_.is_new_in_cluster = false;
  if (!status.ok() && StopsOnRejection(situation)) {
    const std::lock_guard lock(mutex_);
    failure_ = status;
  }
  return absl::OkStatus();
}

absl::Status Keeper::SaveRecord() {
  const std::string& state_dir = config_.storage.state_dir;
  return record_ == ReadRecord(state_dir) ? absl::OkStatus() : WriteRecord(state_dir, record_);
}

absl::Status Keeper::SettleFirstKey() {
  const auto is_key = [](const policyfile::Document& document) { return document.kind == schema::kAuthKey; };
  const bool is_unreadable = !declared_.status.ok() && declared_.documents.empty();
  if (!config_.admin.create_first_key || is_unreadable || std::ranges::any_of(declared_.documents, is_key)) {
    return absl::OkStatus();
  }

  if (first_key_.empty()) {
    AURORA_ASSIGN_OR_RETURN(first_key_, node_->CreateFirstKey());
  }
  if (!first_key_.empty()) {
    AURORA_RETURN_IF_ERROR(WriteStateFile(config_.storage.state_dir + "/api_key", first_key_));
  }
  crypto::Wipe(first_key_);
  return absl::OkStatus();
}

absl::StatusOr<Situation> Keeper::Observe() {
  Situation situation{.standing = config_.cluster.enabled ? Standing::kMember : Standing::kAlone,
                      .previous = record_.fingerprint,
                      .current = declared_.fingerprint};
  // Without a provider, the key `first` alone serves nothing.
  AURORA_ASSIGN_OR_RETURN(situation.has_policy, node_->HasPolicy(/*counts_first_key=*/!config_.providers.empty()));
  AURORA_ASSIGN_OR_RETURN(situation.has_file_policy, node_->HasFilePolicy());
  if (config_.cluster.enabled && record_.is_new_in_cluster) {
    AURORA_ASSIGN_OR_RETURN(const bool created, node_->CreatedCluster());
    situation.standing = created ? Standing::kCreator : Standing::kJoiner;
  }
  return situation;
}

// The response begins with one row for each document.
absl::StatusOr<v1::ApplyResponse> Keeper::DryRun() {
  AURORA_RETURN_IF_ERROR(declared_.status);
  absl::StatusOr<v1::ApplyResponse> response = node_->Apply(declared_.Request(/*dry_run=*/true));
  AURORA_RETURN_IF_ERROR(declared_.WithLine(response.status()));
  if (static_cast<size_t>(response->documents_size()) < declared_.documents.size()) {
    return Internal("the hub's response is incomplete");
  }
  return response;
}

absl::Status Keeper::ApplyAll() {
  AURORA_ASSIGN_OR_RETURN(const v1::ApplyResponse plan, DryRun());

  // The secret of a new key is on disk before the key exists, so that no crash can lose it.
  Declared complete = declared_;
  for (size_t i = 0; i < complete.documents.size(); ++i) {
    policyfile::Document& document = complete.documents[i];
    const v1::AppliedDocument& planned = plan.documents(static_cast<int>(i));
    if (document.kind == schema::kAuthKey && planned.result() == "created" && !document.spec.contains("sha256")) {
      const std::string secret = "sk_aur_" + crypto::Base64UrlEncode(crypto::RandomBytes(32));
      const std::string path = absl::StrCat(config_.storage.state_dir, "/keys/", planned.name(), ".key");
      AURORA_RETURN_IF_ERROR(WriteStateFile(path, secret));
      document.spec["sha256"] = policyfile::HexSha256(secret);
      document.spec["overlap_seconds"] = 0;
      log::Info("generated the secret of a key", {{"path", path}});
    }
  }

  const absl::StatusOr<v1::ApplyResponse> applied = node_->Apply(complete.Request(/*dry_run=*/false));
  AURORA_RETURN_IF_ERROR(declared_.WithLine(applied.status()));
  record_.fingerprint = declared_.fingerprint;
  LogKeyWarnings(*applied);
  log::Info("applied the policy of the settings file", {{"path", config_.policy->path}});
  return absl::OkStatus();
}

absl::Status Keeper::RenewSecrets(const Situation& situation) {
  AURORA_ASSIGN_OR_RETURN(const v1::ApplyResponse plan, DryRun());
  Fingerprint renewed = situation.previous;
  std::vector<policyfile::Document> documents;
  for (size_t i = 0; i < declared_.documents.size(); ++i) {
    const std::string& hash = declared_.hashes[i];
    const v1::AppliedDocument& planned = plan.documents(static_cast<int>(i));
    if (HasNewSecret(situation, hash) && (planned.result() == "unchanged" || DiffersOnlyInSecrets(planned))) {
      documents.push_back(declared_.documents[i]);
      renewed.secrets[hash] = situation.current.secrets.at(hash);
    }
  }
  if (documents.empty()) {
    return absl::OkStatus();
  }

  // Without an owner, the call leaves the list of the file's entities as it is.
  v1::ApplyRequest request = policyfile::RequestOf(documents, /*owner=*/"", /*keep_disabled=*/true);
  request.clear_enable_own_keys();
  AURORA_ASSIGN_OR_RETURN(const v1::ApplyResponse applied, node_->Apply(request));
  record_.fingerprint = std::move(renewed);
  LogKeyWarnings(applied);
  return absl::OkStatus();
}

// A dry run occupies the store, so it is repeated only after a change, and takes a small part of the time.
void Keeper::Watch() {
  constexpr int kPauseFactor = 50;
  constexpr seconds kPauseMax(30);
  std::tuple<Fingerprint, absl::Status, schema::Position> compared;
  std::chrono::nanoseconds pause{};
  while (node_->Sleep(pause)) {
    const auto began = std::chrono::steady_clock::now();
    if (const absl::Status read = Reread(); !read.ok()) {
      compared = {};
      Warn(absl::IsNotFound(read) ? "" : absl::StrCat("the next start would fail: ", read.message()));
    } else if (auto now = std::tuple(declared_.fingerprint, declared_.status, node_->store().head()); now != compared) {
      const absl::StatusOr<v1::ApplyResponse> plan = DryRun();
      if (plan.ok() || absl::IsInvalidArgument(plan.status())) {
        compared = std::move(now);
        Warn(Compare(plan));
      }
    }

    // Hundreds of leaves may share the hub that does their dry runs.
    const std::chrono::nanoseconds shortest = node_->IsLeaf() ? kPauseMax : seconds(1);
    const auto took = std::chrono::steady_clock::now() - began;
    pause = std::clamp<std::chrono::nanoseconds>(took * kPauseFactor, shortest, kPauseMax);
  }
}

// NotFound means that the file no longer has a policy. A pipe or a file that is gone counts as unchanged.
absl::Status Keeper::Reread() {
  const std::string& path = config_.policy->path;
  if (std::error_code error; !std::filesystem::is_regular_file(path, error)) {
    return absl::OkStatus();
  }

  const absl::StatusOr<std::string> text = config::ReadFile(path, config::kMaxConfigBytes);
  AURORA_RETURN_IF_ERROR(WithContext(path, text.status()));
  AURORA_ASSIGN_OR_RETURN(const config::SettingsFile file, config::ParseSettings(*text, path));
  if (file.policy == nullptr) {
    return NotFound("no policy");
  }
  declared_ = Declared::Read(file.policy, environment_);
  return absl::OkStatus();
}

// Returns the warning, or "" if the file and the stored policy agree.
std::string Keeper::Compare(const absl::StatusOr<v1::ApplyResponse>& plan) {
  const std::string& path = config_.policy->path;
  const bool is_edited = declared_.fingerprint.documents != record_.fingerprint.documents;
  if (!plan.ok()) {
    return absl::StrCat("the policy of the settings file is ", is_edited ? "rejected" : "not compared",
                        ", and the stored one stays in effect: ", plan.status().message());
  }

  // An edit that `aurora-ctl apply` or another node has stored must not be applied again over later ones.
  const std::string differences = Differences(*plan);
  if (differences.empty()) {
    record_.fingerprint = declared_.fingerprint;
    return std::string(SaveRecord().message());
  }
  if (is_edited) {
    return absl::StrCat(path, " was edited: ", differences, "; restart this node, or run `aurora-ctl apply -f ", path,
                        "`");
  }
  return absl::StrCat(path, " differs from the policy in effect: ", differences,
                      "; update the file, because its next edit is applied as a whole, or run `aurora-ctl apply -f ",
                      path, "`");
}

void Keeper::Warn(const std::string& text) {
  std::unique_lock lock(mutex_);
  const bool is_new = std::exchange(warning_, text) != text;
  lock.unlock();
  if (is_new && !text.empty()) {
    log::Warn(text);
    node_->store().AppendEvent("warning", "settings_policy_not_applied", text);
  }
}

}  // namespace aurora::startup_policy
