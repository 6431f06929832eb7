// What becomes of each part of a Gemini request. dataplane/translate/ir/decisions.h has the format.
#include "dataplane/translate/ir/decisions.h"

#include "dataplane/translate/gemini/gemini.h"

namespace aurora::dialect {

constexpr std::string_view kGeminiDecisions = R"(
conversation contents.parts
listed contents.parts parts
listed generationConfig
listed generationConfig.thinkingConfig thinkingConfig
listed tools
listed tools.functionDeclarations functionDeclarations
listed toolConfig.functionCallingConfig toolConfig
translated
  : model contents systemInstruction tools toolConfig generationConfig
  contents: role parts
  contents.parts: {text} {functionCall} {functionResponse} {inlineData} {fileData} thought thoughtSignature
  contents.parts.functionCall: id name args
  contents.parts.functionResponse: id name response parts
  contents.parts.inlineData: data mimeType
  contents.parts.fileData: fileUri mimeType
  generationConfig: temperature topP topK maxOutputTokens stopSequences responseMimeType thinkingConfig
  generationConfig.thinkingConfig: includeThoughts thinkingBudget thinkingLevel
  tools: {functionDeclarations}
  tools.functionDeclarations: name description
  toolConfig: functionCallingConfig
  toolConfig.functionCallingConfig: mode allowedFunctionNames
like systemInstruction contents
like contents.parts.functionResponse.parts contents.parts
whole
  generationConfig: responseSchema responseJsonSchema
  tools.functionDeclarations: parameters parametersJsonSchema
whole Rejected unless they turn the filters off.
  : safetySettings
translated Rejected unless it is text.
  generationConfig: responseModalities
translated Dropped and listed if the provider has no such field.
  generationConfig: seed frequencyPenalty presencePenalty
whole It becomes the [search of the provider](web-search.md), or else counts as hosted.
  tools: {googleSearch}
ignored It is the default.
  : serviceTier=standard
  generationConfig: candidateCount=0 candidateCount=1 logprobs=0
dropped It labels, stores or bills the request at one vendor; the model does not read it.
  : labels store
  contents.parts: partMetadata
  contents.parts.inlineData: displayName
  contents.parts.fileData: displayName
dropped It affects only caching, speed or price.
  : serviceTier cacheControl
  toolConfig.functionCallingConfig: streamFunctionCallArguments
dropped The SDK acts on it itself.
  : automaticContinuation
dropped It selects or tunes Google's models, and the gateway has chosen another one.
  generationConfig: modelSelectionConfig routingConfig enableAffectiveDialog enableEnhancedCivicAnswers audioTimestamp
dropped It applies only to the Live API, or to the generation of speech and images.
  contents.parts: speechMetadata imageMetadata
  contents.parts.functionResponse: willContinue scheduling
  tools.functionDeclarations: behavior
dropped It is a hint beside the schema, which still applies.
  tools.functionDeclarations: response responseJsonSchema
dropped It concerns the vendor's own tools, which do not run.
  toolConfig: retrievalConfig includeServerSideToolInvocations
dropped It annotates earlier output, which itself stays.
  contents.parts: audioTranscription
dropped The file arrives whole, and the provider chooses its resolution.
  generationConfig: mediaResolution
  contents.parts: mediaResolution mediaProcessing
hosted Only the client's own vendor runs this tool.
  tools: {googleSearchRetrieval} {enterpriseWebSearch} {parallelAiSearch} {exaAiSearch} {googleMaps}
  tools: {urlContext} {codeExecution}
dropped It records the work of a vendor's tool. The text that the model made of it stays.
  contents.parts: {executableCode} {codeExecutionResult} {toolCall} {toolResponse}
rejected The task depends on this tool, which only the client's own vendor provides.
  tools: {retrieval} {fileSearch} {computerUse} {mcpServers}
rejected It refers to state that only the client's own vendor has.
  : cachedContent continuationToken
rejected The response would lack the output that it requests.
  : generationOutputConfig
  generationConfig: candidateCount responseLogprobs logprobs speechConfig imageConfig responseFormat translationConfig
  generationConfig: audioTranscriptionConfig
whole Its [own vendor](translation.md#vendor-fields) gets it. Otherwise it is rejected, unless it restricts nothing.
  : guardrailConfig
rejected The provider would not enforce this restriction.
  : modelArmorConfig
rejected It selects a part of a file, and the model would read all of it.
  contents.parts: videoMetadata audioMetadata documentMetadata spreadsheetMetadata
rejected Send the complete call.
  contents.parts.functionCall: partialArgs willContinue
rejected The provider needs a limit of at least 1.
  generationConfig: maxOutputTokens=0
)";

const Decision& GeminiDecisions() {
  static const DecisionTree kTree(kGeminiDecisions);
  return kTree.root();
}

}  // namespace aurora::dialect
