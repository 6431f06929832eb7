// Seam: finds a match that spans two pieces of text which were checked apart. The first piece has left by then, so the
// second one cannot be checked. Thread: one at a time. Bounds: it looks kSideBytes to either side.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/guardrails/engine/plan.h"

namespace aurora::guard {

class Seam {
 public:
  static constexpr size_t kSideBytes = 256;

  // A piece has ended with this text.
  void Cut(std::string_view end);
  bool open() const { return !before_.empty() && after_.size() < kSideBytes; }
  // Takes more of the next piece. False: the two together are treated differently from the two apart.
  bool Holds(const Checks& checks, std::string_view more);

 private:
  std::string before_;
  std::string after_;
};

}  // namespace aurora::guard
