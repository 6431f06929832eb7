// ClaudePlan: what a request must respect so that a Claude model accepts it, whichever protocol carries it. This is the
// order of turns, the limit, thinking and sampling.
// Source: https://docs.anthropic.com/en/docs/build-with-claude/extended-thinking and the model pages of Anthropic.
// Thread: pure. Errors: refusals and drops go to Losses.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"

namespace aurora::dialect {

inline constexpr size_t kStrictToolsMax = 20;

// Messages of the same role in a row, which the model takes as one.
struct Turn {
  bool assistant = false;
  size_t first = 0;  // of request.messages
  size_t last = 0;
};

struct ClaudePlan {
  std::vector<Turn> turns;  // without empty messages
  size_t system = 0;        // how many messages at the start are the system's
  int64_t output_max = 0;
  int64_t budget = 0;  // of thinking; 0 = it is adaptive
  bool thinks = false;
  bool disabled = false;           // thinking must be turned off explicitly
  bool between_tools = false;      // see Capabilities
  Effort effort = Effort::kUnset;  // of adaptive thinking
  // The values to write; "" = leave the field out.
  std::string_view temperature;
  std::string_view top_p;
  std::string_view top_k;
  std::vector<std::string_view> stop;
};

// Whether the block is written at all. Empty text is refused, and so is thinking that another provider signed.
bool Carries(const Block& block, std::string_view provider);
bool Carries(const Request& request, const Message& message, std::string_view provider);

ClaudePlan PlanClaude(const Request& request, const Target& target, Losses& losses);

// Writes the member `thinking`, if the plan needs it.
void WriteClaudeThinking(const ClaudePlan& plan, bool show, JsonWriter& writer);

}  // namespace aurora::dialect
