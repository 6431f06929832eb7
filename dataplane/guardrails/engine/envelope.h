// Envelope: what stands around the data of an event: the lines of a server-sent event, or Amazon's frame.
// Thread: a value.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/guardrails/content/edits.h"

namespace aurora::guard {

struct Envelope {
  Envelope(std::string_view raw, std::string_view data);
  void AppendEdited(std::string_view raw, std::string_view data, Edits& edits, std::string& out) const;
  // Must be called when `out` holds from `begin` on what stands before the data, and the data.
  void Close(size_t begin, std::string& out) const;

  bool frame;
  std::string before;
};

}  // namespace aurora::guard
