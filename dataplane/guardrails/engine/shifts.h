// Shifts: how far restoring has moved the texts of one response, so that its citations can follow.
// Thread: one at a time. Bounds: kShiftsMax; later replacements move no citation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/guardrails/content/edits.h"

namespace aurora::guard {

struct TextLength {
  void Add(std::string_view text);
  int64_t In(bool in_bytes) const { return in_bytes ? bytes : code_points; }

  int64_t bytes = 0;
  int64_t code_points = 0;
};

class Shifts {
 public:
  static constexpr size_t kShiftsMax = 16384;

  // A placeholder that ends at `end` in the provider's text has become `value`. One of the next two calls follows.
  void Add(TextLength end, size_t placeholder_bytes, std::string_view value);
  void AssignToWhole(std::string_view content);
  void AssignToStreamed(uint64_t text);

  // The citations of later events refer to this text, if it is the prose of their choice.
  void BeginText(dialect::Json event, const Text& text);
  // Call this once for each response or event, after all other edits. Returns true if it has citations that may move.
  bool MoveCitations(dialect::Json response, Edits& edits) { return count_ > 0 && Move(response, edits); }

 private:
  struct Shift {
    TextLength end;
    int64_t placeholder = 0;  // It is ASCII, so it has one length.
    TextLength value;
  };
  using List = std::vector<Shift>;

  bool Move(dialect::Json response, Edits& edits);

  size_t count_ = 0;
  List unassigned_;
  std::map<const char*, List> whole_;  // Those of the current event, by the content of each text.
  std::map<uint64_t, List> streamed_;
  std::map<int64_t, uint64_t> prose_;  // The latest streamed text of each choice.
};

}  // namespace aurora::guard
