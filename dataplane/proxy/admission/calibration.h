// Calibration: corrects estimates of tokens by what a model has reported for a key's latest completed requests, because
// tokenizers and texts differ. Thread: one loop. Memory: fixed; keys and models with the same place replace each other.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <string_view>

#include "dataplane/base/types/types.h"

namespace aurora::admission {

class Calibration {
 public:
  class Ratio {
   public:
    // A report far from its estimate is ignored: it has counted media, hidden reasoning or a stored conversation.
    void Learn(uint64_t estimated, int64_t reported) {
      const auto actual = static_cast<uint64_t>(reported);
      if (estimated >= kTokensMin && actual >= estimated / 2 && actual <= estimated * 2) {
        estimated_ += estimated - estimated_ / kMemory;
        reported_ += actual - reported_ / kMemory;
      }
    }
    int64_t Apply(uint64_t estimate) const {
      return static_cast<int64_t>(estimated_ == 0 ? estimate : (estimate * reported_ + estimated_ / 2) / estimated_);
    }

   private:
    static constexpr uint64_t kTokensMin = 32;  // in less, the protocol's overhead dominates
    static constexpr uint64_t kMemory = 16;     // requests
    uint64_t estimated_ = 0;
    uint64_t reported_ = 0;
  };
  // The part of the prompt that was cached. A little less is assumed, and a miss lowers it at once.
  class CachedShare {
   public:
    void Learn(int64_t input, int64_t cached) {
      if (input > 0) {
        const int64_t seen = std::clamp<int64_t>(cached, 0, input) * kTrustedPer1024 / input;
        per_1024_ = static_cast<int16_t>(per_1024_ < 0 ? seen : std::min(seen, (per_1024_ + seen) / 2));
      }
    }
    int64_t Apply(int64_t input) const { return input * std::max<int64_t>(per_1024_, 0) / 1024; }

   private:
    static constexpr int64_t kTrustedPer1024 = 992;
    int16_t per_1024_ = -1;  // before the first response
  };
  struct Entry {
    size_t hash = 0;
    Ratio input;
    Ratio output;
    CachedShare cached;
  };

  Entry& Of(std::string_view key_id, model::Slot model) {
    const size_t hash = std::hash<std::string_view>()(key_id) + model;
    Entry& entry = entries_[hash % entries_.size()];
    if (entry.hash != hash) {
      entry = {hash, {}, {}, {}};
    }
    return entry;
  }

 private:
  std::array<Entry, 512> entries_;
};

}  // namespace aurora::admission
