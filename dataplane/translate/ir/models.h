// Target: the model that a request is written for, and what follows from its capabilities for reasoning and limits.
// Thread: pure. Errors: what the model cannot do is named in Losses.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "shared/provider/capabilities.h"
#include "shared/provider/types.h"

namespace aurora::dialect {

using provider::Capabilities;

struct Target {
  std::string_view model;     // the provider's name of the model; it is written, and decides nothing
  std::string_view provider;  // the name under which this gateway knows the provider; it tags signatures
  provider::Type type = provider::Type::kOpenAi;
  Capabilities capabilities;
  std::string_view betas = {};  // the client's header anthropic-beta
};

// Writes the member `model`. Vertex AI has Claude's name in the path, and wants the version of Anthropic's API instead.
void WriteModel(const Target& target, JsonWriter& writer);

// The limit to write: what the client asked for, but not more than the model can write. Clients for other protocols
// often ask for more. 0 = no limit was given.
int64_t OutputLimit(int64_t asked, const Target& target);

int64_t BudgetOf(Effort effort);
// What the client asked for, in one word.
Effort EffortAsked(const Thinking& thinking);
// The model's nearest level; kUnset = write none.
Effort EffortFor(const Thinking& thinking, const Capabilities& capabilities);
// The budget in the model's range; 0 = off, -1 = the model decides.
int64_t BudgetFor(const Thinking& thinking, const Capabilities& capabilities);
// Whether the model will reason for this request.
bool Reasons(const Thinking& thinking, const Capabilities& capabilities);

inline bool Allows(Capabilities::When when, bool reasons) {
  return when == Capabilities::When::kAlways || (when == Capabilities::When::kWithoutReasoning && !reasons);
}

// Returns a JSON object with the member that turns thinking off in Chat Completions, for a model that has
// Capabilities::thinking_switch.
std::string_view ThinkingSwitchOf(const Capabilities& capabilities);

}  // namespace aurora::dialect
