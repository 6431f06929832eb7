// UsageScan: finds usage objects in JSON that arrives in parts, and keeps only the bytes of the object it is inside of.
// A usage object is the member `usage` or `usageMetadata` of a document, or of one of the members that events wrap
// around an answer (kHolders). The same names further inside belong to the model's output, or to one of several models
// whose sum is reported as well.
// Source: the answers and events of the protocols in usage_fields.h. Documents may follow one another, as in
// server-sent events and in lines of JSON, and a document may be an array of answers.
// Thread: pure. Memory: the scan lives in the pooled buffer that its caller lends, so that an answer without one stays
// small. Bounds: a usage object of more than kUsageBytesMax is skipped.
// Always: what is found does not depend on how the bytes are divided.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "dataplane/http/payload/usage_report.h"

namespace aurora::llm {

inline constexpr size_t kUsageBytesMax = 16 * 1024;

class UsageScan {
 public:
  // What a call of Next has found in the bytes that it read.
  struct Step {
    size_t bytes = 0;         // how many bytes at the front were read
    std::string_view object;  // the part of a usage object among them
    bool complete = false;    // the object ends with this part
  };
  // Reads up to the end of the next usage object, or all of `in`.
  Step Next(std::string_view in);

  // Whether the latest object was the first one of its document.
  bool first_of_document() const { return found_ == 1; }

 private:
  enum class Word : uint8_t { kNone, kUsage, kHolder };
  enum class Expect : uint8_t { kAnything, kColon, kValue };
  static constexpr size_t kNameMax = 16;  // longer names are not looked for

  static Word WordOf(std::string_view name);
  // Whether names at this place are looked at.
  bool Watches() const {
    return usage_depth_ == 0 && depth_ > 0 && (depth_ == top_ || (in_holder_ && depth_ == top_ + 1));
  }
  const char* ReadString(const char* at, const char* end);
  const char* ReadExpected(const char* at, const char* end);
  void Open(char c);
  void Close();

  uint32_t depth_ = 0;        // of open objects and arrays
  uint32_t top_ = 0;          // depth of the document's members: 2 if the document is an array
  uint32_t usage_depth_ = 0;  // depth of the members of the usage object; 0 = outside
  uint32_t found_ = 0;        // usage objects of this document
  Word word_ = Word::kNone;   // the latest name
  Expect expect_ = Expect::kAnything;
  bool in_holder_ = false;
  bool in_string_ = false;
  bool escaped_ = false;  // the bytes so far end in a backslash
  uint8_t name_size_ = 0;
  std::array<char, kNameMax> name_{};  // the front of a name that is spread over several parts
};

}  // namespace aurora::llm
