// Driver: what it keeps in limits.db.
#include <algorithm>
#include <chrono>
#include <utility>

#include "aurora/v1/limits.pb.h"
#include "dataplane/limits/driver/driver.h"
#include "shared/log/log.h"

namespace aurora::limits {
namespace {

// No other node knows what a share has admitted.
constexpr Duration kSaveShareEvery = Duration::Millis(100);

}  // namespace

Driver::Stored Driver::Load() {
  Stored stored;
  const auto load = [&]() -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(std::unique_ptr<TotalsFile> file, TotalsFile::Open(options_.totals));
    AURORA_ASSIGN_OR_RETURN(stored.totals, file->Load());
    AURORA_ASSIGN_OR_RETURN(stored.share, file->LoadShare());
    AURORA_ASSIGN_OR_RETURN(stored_members_, file->LoadMembers());
    AURORA_ASSIGN_OR_RETURN(const bool saved, file->WasSaved());
    stored.new_disk = !saved;
    file_ = std::move(file);
    return absl::OkStatus();
  };
  if (const absl::Status loaded = options_.totals.empty() ? absl::OkStatus() : load(); !loaded.ok()) {
    log::Warn("cannot load the stored limit counters", {{"why", Std(loaded.message())}});
  }
  return stored;
}

void Driver::Announce(const model::SharedLimits& shared) {
  const std::lock_guard lock(mu_);
  for (const CostChange& cost : std::exchange(rebuilt_.costs, {})) {
    AddToStoredBudgets(shared, cost, rebuilt_.unsaved);
  }
}

// A node without limits never saves, so only the first snapshot tells whether there were counters to lose.
void Driver::Inspect(const model::Snapshot& snapshot) {
  std::unique_lock lock(mu_);
  const int64_t until_us = std::exchange(lost_until_us_, 0);
  if (until_us == 0 || !snapshot.counts || IsClient()) {
    return;
  }
  lock.unlock();
  LostCounters lost = FindLostCounters(options_.traffic, snapshot, until_us);
  lock.lock();
  lost_ = std::move(lost);
  UpdateReady(clock_.Now());
}

void Driver::RebuildLost(const quota::Moment& now) {
  if (RestoreLostCounters(*keeper_, now, std::exchange(lost_, {}))) {
    log::Warn("no node has the counters of daily limits and budgets; they are rebuilt from the usage", {});
    (void)mailbox_.Post([this] { Save(Saving::kChanges); });
  }
}

void Driver::SaveShareSoon() {
  if (!std::exchange(has_unsaved_share_, true)) {
    save_share_.StartAt(std::max(uv::Loop::Now(), share_saved_at_ + kSaveShareEvery));
  }
}

void Driver::SaveMembersSoon() {
  std::vector<quota::NodeId> sharing;
  for (const auto& [node, known] : known_) {
    if (known.state != v1::LimitsMember::FAILED) {
      sharing.push_back(node);
    }
  }
  if (std::exchange(sharing_, sharing) != sharing) {
    has_unsaved_members_ = true;
    SaveShareSoon();
  }
}

// A disk counts as new until the node has had the totals of its cluster.
bool Driver::MaySave() {
  const bool has_totals = hub_link_.state().totals_at != Instant::Never();
  const std::lock_guard lock(mu_);
  if (keeper_ == nullptr || options_.totals.empty()) {
    return false;
  }
  if (has_totals) {
    server_->restoration().End();
  }
  if (server_->restoration().waiting() || (!counting_ && !asks_hub_)) {
    return false;
  }
  if (file_ != nullptr && !file_->CheckInPlace().ok()) {
    log::Warn("limits.db was deleted or replaced; it is written again from memory", {});
    file_ = nullptr;
  }
  return true;
}

void Driver::Save(Saving what) {
  if (!MaySave()) {
    return;
  }
  // The usage rows of a leaf are counted by its hubs or its share, so a start must not add them.
  const auto unix_time = std::chrono::system_clock::now().time_since_epoch();
  const int64_t now_us = options_.usage_clock->Correct(unix_time / std::chrono::microseconds(1), uv::Loop::Now());
  const int64_t until_us = what == Saving::kAll || asks_hub_ ? 0 : now_us;
  const bool all = what == Saving::kAll || file_ == nullptr;
  HubLink::Unsaved unsaved = hub_link_.TakeUnsaved(all);
  unsaved.totals = unsaved.totals || what != Saving::kShare;
  std::vector<quota::Total> totals;
  if (unsaved.totals) {
    const std::lock_guard lock(mu_);
    keeper_->TakeTotals(all, totals);
  }
  if (const absl::Status saved = Write(unsaved, totals, until_us); !saved.ok()) {
    log::Warn("cannot store the limit counters", {{"why", Std(saved.message())}});
    file_ = nullptr;  // SQLite's handles do not recover
    share_saved_at_ = uv::Loop::Now() + kSaveEvery;
  }
}

// Returns true if a start after a kill would rebuild the same totals from the saved progress as from this one.
bool Driver::IsSaved(const Progress& progress) const {
  if (!saved_.has_value()) {
    return false;
  }
  if (saved_->complete_until_us == 0 || progress.complete_until_us == 0) {
    return saved_->complete_until_us == progress.complete_until_us;
  }
  const bool clock_went_back = progress.complete_until_us < saved_->complete_until_us;
  return progress.usage_rows == saved_->usage_rows && !clock_went_back;
}

// The totals come first, because the share drops its amounts when they have become totals.
absl::Status Driver::Write(const HubLink::Unsaved& unsaved, std::span<const quota::Total> totals,
                           int64_t complete_until_us) {
  if (file_ == nullptr) {
    AURORA_ASSIGN_OR_RETURN(file_, TotalsFile::Open(options_.totals));
    has_unsaved_members_ = true;
    saved_.reset();
  }
  if (has_unsaved_members_) {
    AURORA_RETURN_IF_ERROR(file_->SaveMembers(sharing_));
    has_unsaved_members_ = false;
  }
  if (unsaved.totals) {
    if (const Progress progress{complete_until_us, options_.usage_rows()}; !totals.empty() || !IsSaved(progress)) {
      AURORA_RETURN_IF_ERROR(file_->Save(totals, complete_until_us));
      saved_ = progress;
    }
    AURORA_RETURN_IF_ERROR(clock_.ForgetEndedPeriods(*file_));
  }
  return unsaved.share_changed ? file_->SaveShare(unsaved.share) : absl::OkStatus();
}

}  // namespace aurora::limits
