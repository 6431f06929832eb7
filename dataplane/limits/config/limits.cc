#include "dataplane/limits/config/limits.h"

#include <algorithm>
#include <utility>

namespace aurora::snapshot {
namespace {

static_assert(int(model::LimitWindow::kRunning) == int(quota::Window::kRunning) &&
              int(model::LimitWindow::kTotal) == int(quota::Window::kTotal));

bool HasCountedLimits(const model::SharedLimits* shared) {
  return shared != nullptr && !(shared->by_key.empty() && shared->by_path.empty());
}

}  // namespace

void Limits::Add(std::shared_ptr<model::AuthKey> key) {
  if (!key->counted.empty()) {
    limited_ += static_cast<int64_t>(key->counted.size());
    added_.push_back(std::move(key));
  }
}

void Limits::Gone(const model::CountedLimits& limits) {
  limited_ -= static_cast<int64_t>(limits.size());
  for (const model::CountedLimit& limit : limits) {
    gone_.push_back(limit.id);
  }
}

void Limits::Clear() {
  shared_.Clear();
  added_.clear();
  limited_ = 0;
}

absl::Status Limits::Place(std::span<model::CountedLimit* const> limits, std::span<const quota::LimitId> gone) {
  std::vector<quota::Limit> asked;
  asked.reserve(limits.size());
  for (const model::CountedLimit* limit : limits) {
    asked.push_back({limit->id, limit->ledger_max()});
  }
  AURORA_ASSIGN_OR_RETURN(const LimitPlacer::Placed placed, placer_->Place(asked, gone));
  generation_ = placed.generation;
  for (size_t i = 0; i < limits.size(); ++i) {
    limits[i]->place = placed.places[i];
  }
  return absl::OkStatus();
}

absl::Status Limits::PlaceChanges() {
  std::vector<model::CountedLimit*> limits;
  for (const auto& key : added_) {
    for (model::CountedLimit& limit : key->counted) {
      limits.push_back(&limit);
    }
  }
  if (!shared_.stale()) {
    return limits.empty() && gone_.empty() ? absl::OkStatus() : Place(limits, gone_);
  }

  SharedRows::Draft draft = shared_.MakeDraft();
  if (draft.limits != nullptr) {
    placer_->Announce(*draft.limits);
  }
  limits.insert(limits.end(), draft.fresh.begin(), draft.fresh.end());
  draft.gone.insert(draft.gone.begin(), gone_.begin(), gone_.end());
  // A credit or a team may change only the instances of defaults, and the placer must learn of that too.
  if (!limits.empty() || !draft.gone.empty() || HasCountedLimits(draft.limits.get())) {
    AURORA_RETURN_IF_ERROR(Place(limits, draft.gone));
  }
  shared_.Accept(std::move(draft));
  return absl::OkStatus();
}

absl::Status Limits::PlaceIn(model::Snapshot& snapshot) {
  if (placer_ == nullptr) {
    added_.clear();
    gone_.clear();
    return absl::OkStatus();
  }

  const absl::Status status = PlaceChanges();
  if (status.ok()) {
    gone_.clear();
  } else {  // the old limits still count, and the budgets are tried again with the next snapshot
    for (const auto& key : added_) {
      limited_ -= static_cast<int64_t>(key->counted.size());
      key->counted.clear();
    }
  }
  added_.clear();

  snapshot.shared_limits = shared_.current();
  snapshot.limits_generation = generation_;
  snapshot.counts = limited_ > 0 || shared_.current() != nullptr;
  placer_->Inspect(snapshot);
  return status.ok() ? shared_.skipped() : status;
}

}  // namespace aurora::snapshot
