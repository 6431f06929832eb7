// InternedText: a text in two bytes, for usage records. The text itself is in a table of the process.
// Thread: a value; an assignment locks the table. Bounds: once a table is full, a new text reads as "". So only the
// policy and the program may choose the texts, unless the caller has another text for that case.
#pragma once

#include <cstdint>
#include <string_view>

namespace aurora::model {

enum class TextTable : uint8_t {
  kGuardrails,
  kGuardrailProblems,
  kErrorCodes,
  kEntities,
  kSkippedTargets,
  kModels,  // that a provider has named, and that the catalog has a price for
  kOperations,
  kHeaderNames,     // Clients choose them, and a full table only leaves them out of the request log.
  kClientPrograms,  // The same holds for these.
  kPoolServers,
  kCacheDiagnoses,
  kCount,
};

uint16_t InternText(TextTable table, std::string_view text);
std::string_view InternedTextAt(TextTable table, uint16_t number);

template <TextTable kTable>
class InternedText {
 public:
  // The view need not outlive the call.
  InternedText& operator=(std::string_view text) {
    number_ = text.empty() ? 0 : InternText(kTable, text);
    return *this;
  }
  bool operator==(std::string_view text) const { return view() == text; }
  bool empty() const { return number_ == 0; }
  // Stays valid until the process ends.
  std::string_view view() const { return empty() ? std::string_view() : InternedTextAt(kTable, number_); }

 private:
  uint16_t number_ = 0;
};

}  // namespace aurora::model
