#include "dataplane/main/published_snapshots.h"

#include <cstddef>
#include <utility>

namespace aurora::server {

void PublishedSnapshots::Add(std::shared_ptr<const model::Snapshot> snapshot) {
  const std::lock_guard lock(mutex_);
  all_.push_back(std::move(snapshot));
}

std::vector<std::shared_ptr<const model::Snapshot>> PublishedSnapshots::TakeUnused() {
  std::vector<std::shared_ptr<const model::Snapshot>> unused;
  const std::lock_guard lock(mutex_);
  for (size_t i = 0; i + 1 < all_.size();) {
    if (all_[i].use_count() == 1) {
      unused.push_back(std::move(all_[i]));
      all_.erase(all_.begin() + static_cast<std::ptrdiff_t>(i));
    } else {
      ++i;
    }
  }
  return unused;
}

std::shared_ptr<const model::Snapshot> PublishedSnapshots::Oldest() const {
  const std::lock_guard lock(mutex_);
  return all_.empty() ? nullptr : all_.front();
}

std::shared_ptr<const model::Snapshot> PublishedSnapshots::Latest() const {
  const std::lock_guard lock(mutex_);
  return all_.empty() ? nullptr : all_.back();
}

std::shared_ptr<const model::Catalog> PublishedSnapshots::Catalog() const {
  const std::lock_guard lock(mutex_);
  return all_.empty() ? nullptr : all_.back()->catalog;
}

}  // namespace aurora::server
