// Originals: what pii_redact took out of a request, so that the answer can get it back.
// Thread: one at a time. Always: equal values of a request have the same placeholder, so a conversation that grows
// keeps those that it has.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/guardrails/pii/pii.h"

namespace aurora::guard {

class Originals {
 public:
  static constexpr size_t kPlaceholderMax = 32;
  // Further values get a placeholder without a number, and are not restored.
  static constexpr size_t kValuesMax = 16384;
  // Further placeholders of a response stay. A value can be 35 times as long as its placeholder.
  static constexpr size_t kRestoredBytesMax = size_t{4} << 20;

  // "[EMAIL_1]". Valid as long as this object.
  std::string_view Replace(pii::Entity entity, std::string_view value);
  // The value for a placeholder in the response. "": nothing was replaced by it, or kRestoredBytesMax is reached.
  std::string_view Restore(std::string_view placeholder);
  // As pii::FindPii, for any occurrence of a value. The entity of the result has no meaning.
  pii::Pii Find(std::string_view text, size_t at, bool last) const;
  // The text with the placeholders instead of the values.
  std::string TakenOutOf(std::string text) const;
  // Appends every placeholder with its value. Different originals give different bytes.
  void AppendTo(std::string& out) const;
  // The memory that the values use, roughly.
  size_t bytes() const { return bytes_; }

 private:
  using Entry = std::pair<const std::string, std::string>;
  // The entry of `placeholders_` whose value the text begins with; null: none.
  const Entry* ValueAtFront(std::string_view text) const;

  std::map<std::string, std::string, std::less<>> placeholders_;  // by value
  std::map<std::string, std::string, std::less<>> values_;        // by placeholder
  std::map<pii::Entity, size_t> counts_;
  std::vector<bool> fronts_;  // by a hash of the first bytes of each value
  size_t bytes_ = 0;
  size_t restored_bytes_ = 0;
};

}  // namespace aurora::guard
