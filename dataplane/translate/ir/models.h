// Facts about models that a writer needs: the largest output, which sampling fields are refused, how thinking is asked
// for. They follow from the family and version in a model's name, and change every few weeks.
// Source: the model pages of Anthropic, Google and OpenAI, December 2026.
// Thread: pure. Errors: none; an unknown name gets the facts of a plain model.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/translate/ir/json_writer.h"
#include "dataplane/translate/ir/message.h"
#include "shared/provider/types.h"

namespace aurora::dialect {

// Where a request goes.
struct Target {
  std::string_view model;     // the provider's name of the model
  std::string_view provider;  // the name under which this gateway knows the provider; it tags signatures
  provider::Type type = provider::Type::kOpenAi;
  int64_t output_max = 0;  // the largest output of the model in tokens; 0 = unknown
};

// Writes the member `model`. Vertex AI has the name in the path, and wants the version of Anthropic's API instead.
void WriteModel(const Target& target, JsonWriter& writer);

// Versions are numbers such as 45 for 4.5; 0 = not in the name.
struct ClaudeFacts {
  bool known = false;  // it is a Claude model
  int version = 0;
  int64_t output_max = 32'000;
  bool sampling = true;          // takes temperature, top_p and top_k
  bool one_of_sampling = false;  // takes temperature or top_p, but not both
  bool forced_tool = true;       // takes a tool_choice that forces a call
  bool thinking = true;
  bool always_thinks = false;
  bool effort = false;  // output_config.effort and adaptive thinking
  bool budget = true;   // takes thinking.budget_tokens
  bool xhigh = false;
  bool continues = true;  // the last message may be the assistant's
  bool schema = false;    // output_config.format
};
ClaudeFacts ClaudeFactsOf(std::string_view model);

struct GeminiFacts {
  int version = 0;
  int64_t output_max = 0;  // tokens; 0 = unknown
  bool thinking = false;
  bool levels = false;      // thinkingLevel instead of thinkingBudget
  bool signatures = false;  // the first call of a step must have its thoughtSignature
  bool penalties = true;
  bool media_results = false;  // functionResponse.parts
  bool fetches = false;        // reads public files by their address
};
GeminiFacts GeminiFactsOf(std::string_view model);

struct OpenAiFacts {
  bool reasons = false;
  int version = 0;         // of GPT; 10 for o1, o3 and o4
  int64_t output_max = 0;  // tokens; 0 = unknown
};
OpenAiFacts OpenAiFactsOf(std::string_view model);
// The nearest word for reasoning_effort that the model takes; "" = it takes none.
std::string_view OpenAiEffort(const OpenAiFacts& facts, Effort effort);

// The limit to write: what the client asked for, but not more than the model can write. Clients for other protocols
// often ask for more. 0 = no limit was given.
int64_t OutputLimit(int64_t asked, const Target& target, int64_t known_max);

// "none" … "max"; "" for kUnset.
std::string_view EffortWord(Effort effort);
Effort EffortOf(std::string_view word);  // kUnset for another word
int64_t BudgetOf(Effort effort);
// The highest effort whose budget is not larger.
Effort EffortOfBudget(int64_t tokens);
// What the client asked for, in one word.
Effort EffortAsked(const Thinking& thinking);

}  // namespace aurora::dialect
