#include "controlplane/bucket/driver/object_cache.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shared/base/status.h"

namespace aurora::bucket {
namespace {

// The cache leaves this much beyond storage.min_free_bytes, below which usage is not recorded.
constexpr int64_t kCacheLeavesBytes = int64_t{128} << 20;
constexpr int64_t kCacheBytesMin = int64_t{32} << 20;
constexpr std::chrono::seconds kListWithin(3);
constexpr std::chrono::seconds kListFailsFor(5);

absl::Status TooSlow() {
  return absl::DeadlineExceededError("the bucket responds too slowly; try again");
}

}  // namespace

ObjectCache::ObjectCache(const config::Config& config, s3::Traffic& traffic, const std::atomic<bool>& cancel)
    : config_(config), traffic_(traffic), cancel_(cancel), folder_(config.storage.state_dir + "/log_cache") {
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

template <class Call>
auto ObjectCache::WithStore(const Call& call) {
  std::unique_lock lock(mutex_);
  if (idle_.empty()) {
    idle_.push_back(std::make_unique<Connection>(config_, traffic_, cancel_));
  }
  std::unique_ptr<Connection> connection = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();

  auto result = call(connection->vault().store());
  lock.lock();
  idle_.push_back(std::move(connection));
  return result;
}

absl::StatusOr<std::vector<s3::Listed>> ObjectCache::List(const std::string& prefix, const std::string& occasion,
                                                          Clock::time_point since) {
  std::unique_lock lock(mutex_);
  const Clock::time_point now = Clock::now();
  const auto is_usable = [&](const Listing& last) {
    if (last.result.has_value() && !last.result->ok()) {
      return now < last.ended + kListFailsFor;
    }
    const bool hangs = !last.result.has_value() && now > last.began + kListWithin;
    return hangs || (last.began > since && last.occasion == occasion);
  };
  if (listing_ == nullptr || !is_usable(*listing_)) {
    listing_ = BeginListing(prefix, occasion);
  }

  const std::shared_ptr<Listing> listing = listing_;
  changed_.wait_until(lock, listing->began + kListWithin, [&listing] { return listing->result.has_value(); });
  return listing->result.value_or(TooSlow());
}

void ObjectCache::ForgetList() {
  const std::lock_guard lock(mutex_);
  listing_ = nullptr;
}

void ObjectCache::Clear() {
  const std::lock_guard lock(mutex_);
  listing_ = nullptr;
  Evict(/*bytes_max=*/0);
}

std::shared_ptr<ObjectCache::Listing> ObjectCache::BeginListing(const std::string& prefix,
                                                                const std::string& occasion) {
  auto listing = std::make_shared<Listing>(occasion, Clock::now());
  service::Executor::Task task = [this, prefix, listing](bool run) {
    const auto list = [&prefix](s3::ObjectStore& store) { return store.List(prefix); };
    absl::StatusOr<std::vector<s3::Listed>> result = run ? WithStore(list) : Unavailable("this node is stopping");
    const std::lock_guard lock(mutex_);
    listing->result = std::move(result);
    listing->ended = Clock::now();
    changed_.notify_all();
  };
  if (!workers_.Post(task)) {
    listing->result = TooSlow();
  }
  return listing;
}

absl::StatusOr<std::string> ObjectCache::Get(const std::string& name, const std::string& version,
                                             Clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  std::shared_ptr<Entry> entry;
  // Other queries may evict the object before this thread wakes up.
  do {
    entry = Find(name, version);
    changed_.wait_until(lock, deadline, [&entry] { return entry->result.has_value(); });
    AURORA_RETURN_IF_ERROR(entry->result.value_or(TooSlow()));
  } while (entry->path.empty());

  std::ifstream file(entry->path, std::ios::binary);
  std::string bytes(static_cast<size_t>(entry->bytes), '\0');
  lock.unlock();
  if (!file.read(bytes.data(), std::ssize(bytes))) {
    lock.lock();
    Evict(/*bytes_max=*/0);
    return Unavailable(folder_ + " cannot be read; try again");
  }
  return bytes;
}

void ObjectCache::Prefetch(const std::string& name, const std::string& version) {
  const std::lock_guard lock(mutex_);
  Find(name, version);
}

std::shared_ptr<ObjectCache::Entry> ObjectCache::Find(const std::string& name, const std::string& version) {
  const std::string key = absl::StrCat(name, " ", version);
  if (const auto known = entries_.find(key); known != entries_.end()) {
    if (known->second->result.has_value()) {
      uses_.splice(uses_.end(), uses_, known->second->use);
    }
    return known->second;
  }

  auto entry = std::make_shared<Entry>();
  entry->path = absl::StrCat(folder_, "/", ++files_made_);
  service::Executor::Task task = [this, name, key, entry](bool run) { Fetch(name, key, *entry, run); };
  if (workers_.Post(task)) {
    entries_[key] = entry;
  } else {
    entry->result = TooSlow();
  }
  return entry;
}

void ObjectCache::Fetch(const std::string& name, const std::string& key, Entry& entry, bool run) {
  const absl::StatusOr<int64_t> bytes = run ? Download(name, entry.path) : Unavailable("this node is stopping");
  std::error_code ignored;
  const auto free_bytes = static_cast<int64_t>(std::filesystem::space(folder_, ignored).available);

  const std::lock_guard lock(mutex_);
  entry.result = bytes.status();
  changed_.notify_all();
  if (!bytes.ok()) {
    entries_.erase(key);
    return;
  }

  const int64_t room = bytes_ + free_bytes - config_.storage.min_free_bytes - kCacheLeavesBytes;
  Evict(std::clamp(room, kCacheBytesMin, kCacheBytesMax) - *bytes);
  entry.bytes = *bytes;
  entry.use = uses_.insert(uses_.end(), key);
  bytes_ += *bytes;
}

absl::StatusOr<int64_t> ObjectCache::Download(const std::string& name, const std::string& path) {
  AURORA_ASSIGN_OR_RETURN(const s3::Object object, WithStore([&name](auto& store) { return store.Get(name); }));
  std::error_code ignored;
  std::filesystem::create_directory(folder_, ignored);
  if (!(std::ofstream(path, std::ios::binary) << object.bytes << std::flush)) {
    std::filesystem::remove(path, ignored);
    return Unavailable(folder_ + " cannot be written");
  }
  return std::ssize(object.bytes);
}

void ObjectCache::Evict(int64_t bytes_max) {
  while (bytes_ > bytes_max && !uses_.empty()) {
    const std::shared_ptr<Entry> entry = entries_.extract(uses_.front()).mapped();
    uses_.pop_front();
    bytes_ -= entry->bytes;
    std::error_code ignored;
    std::filesystem::remove(std::exchange(entry->path, ""), ignored);
  }
}

}  // namespace aurora::bucket
