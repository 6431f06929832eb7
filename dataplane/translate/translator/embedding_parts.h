// EmbeddingParts: the vectors of a request that takes several calls. It outlasts an attempt, so that a retry at the
// same target repeats only the calls that have failed. Thread: pure; one loop. Memory: each response is kept in the
// client's form only, which is often a quarter of the provider's. Always: the vectors are in the order of the texts,
// and all come from one target.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/translate/ir/embeddings.h"

namespace aurora::dialect {

class EmbeddingParts {
 public:
  struct Translated {
    std::string vectors;  // "": the response lacks a vector for one of its texts.
    int64_t tokens = 0;   // 0: it reports none.
  };

  EmbeddingParts(uint64_t target, Protocol client, EmbeddingPlan plan)
      : target_(target), client_(client), plan_(std::move(plan)), written_(plan_.parts.size()) {}

  // Reads the successful response to a call. Any thread may do so, also during the other methods.
  Translated Translate(size_t part, std::string_view body) const;
  void Add(size_t part, Translated translated);
  // Moves the parts that have been added into a new object.
  EmbeddingParts Take();
  // Returns the client's response and frees the parts, all of which must have been added.
  std::string Join(std::string_view model);

  uint64_t target() const { return target_; }
  size_t size() const { return written_.size(); }
  bool has(size_t part) const { return !written_[part].empty(); }
  const EmbeddingPlan::Part& at(size_t part) const { return plan_.parts[part]; }
  size_t bytes() const { return bytes_; }

 private:
  const uint64_t target_;
  const Protocol client_;
  const EmbeddingPlan plan_;
  std::vector<std::string> written_;
  size_t bytes_ = 0;
  int64_t tokens_ = 0;
};

}  // namespace aurora::dialect
