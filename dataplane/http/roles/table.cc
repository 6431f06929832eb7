#include "dataplane/http/roles/table.h"

namespace aurora::roles {
namespace {

using dialect::Json;
using dialect::JsonKind;

constexpr Kinds kString = KindBit(JsonKind::kString);
constexpr Kinds kNumber = KindBit(JsonKind::kNumber);
constexpr Kinds kArray = KindBit(JsonKind::kArray);
constexpr Kinds kObject = KindBit(JsonKind::kObject);
constexpr Kinds kNoString = kAnyKind ^ kString;

bool InMessage(const Parent& of, Json /*value*/) {
  return !of.role.empty();
}
bool InNamedCall(const Parent& of, Json /*value*/) {
  return of.named;
}
bool InBase64(const Parent& of, Json /*value*/) {
  return of.in_base64;
}
bool InEncrypted(const Parent& of, Json /*value*/) {
  return of.encrypted();
}
bool InFile(const Parent& of, Json /*value*/) {
  return of.is_file || (of.type != "text" && of.declares_file());
}
bool InBatch(const Parent& of, Json /*value*/) {
  return of.has_custom_id && (of.name == "" || of.name == "requests");
}

bool HasArguments(const Parent& /*of*/, Json value) {
  return static_cast<bool>(value["arguments"]);
}
bool LacksSource(const Parent& /*of*/, Json value) {
  return !value["source"];
}
bool ListsNumbers(const Parent& /*of*/, Json value) {
  return IsTokens(value);
}
bool ListsOthers(const Parent& /*of*/, Json value) {
  return value.is_array() && !value.empty() && !IsTokens(value);
}
bool ListsLogprobs(const Parent& /*of*/, Json value) {
  return value.is_array() && (*value.begin())["logprob"];
}
bool ListsTimes(const Parent& /*of*/, Json value) {
  return value.is_array() && (*value.begin())["start"];
}

// OpenAI's ciphertext is a Fernet token. Codex sends plain text in the same place.
bool IsNoFernetToken(const Parent& /*of*/, Json value) {
  return !value.text().starts_with("gAAAA");
}

// The `metadata` of a request is flat, unlike that of Google's batch.
bool IsNested(const Parent& /*of*/, Json value) {
  bool nested = false;
  for (const Json below : value) {
    nested = nested || below.is_object() || below.is_array();
  }
  return nested;
}

constexpr Row Spell(Piece piece, std::string_view names) {
  return {.roles = 0, .names = names, .piece = piece};
}

// clang-format off
// What several protocols share, and JSON Schema.
constexpr Row kShared[] = {
    {kSystemPrompt, "system"},
    {kDefinition | kToolList, "tools"},
    {kDefinition, "context_management response_format"},
    {kSetting, "created created_at object service_tier stop_reason thinking tool_choice usage"},
    {kSetting | kUnread, "metadata model"},
    {kLabel, "metadata"},
    {kSetting | kUnread | kStopSequence, "stop stop_sequences"},
    {kStopSequence, "stopSequences"},
    {kResponseContent, "metadata", {.when = IsNested}},
    {kConversation, "messages"},
    {kContent, "content output result"},
    {kText, "content description text"},
    {kText, "name", {.when = InMessage}},
    {kKeyword | kTag, "role type"},
    {kKeyword, "custom_id finish_reason first_id format id last_id name object status stop_reason"},
    {kOpaque, "embedding signature"},
    {kData, "data"},
    {kDeclaredFile, "data", {.when = InFile}},
    {kOpaque, "data", {.when = InEncrypted}},
    {kAddress, "url"},
    {kLink, "*_url"},
    {kToolResult, "content output result", {.in = {"messages"}, .role = "tool"}},
    {kToolResult, "content output result",
     {.in = {"content", "input", "output", "outputs", "steps"}, .type = {"*_result", "*call_output"}}},
    {kFormat, "format", {.value = kObject}},
    {kBatchRequest, "body params", {.value = kObject, .when = InBatch}},
    {kWhole, "annotations citations"},
    {kKeyword | kReference | kAccountReference | kFileReference, "file_id"},
    {kSetting | kReference | kAccountReference | kContainer | kIdHolder, "container"},
    {kFreeForm, "arguments input json_schema metadata parameters response schema"},

    {kSchema, "$defs properties"},
    {kDefinedSchema, "*chema parameters"},
    {kSchemaValue, "const default enum example examples"},
    {kKeyword, "$ref $schema required"},

    Spell(Piece::kType, "type"),
    Spell(Piece::kSpeaker, "role"),
    Spell(Piece::kMessage, "message"),
    Spell(Piece::kBlocks, "content"),
    Spell(Piece::kPlainText, "text"),
    Spell(Piece::kToolName, "name"),
    Spell(Piece::kCallArguments, "arguments input"),
    Spell(Piece::kOwnId, "id"),
    Spell(Piece::kResultValue, "content output"),
    Spell(Piece::kResultText, "text"),
    Spell(Piece::kIndex, "index"),
    Spell(Piece::kOutput, "message content output"),
    Spell(Piece::kDelta, "delta"),
    Spell(Piece::kFinishReason, "finish_reason stop_reason"),
    Spell(Piece::kErrorType, "error"),
    Spell(Piece::kModelSpeaker, "assistant"),
    Spell(Piece::kSystemSpeaker, "system developer"),
};

// Also OpenAI's completions, embeddings, images and audio.
constexpr Row kChatCompletions[] = {
    {kDefinition, "functions"},
    {kSetting, "encoding_format function_call modalities prompt_cache_retention quality reasoning_effort size "
               "stream_options style system_fingerprint verbosity voice"},
    {kSetting | kUnread | kLabel, "prompt_cache_key safety_identifier user"},
    {kSetting | kStateful, "web_search_options"},
    {kStateful, "store"},
    {kResponseContent, "function_call", {.when = HasArguments}},
    {kRepeatedPrompt | kTokenPrompt, "prompt"},
    {kKeyword, "detail tool_call_id"},
    {kOpaque, "b64_json obfuscation"},
    {kOpaque, "data", {.in = {"*audio"}}},
    {kDocumentFile, "file_data"},
    {kAddress, "image_url"},
    {kArguments, "arguments"},
    {kToolValue, "arguments", {.value = kNoString}},
    {kToolValue, "content", {.role = "tool", .value = kObject}},
    {kLogprobs, "logprobs", {.value = kArray | kObject}},
    {kTokenCopy, "words", {.when = ListsTimes}},

    Spell(Piece::kPrompt, "prompt"),
    Spell(Piece::kRefusal, "refusal"),
    Spell(Piece::kCalls, "tool_calls"),
    Spell(Piece::kFunction, "function custom"),
    Spell(Piece::kCallId, "tool_call_id"),
    Spell(Piece::kResultMark, "tool_call_id"),
    Spell(Piece::kChoices, "choices"),
};

// Also OpenAI's Realtime API and stored objects.
constexpr Row kResponses[] = {
    {kSystemPrompt | kRepeatedPrompt, "instructions"},
    {kSetting, "conversation_id event_id include output_modalities previous_item_id reasoning response_id truncation"},
    {kSetting, "conversation", {.value = kAnyKind ^ kArray}},
    {kSetting | kStateful, "background"},
    {kLabel, "client_metadata"},
    {kInnerRequest, "response session", {.value = kObject}},
    {kConversation | kTokenPrompt | kItemList, "input"},
    {kItemList, "items"},
    {kStoredMessage, "data item"},
    {kVariables | kFreeForm, "variables"},
    {kKeyword, "call_id channel item_id phase"},
    {kOpaque, "authorization encrypted_content partial_image_b64 server_url"},
    {kText, "encrypted_content", {.type = {"encrypted_content"}, .when = IsNoFernetToken}},
    {kAddress, "file_url"},
    {kMediaFile, "audio result", {.type = {"input_audio", "image_generation_call"}}},
    {kToolValue | kFreeForm, "attributes"},
    {kToolValue, "output", {.type = {"function_call_output", "mcp_call"}, .value = kObject}},
    {kToolValue, "action operation output status",
     {.type = {"shell_call*", "local_shell_call*", "apply_patch_call*", "tool_search*"}, .value = kNoString}},
    {kCredential, "authorization headers", {.in = {"tools"}, .type = {"mcp", "mcp_server"}}},
    {kUploadParts, "part_ids"},
    {kKeyword | kBatchFile | kReference | kAccountReference, "input_file_id"},
    {kSetting | kReference | kAccountReference | kSealable, "previous_response_id"},
    {kReference | kAccountReference | kSealable | kIdHolder, "conversation"},
    {kReference | kAccountReference, "vector_store_ids"},
    {kReference | kContainer, "container_id"},
    {kReference, "assistant_id file_ids thread_id training_file validation_file vector_store_id video_id"},
    {kSealable, "approval_request_id comparison_response_id id item_id response_id"},

    Spell(Piece::kSummary, "summary"),
    Spell(Piece::kCallArguments, "action"),
    Spell(Piece::kCallId, "call_id"),
    Spell(Piece::kItem, "item"),
    Spell(Piece::kResponse, "response"),
    Spell(Piece::kFinishDetails, "incomplete_details"),
    Spell(Piece::kFinishReason, "reason"),
    Spell(Piece::kCallType, "*_call"),
    Spell(Piece::kResultType, "*_call_output"),
    Spell(Piece::kThoughtType, "summary_text reasoning_text"),
    Spell(Piece::kMessageType, "message"),
    Spell(Piece::kTextDeltaType, "response.output_text.delta response.refusal.delta"),
    Spell(Piece::kItemDoneType, "response.output_item.done"),
};

constexpr Row kAnthropic[] = {
    {kDefinition, "output_format"},
    {kSetting, "betas stop_sequence"},
    {kSetting | kUnread | kStateful, "mcp_servers"},
    {kInnerSetting, "cache_control"},
    {kKeyword, "media_type tool_use_id"},
    {kOpaque, "authorization_token encrypted_index"},
    {kThinking, "thinking"},
    {kArguments, "partial_json"},
    {kToolValue, "input", {.type = {"*tool_use"}, .value = kNoString}},
    {kToolValue, "content", {.type = {"tool_result"}, .value = kObject}},
    {kDefinedSchema | kSchemaValue, "input_examples"},
    {kFreeForm, "input_schema"},
    {kStateful, "resumption thread"},
    {kSealable, "previous_message_id"},

    Spell(Piece::kCallId, "tool_use_id"),
    Spell(Piece::kOutput, "content_block"),
    Spell(Piece::kMoreArguments, "partial_json"),
    Spell(Piece::kCallType, "*tool_use"),
    Spell(Piece::kResultType, "*tool_result"),
};

// Google accepts each name in two spellings.
constexpr Row kGemini[] = {
    {kSystemPrompt, "systemInstruction system_instruction"},
    {kSetting, "generationConfig generation_config modelVersion responseId safetySettings safety_settings tool_config "
               "usageMetadata"},
    {kSetting | kUnread | kLabel, "labels"},
    {kSetting | kReference | kAccountReference, "cachedContent cached_content"},
    {kConversation | kContent, "contents"},
    {kKeyword, "finishReason mimeType mime_type"},
    {kOpaque, "thoughtSignature thought_signature"},
    {kMediaFile, "bytesBase64Encoded", {.in = {"videos"}}},
    {kOpaque | kFileUri | kFileReference, "fileUri file_uri"},
    {kDeclaredFile, "data", {.in = {"inlineData", "inline_data"}}},
    {kUntypedFile, "content", {.in = {"sources"}, .when = InBase64}},
    {kQuote, "text", {.in = {"segment"}}},
    {kToolValue, "args response", {.in = {"function*", "tool*"}}},
    {kToolValue, "args response", {.when = InNamedCall}},
    {kFreeForm, "args"},
    {kClientTool, "functionDeclarations function_declarations"},
    {kCredential, "authorization headers", {.in = {"streamable*"}}},
    {kLogprobs, "logprobsResult logprobs_result", {.value = kArray | kObject}},
    {kInputConfig, "inputConfig input_config"},
    {kInlineInput, "requests"},
    {kSetting | kReference | kAccountReference | kSealable, "previous_interaction_id"},
    {kKeyword, "environment_id event_type interaction_id"},
    {kOpaque, "continuation_token"},
    {kFileUri, "fileName file_name uri"},
    {kContainer, "environment"},

    Spell(Piece::kBlocks, "parts"),
    Spell(Piece::kThoughtFlag, "thought"),
    Spell(Piece::kCall, "functionCall"),
    Spell(Piece::kCallArguments, "args"),
    Spell(Piece::kResult, "functionResponse"),
    Spell(Piece::kResultValue, "response"),
    Spell(Piece::kChoices, "candidates"),
    Spell(Piece::kFinishReason, "finishReason"),
    Spell(Piece::kModelSpeaker, "model"),
};

// In Amazon's events, `p` is padding.
constexpr Row kConverse[] = {
    {kDefinition, "outputConfig toolConfig"},
    {kSetting, "additionalModelResponseFieldPaths guardrailConfig inferenceConfig metrics p performanceConfig "
               "requestId serviceTier"},
    {kSetting | kUnread | kLabel, "requestMetadata"},
    {kClientJson, "promptVariables"},
    {kKeyword, "stopReason toolUseId"},
    {kText, "name", {.in = {"document"}}},
    {kOpaque, "redactedContent"},
    {kThinkingBlock, "reasoningContent reasoningText"},
    {kDocument, "document"},
    {kPicture, "image"},
    {kBytes, "bytes"},
    {kUntypedFile, "sdkBlob"},
    {kEncodedRequest, "body", {.in = {"invokeModel"}, .value = kString}},
    {kInnerSetting | kFileReference, "s3Location"},
    {kArguments, "input", {.in = {"toolUse"}}},
    {kToolValue, "input", {.in = {"toolUse"}, .value = kNoString}},
    {kToolValue | kFreeForm, "json"},
    {kClientTool, "cachePoint toolSpec"},
    {kStoredInput, "inputDataConfig"},

    Spell(Piece::kCall, "toolUse"),
    Spell(Piece::kCallId, "toolUseId"),
    Spell(Piece::kResult, "toolResult"),
    Spell(Piece::kResultText, "json"),
    Spell(Piece::kIndex, "contentBlockIndex"),
    Spell(Piece::kOutput, "start"),
    Spell(Piece::kStreamedCall, "toolUse"),
    Spell(Piece::kFinishReason, "stopReason"),
};

constexpr Row kCohere[] = {
    {kSetting, "citation_options safety_mode"},
    {kClientJson, "documents"},
    {kText, "data", {.in = {"document"}}},
    {kQuote, "text", {.in = {"citations"}}},
    {kToolValue, "data", {.in = {"document"}, .value = kNoString}},
    {kToolValue, "document", {.type = {"document"}, .when = LacksSource}},
    {kToolValue, "outputs", {.in = {"tool_results"}}},
    {kToolValue, "parameters", {.in = {"call", "tool_calls"}}},
    {kToolValue, "tool_output"},
};

constexpr Row kMcp[] = {
    {kText, "name", {.type = {"resource_link"}}},
    {kToolValue, "_meta structuredContent"},
};

// What vLLM, llama.cpp, Ollama, Mistral, Groq and others add to OpenAI's protocols.
constexpr Row kOtherServers[] = {
    {kResponseContent, "reasoning thinking", {.value = kString | kArray}},
    {kReasoning, "reasoning reasoning_content"},
    {kLabel, "cache_salt session_id user_id"},
    {kWhole, "executed_tools search_results"},
    {kStoredInput | kReference, "input_files"},
    {kTokenPrompt, "context input_ids input_prefix input_suffix inputs prompt_token_ids token_ids tokens"},
    {kTokenCopy, "token_id", {.value = kNumber}},
    {kTokenCopy, "id", {.in = {"token"}, .value = kNumber}},
    {kTokenCopy, "*token_ids context output_ids tokens", {.when = ListsNumbers}},
    {kTokenCopy, "*_logprobs completion_probabilities top_tokens", {.when = ListsOthers}},
    {kTokenCopy, "tokens", {.in = {"details"}, .when = ListsOthers}},
    {kTokenCopy, "tokens", {.when = ListsLogprobs}},
};
// clang-format on

constexpr std::span<const Row> kTables[] = {kShared,   kChatCompletions, kResponses, kAnthropic,   kGemini,
                                            kConverse, kCohere,          kMcp,       kOtherServers};

}  // namespace

std::span<const std::span<const Row>> Tables() {
  return kTables;
}

}  // namespace aurora::roles
