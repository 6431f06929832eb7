#include "controlplane/startup_policy/keeper.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/startup_policy/check.h"
#include "shared/crypto/secret.h"
#include "shared/log/log.h"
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

// After other errors, such as a hub's timeout, the write may have happened.
absl::Status WithOutcome(const absl::Status& error) {
  const bool is_rejected = absl::IsInvalidArgument(error) || absl::IsFailedPrecondition(error);
  const char* const outcome = is_rejected ? "nothing was changed" : "`aurora-ctl status` shows what is in effect";
  return {error.code(), absl::StrCat(error.message(), "\n", outcome)};
}

}  // namespace

absl::Status Keeper::Start(uv::Loop& loop, admin::Handlers& handlers, const identity::OpenedIdentity& identity,
                           std::optional<Bucket> bucket) {
  bucket_ = std::move(bucket);
  if (config_.cluster.role == config::ClusterRole::kWitness) {
    may_serve_ = true;
    return absl::OkStatus();
  }

  node_ = std::make_unique<NodeCalls>(handlers, identity);
  applier_ = std::make_unique<Applier>(config_, *node_);
  const bool has_policy = source_.policy() != nullptr;
  if (bucket_.has_value()) {
    rollout_node_ = std::make_unique<RolloutNode>(*node_, *applier_);
    rollout_ = std::make_unique<Rollout>(*bucket_, *rollout_node_, has_policy);
  }
  if (!has_policy && !config_.admin.create_first_key) {
    may_serve_ = true;
    return absl::OkStatus();
  }

  // A node that crashes just after it has joined must not look like a member whose file has changed.
  if (has_policy && config_.cluster.enabled && IsNewInCluster(identity.identity)) {
    applier_->MarkNewInCluster();
    AURORA_RETURN_IF_ERROR(SaveRecord());
  }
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
  stopped_ = true;
  if (thread_.joinable()) {
    node_->Stop();
    reloads_.Close();
    thread_.join();
  }
}

void Keeper::Tick() {
  if (node_ == nullptr || stopped_) {
    return;
  }
  std::error_code missing;
  const std::pair now(std::filesystem::last_write_time(source_.path(), missing), node_->store().head());
  if (std::exchange(ticked_, now) != now && !has_changed_.exchange(true)) {
    reloads_.Interrupt();
  }
}

void Keeper::RequestReload(Reload reload) {
  if (node_ == nullptr || stopped_) {
    reload.reply(FailedPrecondition(stopped_ ? "the node is stopping" : "a witness has no policy; restart it instead"));
    return;
  }

  // A node that has started without a policy has no thread yet.
  reloads_.Push(std::move(reload));
  if (!thread_.joinable()) {
    thread_ = std::thread([this] { Run(); });
  }
}

absl::Status Keeper::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

void Keeper::AddToStatus(admin::NodeFacts& facts) const {
  AddWarning(facts.warnings);
  if (Rollout::Status rollout = rollout_ == nullptr ? Rollout::Status() : rollout_->status(); !rollout.text.empty()) {
    (rollout.degrades ? facts.overdue : facts.warnings).push_back(std::move(rollout.text));
  }
}

absl::StatusOr<v1::FileVersion> Keeper::FileVersion() const {
  return rollout_ == nullptr ? v1::FileVersion() : rollout_->Respond();
}

void Keeper::AddWarning(std::vector<std::string>& warnings) const {
  const std::lock_guard lock(mutex_);
  if (!warning_.empty()) {
    warnings.push_back(warning_);
  }
}

void Keeper::Run() {
  const bool has_policy = source_.policy() != nullptr;
  if (has_policy) {
    declared_ = Declared::Read(source_.policy(), environment_);
  }
  TellRollout(has_policy);
  node_->store().WaitOpened();
  if (!AwaitCatchUp()) {
    return;
  }

  if (has_policy) {
    if (!Retry(&Keeper::SettlePolicy) || !failure().ok() || !Retry(&Keeper::SaveRecord)) {
      return;
    }
    if (rollout_ != nullptr && !rollout_->AwaitStart(std::bind_front(&Keeper::RejectReloads, this))) {
      return;
    }
  }
  if (!Retry(&Keeper::SettleFirstKey)) {
    return;
  }

  may_serve_ = true;
  Warn("");
  Watch();
}

