// What becomes of each part of a Responses request. dataplane/translate/ir/decisions.h has the format.
#include "dataplane/translate/ir/decisions.h"
#include "dataplane/translate/openai/responses.h"

namespace aurora::dialect {

constexpr std::string_view kResponsesDecisions = R"(
conversation input
conversation input.content
translated
  : model input instructions stream tools tool_choice parallel_tool_calls text reasoning max_output_tokens temperature
  : top_p user safety_identifier
  input: [message] [function_call] [function_call_output] [reasoning] [custom_tool_call] [custom_tool_call_output]
  input: [additional_tools] [image_generation_call] [configuration_update] [current_time_reminder] [agent_message]
  input: role content call_id name arguments output namespace input summary encrypted_content tools result
  input: current_time reasoning
  input.content: [input_text] [output_text] [text] [input_image] [input_file] [input_audio] [refusal] [reasoning_text]
  input.content: [encrypted_content] text refusal image_url file_data file_url filename audio_url encrypted_content
  input.summary: [summary_text] text
  reasoning: effort summary generate_summary
  text: format verbosity
  text.format: [text] [json_object] [json_schema] name schema strict
  tool_choice: [allowed_tools] [function] [custom] [apply_patch] [shell] mode tools name
  tools: [function] [custom] [namespace] name description parameters strict format tools environment execution
  tools.format: [text] [grammar] definition syntax
  tools.environment: [local]
like input.output input.content
like input.tools tools
like input.reasoning reasoning
like tools.tools tools
translated The provider gets a function, and its calls are translated back.
  tools: [apply_patch] [shell] [local_shell]
  input: [apply_patch_call] [apply_patch_call_output] [shell_call] [shell_call_output] [local_shell_call]
  input: [local_shell_call_output]
translated A function if the client runs it. A search by the server is dropped, because the model gets all tools.
  tools: [tool_search]
  input: [tool_search_call] [tool_search_output] execution
translated It becomes a system instruction.
  text.format: description
translated It precedes the description of the namespace's first tool.
  tools[namespace]: description
whole
  input: action operation
  input[shell_call_output]: output
  input[apply_patch_call_output]: status
translated Dropped and listed if the provider has no such field.
  : service_tier prompt_cache_key prompt_cache_retention prompt_cache_options
  prompt_cache_options: mode ttl comparison_response_id
whole Rejected unless the provider is OpenAI.
  : moderation
translated Rejected unless the gateway has stored the response. A reference to reasoning is dropped.
  : previous_response_id
  input: [item_reference]
translated It becomes the [search of the provider](web-search.md), or else counts as hosted.
  tools: [web_search] [web_search_2025_08_26] [web_search_preview] [web_search_preview_2025_03_11]
  tool_choice: [web_search] [web_search_preview] [web_search_preview_2025_03_11]
ignored It is the default.
  : top_logprobs=0 truncation=disabled include=reasoning.encrypted_content
  input.content: detail=auto
ignored It describes how an earlier item was made, and the model does not read it.
  input: id status caller async environment max_output_length created_by parsed_arguments author recipient
  input[image_generation_call]: action background error output_format quality revised_prompt size svg_usage
ignored The data URL has the media type.
  input.content: format
dropped It labels, stores or bills the request at one vendor; the model does not read it.
  : store metadata client_metadata access_programs
  input: internal_chat_message_metadata_passthrough
dropped It affects only caching, speed or price.
  : background_options
  input.content: prompt_cache_breakpoint
dropped The model gets the whole conversation. If that is too long, the client gets an error.
  : truncation context_management image
dropped It concerns the vendor's own tools, which do not run.
  : include
dropped It pads events, and does not change their content.
  : stream_options
dropped It tunes how OpenAI's models reason; the effort still applies.
  reasoning: context mode experimental
  input: [reasoning_deadline]
dropped It is a hint beside the schema, which still applies.
  tools: output_schema
dropped The model gets the tool at once, calls it directly and waits for its result.
  tools: defer_loading allowed_callers async
dropped It tunes the ranking and amount of search results.
  tools: search_content_types image_settings
whole Dropped and listed if the provider's search has no such option.
  : max_tool_calls
  tools: search_context_size user_location
whole The search runs with this restriction, or not at all.
  tools: filters external_web_access
dropped It annotates earlier output, which itself stays.
  input: phase
  input.content: annotations logprobs parsed
dropped The file arrives whole, and the provider chooses its resolution.
  input.content: detail
hosted Only the client's own vendor runs this tool.
  tools: [code_interpreter] [image_generation] [programmatic_tool_calling] [clock]
dropped It records the work of a vendor's tool. The text that the model made of it stays.
  input: [web_search_call] [file_search_call] [code_interpreter_call] [mcp_list_tools] [mcp_call] [clock_call]
  input: [clock_call_output] [program] [program_output]
rejected The task depends on this tool, which only the client's own vendor provides.
  tools: [file_search] [mcp] [computer] [computer_use_preview] [video_read]
  tools.environment: [container_auto] [container_reference] skills
  tool_choice: [file_search] [computer] [computer_use]
  tool_choice: [computer_use_preview] [image_generation] [code_interpreter] [mcp] [programmatic_tool_calling]
  input: [computer_call] [computer_call_output] [mcp_approval_request] [mcp_approval_response] [video_metadata_call]
  input: [video_metadata_call_output] [video_read_call] [video_read_call_output]
rejected It refers to state that only the client's own vendor has.
  : conversation prompt background
  input: [compaction] [context_compaction]
  input.content: file_id [input_video_reference]
rejected The response would lack the output that it requests.
  : top_logprobs include=message.output_text.logprobs
  input: [compaction_trigger]
whole Its [own vendor](translation.md#vendor-fields) gets it. Otherwise it is rejected, unless it restricts nothing.
  : guardrailConfig safetySettings safety_settings
rejected The provider would not enforce this restriction.
  : storage_routing
rejected Set it at the top of the request instead.
  input[configuration_update]: text tools
rejected The provider would generate a response, which the request rules out.
  : max_output_tokens=0
  prompt_cache_options: prewarm
)";

const Decision& ResponsesDecisions() {
  static const DecisionTree kTree(kResponsesDecisions);
  return kTree.root();
}

}  // namespace aurora::dialect
