// What becomes of each part of a Cohere chat request. dataplane/translate/ir/decisions.h has the format.
#include "dataplane/translate/ir/decisions.h"

#include "dataplane/translate/cohere/cohere.h"

namespace aurora::dialect {

constexpr std::string_view kCohereDecisions = R"(
conversation messages.content
conversation messages.tool_calls
listed tools.function tools
listed messages.content.image_url image_url
translated
  : model messages stream tools strict_tools tool_choice response_format thinking max_tokens stop_sequences
  : temperature k p
  messages: role content tool_calls tool_call_id tool_plan
  messages.content: [text] [image_url] [thinking] [document] text image_url thinking document
  messages.content.image_url: url
  messages.content.document: data
  messages.tool_calls: [function] id function extra_content
  messages.tool_calls.function: name arguments
  response_format: [text] [json_object] json_schema schema
  thinking: [enabled] [disabled] token_budget
  tools: [function] function
  tools.function: name description parameters
whole They become system text, which the provider does not cite.
  : documents
translated Dropped and listed if the provider has no such field.
  : seed frequency_penalty presence_penalty
ignored It is the default.
  : priority=0
  messages.content.image_url: detail=auto
dropped It affects only caching, speed or price.
  : priority
dropped It annotates earlier output, which itself stays.
  messages: citations
dropped It tunes how Cohere cites; the documents still arrive.
  : citation_options
  messages.content.document: id
dropped The file arrives whole, and the provider chooses its resolution.
  messages.content.image_url: detail
dropped These modes demand no more than every provider does.
  : safety_mode=CONTEXTUAL safety_mode=OFF safety_mode=NONE
whole Its [own vendor](translation.md#vendor-fields) gets it. Otherwise it is rejected, unless it restricts nothing.
  : guardrailConfig safetySettings safety_settings
rejected The provider would not enforce this restriction.
  : safety_mode
rejected The response would lack the output that it requests.
  : logprobs
rejected The provider needs a limit of at least 1.
  : max_tokens=0
)";

const Decision& CohereDecisions() {
  static const DecisionTree kTree(kCohereDecisions);
  return kTree.root();
}

}  // namespace aurora::dialect
