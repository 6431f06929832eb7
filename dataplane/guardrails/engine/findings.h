// Findings: which rules have matched in a request or a response, where, and with which effect. It holds no value.
// Thread: one at a time. Bounds: kEntriesMax.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/usage_record.h"
#include "dataplane/guardrails/engine/guardrail.h"
#include "dataplane/guardrails/engine/secret_prints.h"

namespace aurora::guard {

// Where a text stands in a request, such as messages[3].
struct Place {
  std::string_view member;  // a constant; "": unknown
  int index = -1;           // -1: the member is no list
  bool in_conversation = false;

  std::string ToString() const { return std::string(member) + (index < 0 ? "" : "[" + std::to_string(index) + "]"); }
};

class Findings {
 public:
  static constexpr size_t kEntriesMax = 32;

  struct Entry {
    const Guardrail* by;
    std::string rule;
    model::Effect effect;
    Place place;  // of the last match, because an agent resends the earlier ones in every turn
  };

  // The check has come to a text at this place.
  void MoveTo(const Place& place) { place_ = place; }
  void Add(const Guardrail& by, std::string_view rule, model::Effect effect) {
    const auto same = std::ranges::find_if(
        entries_, [&](const Entry& entry) { return entry.by == &by && entry.effect == effect && entry.rule == rule; });
    if (same != entries_.end()) {
      same->place = place_;
    } else if (entries_.size() < kEntriesMax) {
      entries_.push_back({&by, std::string(rule), effect, place_});
    }
  }

  const Place& place() const { return place_; }
  const std::vector<Entry>& entries() const { return entries_; }
  SecretPrints& secrets() { return secrets_; }
  const SecretPrints& secrets() const { return secrets_; }

 private:
  SecretPrints secrets_;
  Place place_;
  std::vector<Entry> entries_;
};

}  // namespace aurora::guard
