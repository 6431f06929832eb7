// Detector: finds the secrets, personal data and custom patterns of a sensitive_data guardrail. It returns spans, and
// knows nothing of what is done with them. Thread: immutable. Bounds: the time is linear in the text.
// Always: what it finds does not depend on how a text is cut into parts, except for a custom pattern whose match is
// about as long as kOpenBytesMax or longer.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/guardrails/pii/pii.h"

namespace aurora::detect {

// How many bytes before a position decide what begins there.
inline constexpr size_t kContextBytes = 128;
// No match stays open for longer than this.
inline constexpr size_t kOpenBytesMax = size_t{16} * 1024;

struct Settings {
  struct Pattern {
    std::string name;
    std::string pattern;  // RE2
  };
  std::vector<std::string> entities;  // as in the policy; empty: the default ones
  std::vector<std::string> allow;
  std::vector<Pattern> patterns;
};

// The views are valid as long as the detector.
struct Found {
  pii::Match match = pii::Match::kNo;
  size_t begin = 0;
  size_t end = 0;
  std::string_view rule = {};    // "github_token", "email", or the name of a pattern
  std::string_view entity = {};  // names the placeholder: "secret", "email", or the name of a pattern
};

class Detector {
 public:
  // Null: a pattern does not compile, or an entity is unknown.
  static std::unique_ptr<const Detector> Compile(const Settings& settings);
  virtual ~Detector() = default;

  // Appends the matches from `at` on, in order and without overlap. `last`: the text is complete. Otherwise the final
  // one may be kOpen, and the caller then repeats the search from its beginning, with more text.
  virtual void Find(std::string_view text, size_t at, bool last, std::vector<Found>& out) const = 0;
  // Whether the settings ask for this value, which was found as this entity before, perhaps under other settings.
  virtual bool Covers(std::string_view entity, std::string_view value) const = 0;
};

}  // namespace aurora::detect
