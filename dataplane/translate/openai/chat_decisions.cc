// What becomes of each part of a Chat Completions request. dataplane/translate/ir/decisions.h has the format.
#include "dataplane/translate/ir/decisions.h"
#include "dataplane/translate/openai/chat.h"

namespace aurora::dialect {

constexpr std::string_view kChatDecisions = R"(
conversation messages.content
conversation messages.tool_calls
listed tools.function tools
listed tools.custom tools
listed response_format.json_schema response_format
listed messages.content.image_url image_url
beside max_tokens max_completion_tokens
beside max_completion_tokens max_tokens
beside messages.function_call tool_calls
translated
  : model messages stream stream_options tools tool_choice parallel_tool_calls response_format reasoning_effort
  : verbosity user safety_identifier modalities max_tokens max_completion_tokens temperature top_p top_k stop
  messages: role content tool_calls tool_call_id name refusal reasoning_content reasoning tool_plan
  messages.content: [text] [image_url] [input_audio] [file] [refusal] [thinking] [document] [document_url] text
  messages.content: image_url input_audio file refusal document_url document_name
  messages.content.image_url: url
  messages.content.input_audio: data format
  messages.content.file: file_data filename
  messages.tool_calls: [function] [custom] id function custom
  messages.tool_calls.function: name arguments
  messages.tool_calls.custom: name input
  response_format: [text] [json_object] [json_schema] json_schema
  response_format.json_schema: name strict
  stream_options: include_usage
  tool_choice: [allowed_tools] [function] [custom] allowed_tools function custom
  tool_choice.allowed_tools: mode tools
  tool_choice.function: name
  tool_choice.custom: name
  tools: [function] [custom] function custom
  tools.function: name description strict
  tools.custom: name description format
  tools.custom.format: [text] [grammar] grammar
  tools.custom.format.grammar: definition syntax
whole
  : cache_control
  messages: cache_control images
  messages.content: cache_control thinking document
  messages.tool_calls: extra_content cache_control
  response_format.json_schema: schema
  tools: cache_control
  tools.function: parameters
whole Dropped and listed if the provider has no such field.
  : seed frequency_penalty presence_penalty service_tier metadata prompt_cache_key prompt_cache_retention
  : prompt_cache_options
whole Rejected unless the provider is OpenAI.
  : moderation
translated It becomes the [search of the provider](web-search.md), or else counts as hosted.
  : web_search_options
whole Its [own vendor](translation.md#vendor-fields) gets it. Otherwise it is rejected, unless it restricts nothing.
  : guardrailConfig safetySettings safety_settings
whole Its [own vendor](translation.md#vendor-fields) gets it. Otherwise it is dropped and listed.
  : thinking
  tools: googleSearch google_search
translated It holds google_search.
  tools: [google_search]
ignored It is the default.
  : n=0 n=1 top_logprobs=0 function_call=none function_call=auto
  messages.content.image_url: detail=auto
ignored SDKs add it to a response, and it repeats other fields.
  messages: parsed
  messages.content: closed
  messages.tool_calls: index
  messages.tool_calls.function: parsed_arguments
dropped It labels, stores or bills the request at one vendor; the model does not read it.
  : store
dropped It affects only caching, speed or price.
  : prediction
  messages.content: prompt_cache_breakpoint
dropped It annotates earlier output, which itself stays.
  messages: annotations
dropped Only the provider that signed this reasoning can use it.
  messages: reasoning_details
  messages.content: signature
dropped The file arrives whole, and the provider chooses its resolution.
  messages.content.image_url: detail
translated It becomes a system instruction.
  response_format.json_schema: description
dropped It pads events, and does not change their content.
  stream_options: include_obfuscation
whole Dropped and listed if the provider's search has no such option.
  web_search_options: search_context_size user_location
rejected The response would lack the output that it requests.
  : n logprobs top_logprobs audio
rejected Token ids differ between models.
  : logit_bias
rejected Send tools and tool_calls instead.
  : functions function_call
  messages: function_call
rejected The provider needs a limit of at least 1 in one of the two.
  : max_tokens=0 max_completion_tokens=0
rejected It refers to state that only the client's own vendor has.
  messages: audio
  messages.content.file: file_id
)";

const Decision& ChatDecisions() {
  static const DecisionTree kTree(kChatDecisions);
  return kTree.root();
}

}  // namespace aurora::dialect
