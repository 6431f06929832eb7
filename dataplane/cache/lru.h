// Lru: answers by key. If there is no room for another one, the answer that was not used for the longest time goes.
// Thread: one at a time. Time: passed in. Bounds: Options::bytes_max, over all answers. Errors: none; an answer that is
// larger than everything is not kept.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <unordered_map>
#include <vector>

#include "dataplane/cache/answers.h"

namespace aurora::cache {

class Lru {
 public:
  struct Options {
    size_t bytes_max = 0;
    Duration ttl;  // an answer older than this is never given out
  };
  // Answers that left. The caller frees them, so that it can do that outside its lock.
  using Gone = std::vector<std::shared_ptr<const Answer>>;

  explicit Lru(const Options& options) : options_(options) {}

  std::shared_ptr<const Answer> Find(const Key& key, Instant now, Duration age_max, Gone& gone);
  // Takes the place of an older answer with this key.
  void Keep(const Key& key, std::shared_ptr<const Answer> answer, Gone& gone);
  void Clear(Gone& gone);

  size_t bytes() const { return bytes_; }
  size_t size() const { return index_.size(); }
  uint64_t evicted() const { return evicted_; }  // answers that had to make room

 private:
  struct Entry {
    Key key;
    std::shared_ptr<const Answer> answer;
  };
  using Entries = std::list<Entry>;  // the latest used comes first
  struct HashOf {
    size_t operator()(const Key& key) const {
      size_t hash = 0;  // a digest is distributed evenly, so any part of it will do
      __builtin_memcpy(&hash, key.data(), sizeof hash);
      return hash;
    }
  };

  void Remove(Entries::iterator entry, Gone& gone);

  const Options options_;
  Entries entries_;
  std::unordered_map<Key, Entries::iterator, HashOf> index_;
  size_t bytes_ = 0;
  uint64_t evicted_ = 0;
};

}  // namespace aurora::cache
