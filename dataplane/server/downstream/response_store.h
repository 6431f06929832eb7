// SharedStore: the kept answers of all loops (dataplane/translate/response_store/store.h). Thread: any; the lock is
// held while texts are copied.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "dataplane/translate/response_store/store.h"

namespace aurora::server {

class SharedStore final : public responses::Store {
 public:
  // Null: nothing is kept.
  static std::unique_ptr<SharedStore> Make(int64_t bytes_max) {
    return bytes_max > 0 ? std::make_unique<SharedStore>(static_cast<size_t>(bytes_max)) : nullptr;
  }
  explicit SharedStore(size_t bytes_max) : store_(bytes_max) {}

  void Keep(const responses::Turn& turn, Instant now) override {
    const std::lock_guard<std::mutex> lock(mu_);
    store_.Keep(turn, now);
  }
  bool Recall(std::string_view owner, std::string_view id, Instant now, std::string& items) override {
    const std::lock_guard<std::mutex> lock(mu_);
    return store_.Recall(owner, id, now, items);
  }
  bool Output(std::string_view owner, std::string_view id, Instant now, std::string& items) override {
    const std::lock_guard<std::mutex> lock(mu_);
    return store_.Output(owner, id, now, items);
  }
  std::optional<std::string> Previous(std::string_view owner, std::string_view id, Instant now) override {
    const std::lock_guard<std::mutex> lock(mu_);
    return store_.Previous(owner, id, now);
  }
  std::optional<std::string> Page(std::string_view owner, std::string_view id, Instant now, size_t offset) override {
    const std::lock_guard<std::mutex> lock(mu_);
    return store_.Page(owner, id, now, offset);
  }
  void Erase(const std::function<bool(std::string_view owner)>& is_erased) {
    const std::lock_guard<std::mutex> lock(mu_);
    store_.Erase(is_erased);
  }

 private:
  std::mutex mu_;
  responses::MemoryStore store_;
};

}  // namespace aurora::server
