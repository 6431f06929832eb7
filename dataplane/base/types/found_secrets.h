// FoundSecrets: the distinct secrets that guardrails have found in one request, by their fingerprints.
// Source: docs/reference/leaked-secrets.md. Thread: a value. Bounds: kMax. Always: it holds no part of a secret.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace aurora::model {

struct FoundSecret {
  // What the guardrails have done with it. Of several results for one secret the last in this list counts.
  enum class Fate : uint8_t { kMonitored, kHidden, kLeftInPlace };

  uint64_t fingerprint = 0;
  std::string rule;
  Fate fate = Fate::kMonitored;

  // Whether it is still in the request that a provider gets.
  bool passes() const { return fate != Fate::kHidden; }
};

struct FoundSecrets {
  static constexpr size_t kMax = 64;

  void Add(const FoundSecret& secret) {
    const auto same = std::ranges::find(list, secret.fingerprint, &FoundSecret::fingerprint);
    if (same != list.end()) {
      same->fate = std::max(same->fate, secret.fate);
    } else if (list.size() < kMax) {
      list.push_back(secret);
    } else {
      has_more = true;
    }
  }

  std::vector<FoundSecret> list;
  bool has_more = false;
  std::string key_name;  // of the API key, for the event
};

}  // namespace aurora::model
