// Estimate: how many tokens a request will cost, before its answer is known: a quarter of the prompt's bytes, plus the
// mean of the last 50 answers. Keep one for each key and model. Source: ours (docs/internals/ledger.md).
// Thread: one loop. Units: tokens. Bounds: 200 bytes. Always: the mean is 500 until an answer has ended.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace aurora::quota {

class Estimate {
 public:
  // `tokens_max`: the client's max_tokens; 0: it sent none.
  int64_t Tokens(uint64_t prompt_bytes, uint64_t tokens_max) const {
    const uint64_t answer = tokens_max == 0 ? Mean() : std::min<uint64_t>(Mean(), tokens_max);
    return static_cast<int64_t>(FromBytes(prompt_bytes) + answer);
  }
  // The answer has ended, and had this many tokens.
  void Learn(uint64_t answer_tokens) {
    const auto tokens = static_cast<uint32_t>(std::min<uint64_t>(answer_tokens, kTokensMax));
    sum_ += tokens;
    sum_ -= answers_[next_];  // 0 in a place that was never used
    answers_[next_] = tokens;
    next_ = static_cast<uint8_t>((next_ + 1) % kAnswers);
    count_ = std::min<uint8_t>(count_ + 1, kAnswers);
  }
  uint64_t Mean() const { return count_ == 0 ? kFirst : sum_ / count_; }
  // Too few responses have ended for the mean to say much about the next one.
  bool guessed() const { return count_ < kTrustedFrom; }

  // About how many tokens some text has; also for what came so far of a stream.
  static uint64_t FromBytes(uint64_t bytes) { return bytes / 4; }

 private:
  static constexpr uint8_t kAnswers = 50;
  static constexpr uint8_t kTrustedFrom = 3;
  static constexpr uint64_t kFirst = 500;
  static constexpr uint64_t kTokensMax = 10'000'000;  // more is a provider's mistake

  std::array<uint32_t, kAnswers> answers_{};
  uint64_t sum_ = 0;
  uint8_t next_ = 0;
  uint8_t count_ = 0;
};

}  // namespace aurora::quota
