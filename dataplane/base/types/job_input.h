// JobInput: the size of what a batch or a fine-tuning job reads. Source: aurora.v1.JobInput. Thread: a value.
#pragma once

#include <cstdint>

namespace aurora::model {

struct JobInput {
  // This stands for the output limit of a request that sets none.
  static constexpr int64_t kNoOutputLimit = 1'000'000;

  int64_t tokens = 0;             // 0: the size is unknown
  int64_t requests = 0;           // 0: it is no batch, or they were not counted
  int64_t output_tokens_max = 0;  // the sum of the limits of `requests`

  void Add(const JobInput& more) {
    tokens += more.tokens;
    requests += more.requests;
    output_tokens_max += more.output_tokens_max;
  }
};

}  // namespace aurora::model