void Keeper::TellRollout(bool has_file) {
  if (rollout_ != nullptr) {
    rollout_node_->SetFile(declared_);
    rollout_->SetVersion(has_file ? VersionOf(declared_.fingerprint) : "");
  }
}

// A node that reaches no member serves the policy on its disk meanwhile.
bool Keeper::AwaitCatchUp() {
  // A reload must not take effect long after its caller has given up.
  const Instant reloads_wait_until = uv::Loop::Now() + Duration::Seconds(10);
  while (config_.cluster.enabled) {
    const v1::GetSyncStatusResponse sync = node_->SyncStatus().value_or(v1::GetSyncStatusResponse());
    if (sync.caught_up() && node_->IsLoaded()) {
      break;
    }
    if (sync.admission() == "stale" && node_->IsLoaded()) {
      may_serve_ = true;
    }
    if (sync.admission() == "stale" || uv::Loop::Now() > reloads_wait_until) {
      RejectReloads("the node has not caught up with its cluster yet");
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

    const std::string reason =
        absl::StrCat("the policy or the first key of the settings is not stored yet: ", status.message());
    Warn(reason);
    RejectReloads(reason);
    may_serve_ = true;
    if (!node_->Sleep(seconds(2))) {
      return false;
    }
  }
}

void Keeper::RejectReloads(const std::string& reason) {
  while (const std::optional<Reload> reload = reloads_.Take({})) {
    reload->reply(Unavailable(reason));
  }
}

// Nodes without disks start together and have the same file. One carries out a task, and the others wait for the result
// for as long as that takes if it has not failed.
absl::Status Keeper::AwaitTurn(const std::string& task, const std::function<absl::StatusOr<bool>()>& is_needed) {
  const Instant until = uv::Loop::Now() + Duration::Seconds(10);
  for (bool has_asked = false; bucket_.has_value() && uv::Loop::Now() < until; has_asked = true) {
    AURORA_ASSIGN_OR_RETURN(const bool needed, is_needed());
    if (!needed || (!has_asked && bucket_->take_turn(task))) {
      break;
    }
    if (!node_->Sleep(milliseconds(100))) {
      return absl::CancelledError("the node is stopping");
    }
  }
  return absl::OkStatus();
}

absl::Status Keeper::SettlePolicy() {
  const auto must_write = [this]() -> absl::StatusOr<bool> {
    AURORA_ASSIGN_OR_RETURN(const Situation seen, applier_->Observe(declared_, Applier::Occasion::kStart));
    return declared_.status.ok() && applier_->MustWrite(seen);
  };
  AURORA_RETURN_IF_ERROR(AwaitTurn(VersionOf(declared_.fingerprint), must_write));

  AURORA_ASSIGN_OR_RETURN(const Situation situation, applier_->Observe(declared_, Applier::Occasion::kStart));
  absl::Status status = applier_->Settle(declared_, situation).status();
  if (!absl::IsInvalidArgument(status)) {
    return status;
  }

  // A rejected policy is not recorded, so the next start or reload tries it again. Until then, Watch reports it.
  if (StopsOnRejection(situation)) {
    status = WithAllErrors(status, declared_);
    const std::lock_guard lock(mutex_);
    failure_ = status;
  }
  return absl::OkStatus();
}

// The node stops at the first error of a file, and the check finds them all.
absl::Status Keeper::WithAllErrors(const absl::Status& rejection, const Declared& file) const {
  if (!absl::IsInvalidArgument(rejection)) {
    return rejection;
  }

  config::Config config = config_;
  config.policy = file.file;
  const absl::Status all = Check(std::move(config), environment_).status;
  return absl::IsInvalidArgument(all) ? all : rejection;
}

absl::Status Keeper::SettleFirstKey() {
  const auto is_key = [](const policyfile::Document& document) { return document.kind == schema::kAuthKey; };
  const bool is_unreadable = !declared_.status.ok() && declared_.documents.empty();
  if (!config_.admin.create_first_key || is_unreadable || std::ranges::any_of(declared_.documents, is_key)) {
    return absl::OkStatus();
  }

  if (first_key_.empty()) {
    const auto lacks_key = [this]() -> absl::StatusOr<bool> {
      AURORA_ASSIGN_OR_RETURN(const bool has_key, node_->HasKey());
      return !has_key;
    };
    AURORA_RETURN_IF_ERROR(AwaitTurn("first key", lacks_key));
    AURORA_ASSIGN_OR_RETURN(first_key_, node_->CreateFirstKey());
  }
  if (!first_key_.empty()) {
    AURORA_RETURN_IF_ERROR(WriteStateFile(config_.storage.state_dir + "/api_key", first_key_));
  }
  crypto::Wipe(first_key_);
  return absl::OkStatus();
}

// Returns the lines that `aurora reload` prints.
absl::StatusOr<std::string> Keeper::ReloadFile(const std::string& expected_path) {
  const std::string& path = source_.path();
  if (path.empty() || path == "/dev/null") {
    return FailedPrecondition("the node has no settings file; restart it with --config FILE");
  }
  if (!source_.IsRereadable()) {
    return FailedPrecondition(path + " is missing, or is not a regular file");
  }
  if (std::error_code error; !expected_path.empty() && !std::filesystem::equivalent(path, expected_path, error)) {
    return FailedPrecondition(absl::StrCat("the node reads ", path, ", and not ", expected_path));
  }

  // Settings that would stop the next start reject the whole file.
  AURORA_ASSIGN_OR_RETURN(const config::Config loaded, source_.Load());
  std::vector<std::string> lines = {"the file has no policy, so the stored one stays in effect"};
  if (loaded.policy != nullptr) {
    const Declared file = Declared::Read(loaded.policy, environment_);
    const absl::StatusOr<std::vector<std::string>> applied = ReloadPolicy(file);
    AURORA_RETURN_IF_ERROR(WithAllErrors(applied.status(), file));
    lines = *applied;
  }
  source_.set_policy(loaded.policy);
  TellRollout(loaded.policy != nullptr);

  for (const std::string& warning : loaded.warnings) {
    lines.push_back("warning: " + warning);
  }
  if (const std::vector<std::string> keys = source_.ChangedSettings(loaded); !keys.empty()) {
    lines.push_back("these settings need a restart: " + absl::StrJoin(keys, ", "));
  }
  return absl::StrCat("reloaded ", path, "\n  ", absl::StrJoin(lines, "\n  "), "\n");
}

absl::StatusOr<std::vector<std::string>> Keeper::ReloadPolicy(const Declared& file) {
  // A file that is only compared must be valid too.
  AURORA_ASSIGN_OR_RETURN(const Situation situation, applier_->Observe(file, Applier::Occasion::kReload));
  if (Decide(situation) == Action::kReport) {
    AURORA_RETURN_IF_ERROR(applier_->DryRun(file).status());
  }

  AURORA_ASSIGN_OR_RETURN(std::vector<std::string> lines, applier_->Settle(file, situation));
  if (ArrivesLate(situation)) {
    lines.emplace_back("another settings file has brought the stored policy, so this node applies only later edits");
  } else if (lines.empty()) {
    lines.emplace_back("no change of the policy to apply");
  }

  // The policy is written by now, so an error from here on does not fail the reload.
  if (const absl::Status saved = SaveRecord(); !saved.ok()) {
    lines.push_back(absl::StrCat("warning: ", saved.message()));
  }
  declared_ = file;
  compared_ = {};
  Compare();
  AddWarning(lines);
  if (const std::string pending = rollout_ == nullptr ? "" : rollout_->status().text; !pending.empty()) {
    lines.push_back("warning: " + pending);
  }
  return lines;
}

// A dry run occupies the store, so it is repeated only after a change, and takes a small part of the time.
void Keeper::Watch() {
  constexpr int kPauseFactor = 50;
  constexpr Duration kPauseMax = Duration::Seconds(30);
  // Tick does not see every change, such as one of a file that the settings refer to.
  constexpr Duration kPauseWithoutChange = Duration::Seconds(10);

  // The first comparison is with the file of the start, because it may have to complete the record of that file.
  if (source_.policy() != nullptr) {
    Compare();
  }

  Instant next_look = uv::Loop::Now() + Duration::Seconds(1);
  while (node_->Sleep({})) {
    const Duration until_review = rollout_ == nullptr ? Duration::Max() : rollout_->Step();
    const Instant look_at = has_changed_ || rollout_ != nullptr ? next_look : next_look + kPauseWithoutChange;
    const Duration pause = std::clamp(look_at - uv::Loop::Now(), Duration(), until_review);
    if (const std::optional<Reload> reload = reloads_.Take(std::chrono::microseconds(pause.micros()))) {
      const absl::StatusOr<std::string> result = ReloadFile(reload->path);
      reload->reply(result.ok() ? result : WithOutcome(result.status()));
      continue;
    }

    const Instant began = uv::Loop::Now();
    if (began < look_at || !node_->Sleep({})) {
      continue;
    }
    has_changed_ = false;
    LookAtFile();

    // Hundreds of leaves may share the hub that does their dry runs.
    const Duration shortest = node_->IsLeaf() ? kPauseMax : Duration::Seconds(1);
    const Instant now = uv::Loop::Now();
    next_look = now + std::clamp((now - began) * kPauseFactor, shortest, kPauseMax);
  }
}

// A pipe or a file that is gone counts as unchanged.
void Keeper::LookAtFile() {
  if (source_.IsRereadable()) {
    const absl::StatusOr<config::SettingsFile> file = source_.Read();
    if (!file.ok() || file->policy == nullptr) {
      compared_ = {};
      Warn(file.ok() ? "" : absl::StrCat("the next start would fail: ", file.status().message()));
      return;
    }
    declared_ = Declared::Read(file->policy, environment_);
  }

  if (declared_.file != nullptr) {
    Compare();
  }
}

// Updates the warning, if the file or the stored policy has changed since the last comparison.
void Keeper::Compare() {
  auto now = std::tuple(declared_.fingerprint, declared_.status, node_->store().head());
  if (now == compared_) {
    return;
  }
  const absl::StatusOr<v1::ApplyResponse> plan = applier_->DryRun(declared_);
  if (!plan.ok() && !absl::IsInvalidArgument(plan.status())) {
    return;
  }

  compared_ = std::move(now);
  if (plan.ok()) {
    applier_->NoteStored(declared_, *plan);
  }
  const absl::Status saved = SaveRecord();
  Warn(saved.ok() ? DescribeDifferences(plan) : std::string(saved.message()));
}

// Returns "" if the file and the stored policy agree.
std::string Keeper::DescribeDifferences(const absl::StatusOr<v1::ApplyResponse>& plan) const {
  const std::string& path = declared_.file->path;
  const bool is_edited = applier_->IsEdited(declared_, plan);
  if (!plan.ok()) {
    return absl::StrCat("the policy of the settings file is ", is_edited ? "rejected" : "not compared",
                        ", and the stored one stays in effect: ", plan.status().message());
  }

  const std::string differences = Differences(*plan);
  if (differences.empty()) {
    return "";
  }
  if (is_edited) {
    return absl::StrCat(path, " was edited: ", differences, "; run `aurora reload` on this node");
  }
  if (rollout_ != nullptr && applier_->AgreedVersion().value_or("") != VersionOf(declared_.fingerprint)) {
    return "";  // The rollout says why this version is not in effect.
  }
  return absl::StrCat(path, " differs from the policy in effect: ", differences,
                      "; update the file, or overwrite these with `aurora-ctl apply -f ", path, "`");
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
