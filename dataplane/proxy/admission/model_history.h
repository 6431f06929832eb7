// ModelHistory: what a loop has seen of each model's latest responses, for the estimates of requests whose own usage
// is unknown. Source: docs/reference/limits.md#estimates.
// Thread: one loop. Memory: fixed; models with the same place replace each other.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <string_view>

#include "dataplane/base/types/interned_text.h"
#include "dataplane/base/types/types.h"
#include "shared/base/time.h"

namespace aurora::admission {

class ModelHistory {
 public:
  class Output {
   public:
    // `hid_text`: much of the output was not in the response, as with reasoning.
    void Learn(int64_t tokens, Duration time, bool hid_text) {
      tokens = std::min(tokens, kTokensMax);
      tokens_ += tokens - tokens_ / kMemory;
      micros_ += time.micros() - micros_ / kMemory;
      sixteenths_ += 16 - sixteenths_ / kMemory;
      large_ = std::max(tokens, large_ - large_ / (4 * kMemory));
      hides_text_ = hides_text_ || hid_text;
    }
    bool known() const { return sixteenths_ > 0; }
    bool hides_text() const { return hides_text_; }
    // The default stands in for missing responses, so that one caller's long response does not decide for all.
    int64_t Mean() const {
      const int64_t missing = std::max<int64_t>(kTrustedSixteenths - sixteenths_, 0);
      return (tokens_ * 16 + kFirstMean * missing) / (sixteenths_ + missing);
    }
    // The tokens that the model writes in this time, but no more than its recent large responses had.
    int64_t TokensIn(Duration time) const {
      if (!known()) {
        return std::min(time.millis() / 1000 * kFirstTokensPerSecond, kFirstLarge);
      }
      const double share = static_cast<double>(time.micros()) / static_cast<double>(std::max<int64_t>(micros_, 1));
      return static_cast<int64_t>(std::min(share * static_cast<double>(tokens_), static_cast<double>(large_)));
    }

   private:
    static constexpr int64_t kMemory = 16;             // responses
    static constexpr int64_t kTokensMax = 10'000'000;  // More is a provider's error.
    static constexpr int64_t kFirstMean = 500;
    static constexpr int64_t kTrustedSixteenths = 100;  // Eight responses reach it.
    static constexpr int64_t kFirstTokensPerSecond = 50;
    static constexpr int64_t kFirstLarge = 4096;

    // These three are sums in which older responses count less. A response adds 16 to the last.
    int64_t tokens_ = 0;
    int64_t micros_ = 0;
    int64_t sixteenths_ = 0;
    int64_t large_ = 0;
    bool hides_text_ = false;
  };

  // `slot` is kNoSlot for a model that the catalog does not list.
  Output& OutputOf(model::Slot slot, std::string_view provider, std::string_view name) {
    const size_t key = slot == model::kNoSlot ? HashOf(provider, name) : slot;
    OfModel& entry = outputs_[key % outputs_.size()];
    if (entry.key != key) {
      entry = {key, {}};
    }
    return entry.output;
  }

  // The model that has priced the latest response of a deployment (dataplane/base/types/deployments.h).
  using Served = model::InternedText<model::TextTable::kModels>;
  void NoteDeployment(std::string_view provider, std::string_view name, Served served) {
    const size_t key = HashOf(provider, name);
    deployments_[key % deployments_.size()] = {key, served};
  }
  // "": none is known.
  std::string_view ModelOfDeployment(std::string_view provider, std::string_view name) const {
    const size_t key = HashOf(provider, name);
    const Deployment& entry = deployments_[key % deployments_.size()];
    return entry.key == key ? entry.served.view() : std::string_view();
  }

 private:
  struct OfModel {
    size_t key = 0;
    Output output;
  };
  struct Deployment {
    size_t key = 0;
    Served served;
  };

  static size_t HashOf(std::string_view provider, std::string_view name) {
    const std::hash<std::string_view> hash;
    return hash(provider) * 31 + hash(name);
  }

  std::array<OfModel, 256> outputs_;
  std::array<Deployment, 1024> deployments_;
};

}  // namespace aurora::admission
