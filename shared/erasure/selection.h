// Selection: a set of erasures, which decides what they remove. Nodes, the bucket and previews all use it, so they
// agree. Source: docs/internals/erasure.md. Thread: a value. Units: Unix microseconds.
// Bounds: the time of a decision does not grow with the number of erased people.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "shared/base/string_map.h"
#include "shared/schema/usage_fields.h"

namespace aurora::v1 {
class Erasure;
}

namespace aurora::erasure {

// What is stored beside a logged prompt. The key and the path are "" if an earlier release has not stored them.
struct TextLabel {
  std::string_view request_id;
  int64_t started_at_us = 0;
  std::string_view auth_key_id;
  std::string_view user_path;
};

class Selection {
 public:
  using Shared = std::shared_ptr<const v1::Erasure>;

  // An id that is already there is ignored.
  void Add(const v1::Erasure& erasure);

  // False for a row that is already erased.
  bool ErasesRow(const schema::UsageRow& row) const {
    return row.started_at_us <= people_until_us_ && ErasesOldRow(row);
  }
  bool ErasesText(const TextLabel& text) const;
  // Whether a person's erasure covers a request with this path and start.
  bool ErasesRequest(std::string_view user_path, int64_t started_at_us) const;
  // False only if no text is erased whose request has begun in this time, both ends included.
  bool MayEraseTexts(int64_t first_start_us, int64_t last_start_us) const;

  // No request that has begun later is erased. It is negative if no person is.
  int64_t people_until_us() const { return people_until_us_; }
  bool has_people() const { return people_until_us_ >= 0; }
  const std::map<std::string, Shared>& by_id() const { return by_id_; }
  bool empty() const { return by_id_.empty(); }
  size_t size() const { return by_id_.size(); }

 private:
  bool ErasesOldRow(const schema::UsageRow& row) const;

  std::map<std::string, Shared> by_id_;
  StringMap<std::vector<Shared>> by_person_;
  StringMap<std::vector<Shared>> by_request_;
  StringMap<int64_t> until_by_own_key_;
  std::set<int64_t> starts_of_texts_;
  int64_t people_until_us_ = -1;
};

}  // namespace aurora::erasure
