// What becomes of each part of a Converse request. dataplane/translate/ir/decisions.h has the format.
#include "dataplane/translate/ir/decisions.h"

#include "dataplane/translate/bedrock/converse.h"

namespace aurora::dialect {

constexpr std::string_view kConverseDecisions = R"(
conversation messages.content
conversation messages.content.image.source
conversation messages.content.document.source
listed additionalModelRequestFields
listed additionalModelRequestFields.thinking thinking
listed additionalModelRequestFields.output_config output_config
listed messages.content.image messages.content
listed messages.content.document messages.content
listed toolConfig.tools.toolSpec toolSpec
translated
  : modelId messages system inferenceConfig toolConfig outputConfig additionalModelRequestFields
  additionalModelRequestFields: thinking output_config top_k tool_choice
  additionalModelRequestFields.thinking: [enabled] [disabled] [adaptive] budget_tokens display
  additionalModelRequestFields.output_config: effort
  inferenceConfig: maxTokens temperature topP stopSequences
  messages: role content
  messages.content: {text} {toolUse} {toolResult} {reasoningContent} {json} {image} {document} {citationsContent}
  messages.content: {searchResult}
  messages.content.toolUse: toolUseId name input type
  messages.content.toolResult: toolUseId content status
  messages.content.reasoningContent: reasoningText redactedContent
  messages.content.reasoningContent.reasoningText: text signature
  messages.content.image: format source
  messages.content.image.source: {bytes}
  messages.content.document: format name source context
  messages.content.document.source: {bytes} {text} {content}
  messages.content.citationsContent: content
  messages.content.searchResult: source title content
  outputConfig: effort
  toolConfig: tools toolChoice
  toolConfig.tools: {toolSpec}
  toolConfig.tools.toolSpec: name description strict
  toolConfig.toolChoice: {auto} {any} {tool}
  toolConfig.toolChoice.tool: name
like system messages.content
like messages.content.toolResult.content messages.content
like messages.content.document.source.content messages.content
like messages.content.citationsContent.content messages.content
like messages.content.searchResult.content messages.content
whole
  messages.content: {cachePoint}
  outputConfig: textFormat
  toolConfig.tools: {cachePoint}
  toolConfig.tools.toolSpec: inputSchema
whole Dropped and listed unless the provider speaks Messages.
  messages.content.document: citations
ignored It describes how an earlier block was made, and the model does not read it.
  messages.content.toolResult: type
dropped It labels, stores or bills the request at one vendor; the model does not read it.
  : requestMetadata projectIdentifier
dropped It affects only caching, speed or price.
  : performanceConfig serviceTier
dropped It selects extra fields of a response, and Bedrock too omits those that a model lacks.
  : additionalModelResponseFieldPaths
dropped It unlocks fields, each of which has its own decision.
  additionalModelRequestFields: anthropic_beta
dropped The text arrives, without its citations.
  messages.content.citationsContent: citations
  messages.content.searchResult: citations
dropped It annotates earlier output, which itself stays.
  messages.content.image: error
hosted Only the client's own vendor runs this tool.
  toolConfig.tools: {systemTool}
rejected It refers to state that only the client's own vendor has.
  : promptVariables
  messages.content.image.source: {s3Location}
  messages.content.document.source: {s3Location}
whole Its [own vendor](translation.md#vendor-fields) gets it. Otherwise it is rejected, unless it restricts nothing.
  : safetySettings safety_settings
rejected The provider would not enforce this restriction.
  : guardrailConfig
  messages.content: {guardContent}
rejected The model would not get this content.
  messages.content: {video} {audio}
rejected Change toolConfig instead.
  messages.content: {toolAddition} {toolRemoval}
rejected The provider needs a limit of at least 1.
  inferenceConfig: maxTokens=0
)";

const Decision& ConverseDecisions() {
  static const DecisionTree kTree(kConverseDecisions);
  return kTree.root();
}

}  // namespace aurora::dialect
