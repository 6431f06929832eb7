// What becomes of each part of a Messages request. dataplane/translate/ir/decisions.h has the format.
#include "dataplane/translate/ir/decisions.h"

#include "dataplane/translate/anthropic/messages.h"

namespace aurora::dialect {

constexpr std::string_view kMessagesDecisions = R"(
conversation messages.content
conversation messages.content.source
conversation messages.content.tool
translated
  : model messages system stream max_tokens stop_sequences temperature top_p top_k tools tool_choice thinking
  : output_config output_format metadata
  messages: role content clear_at
  messages.content: [text] [tool_use] [tool_result] [thinking] [redacted_thinking] [image] [document] [search_result]
  messages.content: [tool_reference] [compaction] [tool_addition] [tool_removal] text id name input tool_use_id
  messages.content: content is_error thinking signature data source title context tool_name status tool
  messages.content.source: [base64] [url] [text] [content] data media_type url content
  messages.content.tool: [tool_reference] [tool_definition] name definition
  metadata: user_id
  output_config: effort format
  output_config.format: [json_schema] schema
  thinking: [enabled] [disabled] [between_tools] [adaptive] budget_tokens display
  tool_choice: [auto] [any] [tool] [none] name disable_parallel_tool_use
  tools: [custom] name description strict
like system messages.content
like messages.content.content messages.content
like messages.content.source.content messages.content
like messages.content.tool.definition tools
like output_format output_config.format
whole
  : cache_control
  messages.content: cache_control
  tools: input_schema cache_control
whole Dropped and listed unless the provider is Bedrock.
  messages.content[document]: citations
translated The provider gets a function with the documented schema.
  tools: [bash_20241022] [bash_20250124] [text_editor_20241022] [text_editor_20250124] [text_editor_20250429]
  tools: [text_editor_20250728] [memory_20250818]
translated It becomes the [search of the provider](web-search.md), or else counts as hosted.
  tools: [web_search_20250305] [web_search_20260209] [web_search_20260318]
ignored It is the default.
  : service_tier=auto service_tier=standard_only speed=standard inference_geo=global
ignored It describes how an earlier block was made, and the model does not read it.
  messages.content: caller toolset_name encrypted_content
dropped It labels, stores or bills the request at one vendor; the model does not read it.
  : diagnostics user_profile_id workspace_id billing_policy fallback_credit_token
dropped It affects only caching, speed or price.
  : service_tier speed server_timeout_minutes
  tools: eager_input_streaming
dropped SDKs send it as the header anthropic-beta, which is translated for Claude on Bedrock.
  : betas
dropped The model gets the whole conversation. If that is too long, the client gets an error.
  : context_management
dropped It names other models of Anthropic to try after a refusal. The client gets the refusal.
  : fallbacks
  messages.content: [fallback]
dropped This request is complete. A later one that continues from it is rejected.
  thread: [create]
  : resumption
dropped It tunes how Claude reasons; the request's effort and token limit still apply.
  thinking: block_binding
  output_config: task_budget
  messages: output_config
dropped The model gets the tool at once, calls it directly and waits for its result.
  tools: defer_loading allowed_callers [tool_search_tool_bm25] [tool_search_tool_bm25_20251119]
  tools: [tool_search_tool_regex] [tool_search_tool_regex_20251119] [wait_20261101]
dropped It is a hint beside the schema, which still applies.
  tools: input_examples max_characters
dropped It tunes the ranking and amount of search results.
  tools: response_inclusion
whole Dropped and listed if the provider's search has no such option.
  tools: max_uses user_location
whole The search runs with this restriction, or not at all.
  tools: allowed_domains blocked_domains
dropped The text arrives, without its citations.
  messages.content: citations
dropped It annotates earlier output, which itself stays.
  messages.content: parsed_output
dropped The file arrives whole, and the provider chooses its resolution.
  messages.content: transformations
hosted Only the client's own vendor runs this tool.
  tools: [code_execution_20250522] [code_execution_20250825] [code_execution_20260120] [code_execution_20260521]
  tools: [web_fetch_20250910] [web_fetch_20260209] [web_fetch_20260309] [web_fetch_20260318] [advisor_20260301]
dropped It records the work of a vendor's tool. The text that the model made of it stays.
  messages.content: [server_tool_use] [web_search_tool_result] [web_fetch_tool_result] [code_execution_tool_result]
  messages.content: [bash_code_execution_tool_result] [text_editor_code_execution_tool_result]
  messages.content: [tool_search_tool_result] [advisor_tool_result] [mcp_tool_use] [mcp_tool_result]
  messages.content: [mcp_tool_listing]
rejected The task depends on this tool, which only the client's own vendor provides.
  : mcp_servers
  tools: [computer_20241022] [computer_20250124] [computer_20251124] [computer_toolset_20260801]
  tools: [browser_toolset_20260801] [mcp_toolset]
  messages.content: [browser_state]
  messages.content.tool: [mcp_tool_reference] [mcp_toolset_reference]
rejected It refers to state that only the client's own vendor has.
  : container thread
  resumption: token
  messages.content: [container_upload] tool_changes
  messages.content.source: [file]
rejected Other protocols have exactly one result for each call.
  messages.content: status=running
rejected The response would lack the output that it requests.
  : compaction
whole Its [own vendor](translation.md#vendor-fields) gets it. Otherwise it is rejected, unless it restricts nothing.
  : guardrailConfig safetySettings safety_settings
rejected The provider would not enforce this restriction.
  : inference_geo
  billing_policy: bill_to=user_profile
  messages.content.transformations: oversized_image=error
rejected The provider would generate a response, which the request rules out.
  : max_tokens=0
)";

const Decision& MessagesDecisions() {
  static const DecisionTree kTree(kMessagesDecisions);
  return kTree.root();
}

}  // namespace aurora::dialect
