// FoundValues: what guardrails have found in one request and its response, whatever they have done with it. It is
// collected only if the request is logged, and LogFilter keeps it out of that log.
// Source: docs/reference/usage.md#prompt-logging. Thread: one at a time. Bounds: kBytesMax.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/guardrails/engine/remote_check.h"
#include "dataplane/guardrails/engine/stage.h"
#include "dataplane/guardrails/engine/value_search.h"

namespace aurora::guard {

class FoundValues {
 public:
  static constexpr size_t kBytesMax = size_t{8} << 20;

  // Adds what the stages find in a complete text. `name`: as in Flow.
  void Search(std::span<const std::shared_ptr<const Stage>> stages, std::string_view text, const Traits& traits = {},
              std::string_view name = {});
  // Adds what a server has found. `texts` are those that it got.
  void Add(const Guardrail& by, const RemoteResult& result, std::span<const std::string> texts);
  // Takes over all that the other one has.
  void Take(FoundValues& other);
  // The check of a stream has found something, but it reads pieces, and may have stopped at the first finding.
  void NoteFindingInStream() { in_stream_ = true; }

  bool empty() const { return values_.empty(); }
  bool in_stream() const { return in_stream_; }
  // False: there is a finding whose value is not known, so no text is safe to log.
  bool complete() const { return complete_; }

 private:
  friend class LogFilter;

  void AddValue(std::string_view value, std::string_view entity);
  void AddReplacedWords(std::string_view text, std::string_view replacement);

  std::map<std::string, Original, std::less<>> values_;  // Only Original::entity is set.
  size_t bytes_ = 0;
  bool in_stream_ = false;
  bool complete_ = true;
};

// Replaces every occurrence of the values by a placeholder such as [SECRET]. They must outlive it.
class LogFilter {
 public:
  explicit LogFilter(const FoundValues& found);

  // For any text. JSON stays valid, and may have been cut off.
  std::string Hide(std::string_view text, bool json = false) const;
  // For a whole request or response, whose texts may also be in base64. Nothing: it has none of the values.
  std::optional<std::string> HideInTexts(std::string_view body, bool output) const;

 private:
  static ValueSearch::Values ValuesOf(const FoundValues& found);

  const bool empty_;
  const ValueSearch search_;
};

}  // namespace aurora::guard
