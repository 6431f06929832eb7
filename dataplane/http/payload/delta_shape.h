// DeltaShape: what the events of a stream have in common while one text grows. An event that differs from the one
// before it only in its part of the text means the same, so it need not be parsed. After the pause between two events
// the processor's caches and predictions are cold, and parsing takes ten times as long as in a loop.
// Source: the events of all providers. Two of them hide the size of a text with padding at the end of the data, which
// may differ as well: Anthropic with spaces, and OpenAI with the member `obfuscation`. So may the `sequence_number` of
// an event of the Responses API.
// Thread: pure. Bounds: kBytesMax.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace aurora::llm {

class DeltaShape {
 public:
  static constexpr size_t kBytesMax = 1024;  // of an event without its text

  // Takes the shape of a server-sent event whose data is one line with a valid JSON object. `text`: the content of a
  // string in it. If that is no view of `event`, or no member that holds output, no event has the shape.
  void Learn(std::string_view event, std::string_view text);
  void Forget() { bytes_.clear(); }

  // The content of the event's string, with its escapes. "": it is empty, or the event has another shape.
  std::string_view TextOf(std::string_view event) const;

 private:
  enum class Filling : uint8_t { kText, kSpaces, kLetters, kNumber };
  // A place at which events may differ.
  struct Hole {
    uint16_t at = 0;  // in bytes_
    Filling filling = Filling::kText;
  };
  class HoleFinder;

  static size_t SizeOfFilling(std::string_view rest, Filling filling);

  std::string bytes_;  // the event without the fillings of its holes; "": there is no shape
  std::array<Hole, 3> holes_ = {};
  uint8_t hole_count_ = 0;
};

}  // namespace aurora::llm
