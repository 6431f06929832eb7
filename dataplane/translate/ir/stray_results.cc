#include "dataplane/translate/ir/stray_results.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"
#include "dataplane/base/json/json_writer.h"

namespace aurora::dialect {

void TellStrayResultsAsText(Request& request, memory::Arena& arena) {
  absl::InlinedVector<std::string_view, 16> unanswered;
  for (Block& block : request.blocks) {
    if (block.kind == BlockKind::kToolCall) {
      unanswered.push_back(block.id);
    }
    if (block.kind != BlockKind::kToolResult || unanswered.size() > kToolsMax) {
      continue;
    }
    if (auto* const call = std::ranges::find(unanswered, block.id); call != unanswered.end()) {
      unanswered.erase(call);
      continue;
    }

    // The blocks of its content follow it, and now belong to the message itself.
    Block label;
    label.text = block.name.empty() ? "[Output of a tool]" : Join("[Output of the tool ", block.name, arena, "]");
    label.cache = block.cache;
    block = label;
  }
}

}  // namespace aurora::dialect
