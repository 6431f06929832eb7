#include "controlplane/admin/handlers/chores.h"

#include <utility>
#include <vector>

#include "controlplane/policy/store/writer.h"

namespace aurora::admin {
namespace {

constexpr int64_t kAskMarksEveryMs = 10'000;
constexpr int64_t kAskUsageEveryMs = 20'000;
constexpr int64_t kPruneAfterStartMs = 60'000;  // the store is open by then
constexpr int64_t kPruneEveryMs = 86'400'000;

}  // namespace

void Chores::Tick(int64_t now_ms) {
  WriteSignIns(now_ms, false);
  if (now_ms >= ask_marks_at_) {
    ask_marks_at_ = now_ms + kAskMarksEveryMs;
    marks_.Ask();
  }
  if (now_ms >= ask_usage_at_) {
    ask_usage_at_ = now_ms + kAskUsageEveryMs;
    usage_.Look();
  }
  if (prune_at_ == 0) {
    prune_at_ = now_ms + kPruneAfterStartMs;
  }
  if (now_ms >= prune_at_) {
    prune_at_ = now_ms + kPruneEveryMs;
    PruneAudit(now_ms);
    usage_.Prune();
  }
}

void Chores::NoteSignIn(const std::string& address, bool accepted, int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  sign_ins_.Count(address, accepted, now_ms);
}

void Chores::WriteSignIns(int64_t now_ms, bool all) {
  std::vector<audit::Entry> due;
  {
    const std::lock_guard lock(mutex_);
    due = sign_ins_.Take(now_ms, all);
  }
  for (audit::Entry& entry : due) {
    deps_.store->AppendAudit(std::move(entry));
  }
}

void Chores::PruneAudit(int64_t now_ms) {
  const int64_t before_ms = now_ms - deps_.config->storage.changes_max_age.millis();
  deps_.store->Background(
      [before_ms](store::Writer& writer, uint64_t wall_ms) { return writer.PruneAudit(before_ms, wall_ms); }, {});
}

}  // namespace aurora::admin
