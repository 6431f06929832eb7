// Reads a placeholder in the spellings that models give it: without its brackets, in another case, with another
// separator, or escaped for Markdown or a URL. Thread: stateless.
// Always: the result does not depend on how the text is cut into parts.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/guardrails/pii/pii.h"

namespace aurora::guard {

struct Mention {
  pii::Match match = pii::Match::kNo;
  size_t end = 0;
  std::string placeholder = {};  // In its proper spelling. It is "" if the model may not have meant the value.
  bool hashed = false;           // It is surely a placeholder, and not something like "[INFO]".
};

class PlaceholderReader {
 public:
  // How many bytes before a position decide what begins there.
  static constexpr size_t kContextBytes = 2;

  // `json`: the backslashes of the text are doubled. `last`: the text is complete.
  PlaceholderReader(std::string_view text, bool json, bool last) : text_(text), json_(json), last_(last) {}

  Mention ReadExact(size_t at) const;
  // Only a hashed placeholder has variants, because "EMAIL_1" may be the name of a variable.
  Mention ReadVariant(size_t at, std::span<const std::string> labels);

 private:
  char Peek();
  bool Take(std::string_view upper_case);
  bool TakeEscaped(std::string_view mark);
  bool TakeLabel(std::string_view label);
  Mention ReadName(size_t at, std::string_view label);
  Mention ReadAnyName(size_t at, std::span<const std::string> labels);
  Mention ReadEnclosed(size_t at, std::span<const std::string> labels);
  Mention ReadBare(size_t at, std::span<const std::string> labels);

  const std::string_view text_;
  const bool json_;
  const bool last_;
  size_t at_ = 0;
  bool starved_ = false;  // It has looked beyond the end of the text.
};

}  // namespace aurora::guard
