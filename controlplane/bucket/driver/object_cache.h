// ObjectCache: fetches objects of the bucket on several threads, and keeps them in a folder, encrypted as they are.
// Thread: any. Bounds: kCacheBytesMax, and less on a disk that is nearly full. The least recently used object goes
// first. Errors: those of s3::ObjectStore; DeadlineExceeded if the caller's time ends, but the fetch then continues.
// Always: only the cache's own threads wait for the bucket.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/admin/usage/worker.h"
#include "controlplane/bucket/driver/connection.h"

namespace aurora::bucket {

inline constexpr int64_t kCacheBytesMax = int64_t{512} << 20;

class ObjectCache {
 public:
  using Clock = std::chrono::steady_clock;

  ObjectCache(const config::Config& config, s3::Traffic& traffic, const std::atomic<bool>& cancel);

  // The last list is returned again if it has begun after `since`, and was made for the same `occasion`. A list that
  // has just failed, or still hangs, fails the call at once.
  absl::StatusOr<std::vector<s3::Listed>> List(const std::string& prefix, const std::string& occasion,
                                               Clock::time_point since);
  // Call it after a write that the next list must show.
  void ForgetList();
  // Deletes the stored objects too.
  void Clear();
  // `version` tells the contents of one name apart.
  absl::StatusOr<std::string> Get(const std::string& name, const std::string& version, Clock::time_point deadline);
  void Prefetch(const std::string& name, const std::string& version);
  void Stop() { workers_.Stop(); }

 private:
  struct Entry {
    std::optional<absl::Status> result;  // It is empty while the object is being fetched.
    std::string path;
    int64_t bytes = 0;
    std::list<std::string>::iterator use;  // Only a stored object has one.
  };
  struct Listing {
    std::string occasion;
    Clock::time_point began;
    Clock::time_point ended;
    std::optional<absl::StatusOr<std::vector<s3::Listed>>> result;
  };

  // These require the lock.
  std::shared_ptr<Entry> Find(const std::string& name, const std::string& version);
  std::shared_ptr<Listing> BeginListing(const std::string& prefix, const std::string& occasion);
  void Evict(int64_t bytes_max);

  // These run on the workers.
  void Fetch(const std::string& name, const std::string& key, Entry& entry, bool run);
  absl::StatusOr<int64_t> Download(const std::string& name, const std::string& path);
  template <class Call>
  auto WithStore(const Call& call);

  const config::Config& config_;
  s3::Traffic& traffic_;
  const std::atomic<bool>& cancel_;
  const std::string folder_;

  std::mutex mutex_;  // It guards all that follows.
  std::condition_variable changed_;
  std::vector<std::unique_ptr<Connection>> idle_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
  std::list<std::string> uses_;  // the keys of the stored objects, the least recently used first
  int64_t bytes_ = 0;
  uint64_t files_made_ = 0;
  std::shared_ptr<Listing> listing_;

  traffic::Worker workers_{/*waiting_max=*/512, /*threads=*/8};
};

}  // namespace aurora::bucket
