// What is recorded of the secrets that guardrails find in requests, within bounds for each key and day.
// Source: docs/reference/leaked-secrets.md. Thread: one at a time. Units: Unix microseconds; days are those of UTC.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "dataplane/base/types/usage_record.h"
#include "shared/base/string_map.h"

namespace aurora::metering {

std::string FingerprintText(uint64_t fingerprint);

// Decides which secrets of a request get into its usage row. One that was recorded once is recorded all day.
class SecretBounds {
 public:
  // With a bound for each person, one of them cannot use up the room of a shared key.
  static constexpr size_t kPerPathMax = 200;
  static constexpr size_t kPerKeyMax = 2000;

  // Returns UsageRow::secrets. Requires: the record has secrets.
  std::string Apply(const model::UsageRecord& record);

 private:
  struct OfKey {
    size_t count = 0;
    StringMap<absl::flat_hash_set<uint64_t>> by_path;
  };

  bool Admit(OfKey& key, std::string_view path, uint64_t fingerprint);

  int64_t day_ = 0;
  StringMap<OfKey> keys_;
};

// Decides which secrets raise the event secret_found: each one once, and once more when it first reaches a provider.
class SecretEvents {
 public:
  static constexpr std::string_view kType = "secret_found";
  // They apply separately to those that reach a provider, so that harmless findings do not silence them. With a bound
  // for each person, one of them cannot silence the others of a shared key.
  static constexpr int kPerPathMax = 10;
  static constexpr int kPerKeyMax = 100;
  // A secret that no request has held for so long is reported again.
  static constexpr int64_t kRememberedDays = 7;

  struct Event {
    bool sent = false;
    std::string text;
  };

  // Takes an event of an earlier run.
  void Recall(std::string_view text, int64_t at_us);
  // Requires: the record has secrets.
  std::vector<Event> Add(const model::UsageRecord& record);

 private:
  struct Reported {
    int64_t day = 0;  // on which a request last held it
    bool sent = false;
  };

  struct Counts {
    int of_key = 0;
    StringMap<int> by_path;
  };

  void BeginDay(int64_t day);

  int64_t day_ = 0;
  absl::flat_hash_map<uint64_t, Reported> reported_;
  absl::flat_hash_map<std::pair<std::string, bool>, Counts> events_;  // of this day, by key and Event::sent
};

}  // namespace aurora::metering
